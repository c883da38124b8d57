"""Links that copy only a part, and records that have several ways to a hub."""

import json
import shutil
import signal

import pytest

from harness import Mesh, Sedge, wait_until
from harness.users import add_user
from link_support import (
    LINK_USER,
    create_link,
    expect,
    numbered,
    remote_options,
    values_of,
    wait_caught_up,
    wait_for_link,
    wait_stalled,
    wait_stored,
    write,
)
from uplink_proxy import UplinkProxy


@pytest.fixture
def site(new_node):
    return new_node("site").start()


@pytest.fixture
def hub(new_node):
    return new_node("hub").start()


def produce(node, *records):
    Sedge(node).run("topic", "create", "t", "--if-not-exists")
    Sedge(node).run("produce", "t", "--input", "json", stdin=json.dumps(records).encode())


def keyed(*keys):
    return [{"key": key, "value": key} for key in keys]


def test_a_second_route_brings_the_keys_that_a_filter_has_passed(new_node, site, hub):
    relay = new_node("relay").start()
    produce(site, *keyed("heat/1", "alarm/1", "heat/2", "alarm/2"))
    create_link(site, "fast", hub, "--push", "t", "--key", "alarm/#")
    wait_caught_up(site, "fast")
    create_link(site, "slow", relay, "--push", "t")
    wait_caught_up(site, "slow")
    create_link(relay, "up", hub, "--push", "t")
    wait_caught_up(relay, "up")
    assert values_of(hub, "t") == [b"alarm/1", b"alarm/2", b"heat/1", b"heat/2"]


def test_a_push_and_a_pull_with_other_filters_skip_nothing_of_each_other(site, hub):
    produce(site, *keyed("heat/1", "alarm/1", "door/1"))
    create_link(site, "up", hub, "--push", "t", "--key", "alarm/#", "--key", "door/#")
    wait_caught_up(site, "up")
    create_link(hub, "down", site, "--pull", "t", "--key", "heat/#", "--key", "door/#")
    wait_caught_up(hub, "down")
    assert values_of(hub, "t") == [b"alarm/1", b"door/1", b"heat/1"]

    for key in ("alarm/2", "heat/2", "alarm/3"):
        produce(site, *keyed(key))
        wait_until(lambda key=key: key.encode() in values_of(hub, "t"), key)
    assert len(values_of(hub, "t")) == 6
    assert Sedge(hub).json("cluster", "health")["healthy"]


@pytest.mark.parametrize(
    ("pulled_keys", "pushed_keys"), [([], ["--key", "alarm/#"]), (["--key", "alarm/#"], [])], ids=["all", "filtered"]
)
def test_a_push_doubles_nothing_that_a_pull_has_brought(site, hub, pulled_keys, pushed_keys):
    produce(site, *keyed("alarm/1"))
    create_link(site, "up", hub, "--push", "t", *pushed_keys)
    wait_caught_up(site, "up")
    create_link(hub, "down", site, "--pull", "t", *pulled_keys)
    Sedge(site).run("link", "pause", "up")
    produce(site, *keyed("alarm/2", "heat/2"))
    wait_until(lambda: b"alarm/2" in values_of(hub, "t"), "the pulled record")
    Sedge(hub).run("link", "pause", "down")
    Sedge(site).run("link", "resume", "up")
    produce(site, *keyed("alarm/3"))
    wait_until(lambda: b"alarm/3" in values_of(hub, "t"), "the pushed record")
    assert values_of(hub, "t") == [b"alarm/1", b"alarm/2", b"heat/2", b"alarm/3"]


def test_a_changed_filter_does_not_go_back(site, hub):
    produce(site, *keyed("heat/1", "alarm/1"))
    create_link(site, "up", hub, "--push", "t", "--key", "alarm/#")
    wait_caught_up(site, "up")
    create_link(site, "up", hub, "--push", "t", "--key", "heat/#", "--replace")
    produce(site, *keyed("heat/2"))
    wait_until(lambda: b"heat/2" in values_of(hub, "t"), "the new record")
    assert values_of(hub, "t") == [b"alarm/1", b"heat/2"]


