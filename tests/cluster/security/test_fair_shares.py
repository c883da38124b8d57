"""One user fills a shared limit. It gets the error, health names it, and its neighbour goes on."""

from contextlib import ExitStack

import pytest

from harness import Client, Sedge, wait_until
from harness.client import RequestFailed
from harness.users import add_user
from harness.version_2 import request_2
from mqtt_support import mosquitto, with_mqtt


def start_with_neighbours(node):
    node.start()
    kinds = ("topic", "group", "transaction")
    return [add_user([node], name, [("manage", kind, name + ".*") for kind in kinds]) for name in ("greedy", "modest")]


def wait_until_named(node, limit):
    def is_named():
        problems = Sedge(node).health()["problems"]
        return any(each["subject"] == limit and "user 'greedy'" in each["message"] for each in problems)

    wait_until(is_named, f"health names the user at {limit}")


def take_partitions(client, name):
    client.create_topic(name, partitions=10)


def take_id(client, name):
    request_2(client, "init_transactions", transactional_id=name, timeout_ms=60_000, nonce=1)


@pytest.mark.parametrize(("limit", "take"), [("partitions", take_partitions), ("transactional_ids", take_id)])
def test_a_neighbour_gets_some_of_a_full_limit(new_node, keys, limit, take):
    node = new_node("n1", keys=keys, options=["--segment-bytes", "8MB", "--max-transactional-ids", "40"])
    greedy, modest = start_with_neighbours(node)
    Sedge(node).run("topic", "alter", "__groups", "min_insync=1")
    Sedge(node, keys=greedy).run("topic", "create", "greedy.wide", "-p", "3000")
    with Client(node, keys=greedy) as client, pytest.raises(RequestFailed, match="at most|in use"):
        for number in range(100):
            take(client, f"greedy.{number}")
    with Client(node, keys=modest) as client:
        take(client, "modest.first")
    wait_until_named(node, limit)
    assert "greedy" not in str(Sedge(node, keys=modest).health())


def test_a_user_at_the_limit_pushes_out_only_its_own_groups(new_node, keys):
    node = new_node("n1", keys=keys, options=["--group-expiry-at-limit", "1s"])
    greedy, modest = start_with_neighbours(node)
    admin = Sedge(node)
    admin.run("topic", "create", "modest.t")
    admin.run("topic", "create", "greedy.t", "-p", "1000")
    Sedge(node, keys=modest).run("group", "seek", "modest.g", "--topic", "modest.t", "--to", "beginning")
    offsets = [["greedy.t", partition, 0] for partition in range(1_000)]
    with Client(node, keys=greedy) as client:

        def commits(group):
            client.send("commit_offsets", group=group, offsets=offsets)
            return client.receive().error == "ok"

        for number in range(102):
            wait_until(lambda number=number: commits(f"greedy.{number}"), "an idle group gives way")
    groups = admin.run("group", "list").stdout.split()
    assert b"modest.g" in groups and b"greedy.0" not in groups


def test_a_neighbour_can_wait_for_records(new_node, keys):
    node = new_node(
        "n1", keys=keys, options=["--max-waiting-fetches", "16", "--max-waiting-fetches-per-connection", "4"]
    )
    greedy, modest = start_with_neighbours(node)
    for topic in ("greedy.t", "modest.t"):
        Sedge(node).run("topic", "create", topic)
    with ExitStack() as stack:
        for _ in range(30):
            client = stack.enter_context(Client(node, keys=greedy))
            client.send("fetch", topic="greedy.t", partition=0, offset=0, max_wait_ms=60_000)
        wait_until_named(node, "waiting_fetches")
        with Client(node, keys=modest) as client:
            assert client.request("fetch", topic="modest.t", partition=0, offset=0, max_wait_ms=50).fields["end"] == 0


def test_a_neighbour_can_ship_into_a_topic_that_is_full_of_cursors(new_node, keys, tmp_path):
    node = new_node("n1", keys=keys, options=["--segment-bytes", "8MB"])
    greedy, modest = start_with_neighbours(node)
    Sedge(node).run("topic", "create", "logs", "-c", "durability=os")
    Sedge(node).run("acl", "allow", "*", "write", "--topic", "logs")

    def ships(user, name, count):
        files = [tmp_path / f"{name}-{number}.log" for number in range(count)]
        for file in files:
            file.write_text(file.name + "\n")
        words = ("ship", "logs", *files, "-e", "--state", tmp_path / name)
        return Sedge(node, keys=user, timeout="3s").run(*words, ok=False).returncode == 0

    assert not all(ships(greedy, "long-name" * 15 + str(turn), 200) for turn in range(8))
    wait_until(lambda: ships(modest, "modest", 3), "the neighbour ships")
    wait_until_named(node, "cursors")


def test_a_neighbours_retained_messages_may_grow(new_node, keys):
    node = with_mqtt(new_node("n1", keys=keys), "--mqtt-max-retained", "1MB")
    greedy, modest = start_with_neighbours(node)
    admin = Sedge(node)
    admin.run("acl", "allow", "*", "write", "--topic", "mqtt", "--key", "{user}/#")
    admin.run("user", "alter", "modest", "--password-stdin", stdin=b"secret\n")
    publish = ("pub", node, "-u", "modest", "-P", "secret", "-q", "1", "-r", "-t", "modest/valve", "-m")
    mosquitto(*publish, "open")
    for turn in range(3):
        lines = "".join(f"greedy/{turn}/{number}={'x' * 800}\n" for number in range(500))
        Sedge(node, keys=greedy).run("produce", "mqtt", "-K", "=", "-H", "mqtt.retain=1", stdin=lines.encode())
    wait_until_named(node, "mqtt_retained")
    mosquitto(*publish, "closed" * 500)
    Sedge(node, keys=modest).run("mqtt", "publish", "modest/mode", "manual" * 500, "--retain")

    def values():
        return [each["value"] for each in admin.json("mqtt", "retained", "list", "modest/#")["messages"]]

    wait_until(lambda: values() == ["manual" * 500, "closed" * 500], "both are retained")


def test_quotas_for_every_user_and_for_invited_sites(new_node, keys, tmp_path):
    hub, site = new_node("hub", keys=keys), new_node("site").start()
    greedy, _ = start_with_neighbours(hub)
    admin = Sedge(hub)
    admin.run("user", "alter", "*", "--max-bytes-in", "1000000", "--max-bytes-out", "2000000")
    admin.run("user", "alter", "greedy", "--max-bytes-in", "3000000")
    with Client(hub, keys=greedy) as client:
        hello = client.request("hello").fields
    assert (hello["bytes_in"], hello["bytes_out"]) == (3_000_000, 2_000_000)
    assert (
        b"only permissions and quotas"
        in admin.run("user", "alter", "*", "--password-stdin", stdin=b"x\n", ok=False).stderr
    )
    admin.run("invite", "create", "--allow", "manage:{user}.*", "--max-connections", "4", "--out", tmp_path / "card")
    Sedge(site).run(
        "link",
        "create",
        "up",
        "--invitation",
        tmp_path / "card",
        "--user",
        "oslo",
        "--push",
        "t",
        "--as",
        "oslo.{topic}",
    )
    users = admin.json("user", "list")
    assert [each["quota"]["connections"] for each in users["users"] if each["user"] == "oslo"] == [4]
    admin.run("backup", tmp_path / "backup")
    restored = Sedge(new_node("restored", keys=keys).start())
    restored.run("restore", tmp_path / "backup")
    assert restored.json("user", "list") == users