@pytest.mark.parametrize("keys", [["--key", "alarm/#", "--key", "heat/#"], []], ids=["wider", "all"])
@pytest.mark.parametrize("start", [[], ["--from", "end"]], ids=["from start", "from end"])
def test_a_link_that_is_created_again_continues_whatever_its_filters(site, hub, keys, start):
    produce(site, *keyed("heat/1", "alarm/1"))
    create_link(site, "up", hub, "--push", "t", "--key", "alarm/#")
    wait_caught_up(site, "up")
    Sedge(site).run("link", "delete", "up")
    produce(site, *keyed("alarm/2"))
    create_link(site, "again", hub, "--push", "t", *keys, *start)
    produce(site, *keyed("heat/2"))
    wait_until(lambda: b"heat/2" in values_of(hub, "t"), "the new record")
    assert values_of(hub, "t") == [b"alarm/1", b"alarm/2", b"heat/2"]


@pytest.mark.parametrize("filters", [([], ["alarm/#"]), (["alarm/#"], ["door/#"])], ids=["narrowed", "changed"])
def test_a_replaced_filter_neither_doubles_nor_hides_records_of_the_other_direction(site, hub, filters):
    def push(keys, *records):
        create_link(site, "up", hub, "--push", "t", *(f"--key={each}" for each in keys), "--replace")
        produce(site, *keyed(*records))
        wait_until(lambda: records[-1].encode() in values_of(hub, "t"), records[-1])

    produce(site, *keyed("alarm/0"))
    push(filters[0], "alarm/1")
    push(filters[1], "alarm/2", filters[1][0].replace("#", "3"))
    create_link(hub, "down", site, "--pull", "t", "--key", "alarm/#")
    wait_caught_up(hub, "down")
    assert [each for each in values_of(hub, "t") if each < b"alarm/3"] == [b"alarm/0", b"alarm/1", b"alarm/2"]


@pytest.mark.parametrize("wanted", [[], ["--key", "alarm/#", "--key", "heat/#"]], ids=["all", "wider"])
def test_a_second_route_brings_the_keys_that_a_pull_may_not_read(new_node, keys, hub, wanted):
    site = new_node("site", keys=keys).start()
    add_user([site], LINK_USER, [])
    Sedge(site).run("acl", "allow", LINK_USER, "read", "--topic", "t", "--key", "alarm/#")
    produce(site, *keyed("heat/1", "alarm/1", "heat/2", "alarm/2"))
    create_link(hub, "down", site, "--pull", "t", *wanted)
    wait_until(lambda: b"alarm/2" in values_of(hub, "t"), "the permitted records")
    create_link(site, "up", hub, "--push", "t")
    wait_until(lambda: b"heat/2" in values_of(hub, "t"), "the other records")
    assert values_of(hub, "t") == [b"alarm/1", b"alarm/2", b"heat/1", b"heat/2"]


def test_a_pull_by_pattern_tells_a_lost_permission_from_a_deletion(new_node, keys, site):
    hub = new_node("hub", keys=keys).start()
    add_user([hub], LINK_USER, [("read", "topic", each) for each in ("t1", "t2", "t3")])
    for topic in ("t1", "t2", "t3"):
        write(hub, topic, [b"1"])
    create_link(site, "down", hub, "--pull", "t*")
    wait_caught_up(site, "down")
    Sedge(hub).run("topic", "delete", "t1")
    Sedge(hub).run("acl", "remove", LINK_USER, "read", "--topic", "t2")
    Sedge(hub).run("acl", "remove", LINK_USER, "read", "--topic", "t3")

    def stalls(link):
        return {
            each["topic"]: "pause and resume" in (each["stall"] or {}).get("message", "") for each in link["topics"]
        }

    wait_for_link(site, "down", lambda link: stalls(link) == {"t2": True, "t3": True}, "the hidden topics stall")
    Sedge(hub).run("acl", "allow", LINK_USER, "read", "--topic", "t2")
    expect(site, "t2", [b"1", *write(hub, "t2", [b"2"])])
    wait_for_link(site, "down", lambda link: stalls(link) == {"t2": False, "t3": True}, "one topic goes on")
    Sedge(site).run("link", "pause", "down")
    Sedge(site).run("link", "resume", "down")
    assert stalls(wait_caught_up(site, "down")) == {"t2": False}


def test_a_pull_that_returns_without_its_permission_reports_no_gap(new_node, keys, site):
    hub = new_node("hub", keys=keys).start()
    add_user([hub], LINK_USER, [("read", "topic", "t")])
    create_link(site, "down", hub, "--pull", "t")
    expect(site, "t", write(hub, "t", [b"1"]))
    Sedge(site).run("link", "pause", "down")
    Sedge(hub).run("acl", "remove", LINK_USER, "read", "--topic", "t")
    Sedge(site).run("link", "resume", "down")
    assert wait_stalled(site, "down", "unknown_topic")["gaps"]["records"] == 0


def test_another_user_with_another_filter_does_not_begin_again(new_node, keys, site):
    hub = new_node("hub", keys=keys).start()
    for node in (site, hub):
        produce(node, *keyed("alarm/1"))
    for user, filters in (("first", []), ("second", ["--key", "alarm/#"])):
        login = remote_options(add_user([hub], user, [("write", "topic", "t")]))
        Sedge(site).run(
            "link", "create", "up", "--remote", hub.address, *login, "--push", "t", *filters, "--replace", "--no-wait"
        )
        wait_until(lambda: len(values_of(hub, "t")) == 2, "the record")
    assert "owns its cursor" in wait_stalled(site, "up", "not_authorized")["stall"]["message"]


def link_as(site, hub, user, *options):
    login = remote_options(hub.keys.as_user(user))
    Sedge(site).run("link", "create", user, "--remote", hub.address, *login, *options, "--no-wait")


def test_pulls_of_users_with_different_keys_cannot_share_a_cursor(new_node, keys, site):
    hub = new_node("hub", keys=keys).start()
    produce(hub, *keyed("alarm/1", "heat/1"))
    for user in ("alarm", "heat"):
        add_user([hub], user, [])
        Sedge(hub).run("acl", "allow", user, "read", "--topic", "t", "--key", f"{user}/#")
        link_as(site, hub, user, "--pull", "t")
    wait_stored(site, "t", 1)
    produce(hub, *keyed("alarm/2", "heat/2", "alarm/3"))
    assert "'alarm'" in wait_stalled(site, "heat", "cursor_shared")["stall"]["message"]
    wait_until(lambda: b"alarm/3" in values_of(site, "t"), "the last record")
    assert values_of(site, "t") == [b"alarm/1", b"alarm/2", b"alarm/3"]


def test_a_site_that_may_write_only_its_keys_does_not_stall_at_a_neighbours(new_node, keys, site):
    hub, neighbour = new_node("hub", keys=keys).start(), new_node("neighbour").start()
    Sedge(hub).run("topic", "create", "t", "-c", "cleanup=compact")
    for node, user in ((neighbour, "a"), (site, "b")):
        Sedge(node).run("topic", "create", "t", "-c", "cleanup=compact", "-c", "linked_both_ways=true")
        add_user([hub], user, [("read", "topic", "t")])
        Sedge(hub).run("acl", "allow", user, "write", "--topic", "t", "--key", f"{user}/#")
        link_as(node, hub, user, "--push", "t", "--pull", "t")
    produce(neighbour, *keyed("a/1"))
    wait_until(lambda: values_of(site, "t").count(b"a/1") >= 2, "the site repeats its neighbour's setting")
    produce(site, *keyed("b/1"))
    wait_until(lambda: b"b/1" in values_of(hub, "t"), "the site's own setting")
    produce(site, *keyed("a/2"))
    wait_stalled(site, "b", "not_authorized")


def test_two_filters_cannot_share_a_cursor_under_two_addresses(site, hub):
    produce(site, *keyed("heat/1", "alarm/1"))
    create_link(site, "alarms", hub, "--push", "t", "--key", "alarm/#")
    wait_caught_up(site, "alarms")
    Sedge(site).run("link", "pause", "alarms")
    site.restart()
    with_other_address = UplinkProxy(hub.address)
    try:
        create_link(site, "heat", hub, "--push", "t", "--key", "heat/#", via=with_other_address.address)
        assert "'alarms'" in wait_stalled(site, "heat", "cursor_shared")["stall"]["message"]
    finally:
        with_other_address.cut()


def test_from_end_goes_by_offsets_whatever_the_timestamps_say(site, hub):
    produce(site, {"value": "before", "timestamp_ms": 4_000_000_000_000})
    hub.stop()
    create_link(site, "up", hub, "--push", "t", "--from", "end")
    produce(site, {"value": "after", "timestamp_ms": 1_000})
    site.restart()
    hub.start()
    wait_caught_up(site, "up")
    assert values_of(hub, "t") == [b"after"]


def test_from_end_skips_nothing_that_follows_a_restore(new_node, site, hub, tmp_path):
    create_link(site, "up", hub, "--push", "t", "--from", "end")
    expect(hub, "t", write(site, "t", [b"1"]))
    Sedge(site).run("backup", tmp_path / "backup")
    successor = new_node("successor").start()
    Sedge(successor).run("restore", tmp_path / "backup")
    write(successor, "t", [b"2"])
    create_link(successor, "up", hub, "--push", "t", "--from", "end")
    expect(hub, "t", [b"1", b"2"])


def test_an_idle_push_refills_a_deleted_target(site, hub):
    sent = write(site, "t", numbered(0, 5))
    create_link(site, "up", hub, "--push", "t", "--keep-alive", "10m")
    assert wait_caught_up(site, "up")["keep_alive_ms"] == 600_000
    Sedge(hub).run("topic", "delete", "t")
    expect(hub, "t", sent)


def ship_ten_lines(node, folder, end):
    with (folder / "log").open("ab") as log:
        log.write(b"".join(line + b"\n" for line in numbered(end - 10, end)))
    Sedge(node).run("ship", "t", log.name, "--state", folder / "state", "-e")


def ship_to_hub(node, hub, folder, end):
    ship_ten_lines(node, folder, end)
    create_link(node, "up", hub, "--push", "t", "--replace")
    expect(hub, "t", numbered(0, end))


def test_lines_that_are_shipped_again_arrive_once_after_an_older_disk(site, hub, tmp_path):
    Sedge(site).run("topic", "create", "t")
    ship_to_hub(site, hub, tmp_path, 10)
    site.stop()
    shutil.copytree(site.data, tmp_path / "older")
    ship_to_hub(site.start(), hub, tmp_path, 20)
    site.kill()
    shutil.rmtree(site.data)
    (tmp_path / "older").rename(site.data)
    ship_to_hub(site.start(), hub, tmp_path, 30)


def test_lines_that_are_shipped_again_arrive_once_after_more_restores_than_a_topic_lists(new_node, site, hub, tmp_path):
    Sedge(site).run("topic", "create", "t")
    ship_to_hub(site, hub, tmp_path, 10)
    for end in range(20, 140, 20):
        Sedge(site).run("backup", tmp_path / f"backup{end}")
        ship_to_hub(site, hub, tmp_path, end)
        site.kill()
        site = new_node(f"successor{end}").start()
        Sedge(site).run("restore", tmp_path / f"backup{end}")
        ship_to_hub(site, hub, tmp_path, end + 10)


def test_lines_that_are_shipped_again_arrive_once_while_the_first_copy_is_uncommitted(new_node, site, tmp_path):
    hubs = Mesh(new_node, 3, options=["--replica-lag", "10m"]).start()
    hubs.create_topic("t", min_insync="3")
    hub = hubs.leader("t")
    follower = next(each for each in hubs.nodes if each is not hub)

    def end_at_hub():
        return hubs.partition("t", asked=hub)["end"]

    Sedge(site).run("topic", "create", "t")
    ship_to_hub(site, hub, tmp_path, 10)
    Sedge(site).run("backup", tmp_path / "backup")
    follower.process.send_signal(signal.SIGSTOP)
    ship_ten_lines(site, tmp_path, 20)
    wait_until(lambda: end_at_hub() == 20, "the leader has the lines")
    site.kill()
    successor = new_node("successor").start()
    Sedge(successor).run("restore", tmp_path / "backup")
    ship_ten_lines(successor, tmp_path, 30)
    create_link(successor, "up", hub, "--push", "t", "--replace")
    wait_for_link(successor, "up", lambda link: end_at_hub() > 20 or link["stall"], "it has sent the lines")
    follower.process.send_signal(signal.SIGCONT)
    expect(hub, "t", numbered(0, 30))


def test_a_missing_value_is_copied_only_to_a_side_that_cannot_have_deleted_it(site, hub):
    def keys_of(node):
        return {json.loads(line)["key"] for line in Sedge(node).lines("--json", "kv", "list", "t")}

    for node in (site, hub):
        Sedge(node).run("topic", "create", "t", "-c", "cleanup=compact")
    produce(hub, *keyed("purged"))
    Sedge(hub).run("topic", "purge", "t", "--before", 1)
    produce(hub, *keyed("of-hub", "both/1"))
    produce(site, *keyed("of-site", "both/2"))
    create_link(site, "up", hub, "--push", "t", "--pull", "t", "--key", "both/#")
    wait_until(lambda: keys_of(site) & keys_of(hub) == {"both/1", "both/2"}, "the cursors have passed all keys")
    create_link(site, "up", hub, "--push", "t", "--pull", "t", "--replace")
    wait_until(lambda: "of-hub" in keys_of(site), "the repair")
    assert "sedge kv put" in wait_until(lambda: Sedge(site).advice("link_diverged"), "the problem in health")
    assert "of-site" not in keys_of(hub)
