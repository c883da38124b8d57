"""Last values of keys that have records in several partitions."""

import json
import signal
import subprocess

import pytest

from harness import Mesh, Sedge, wait_until
from http_client import Api
from kafka_support import kcat, with_kafka
from link_support import create_link, wait_caught_up, wait_stored

KEYS = [f"k{n}" for n in range(60)]
COMPACTED = ["-c", "cleanup=compact", "-c", "tombstone_retention=0s"]
QUICK_CLEANING = ["--retention-check-interval", "100ms"]


def fill(sedge, topic, pairs):
    lines = "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in pairs)
    sedge.run("produce", topic, "--input", "json", stdin=lines.encode())


def set_all(node, value, **fields):
    lines = "".join(json.dumps({"key": key, "value": value, **fields}) + "\n" for key in KEYS)
    Sedge(node).run("produce", "t", "--input", "json", stdin=lines.encode())


def set_all_with_kcat(node, value, *options, ok=True):
    return kcat(node, "-P", "-t", "t", "-K=", *options, stdin="".join(f"{k}={value}\n" for k in KEYS).encode(), ok=ok)


def grow(node, partitions):
    Sedge(node).run("topic", "alter", "t", f"partitions={partitions}")


def grown_from(node):
    return Sedge(node).json("topic", "describe", "t")["config"].get("grown_from", "none")


def wait_unknown(node):
    wait_until(lambda: grown_from(node) == "unknown", "the mesh has noticed the stray keys")


def assert_all_are(node, value):
    assert Sedge(node).lines("kv", "list", "t") == sorted(f"{key}\t{value}" for key in KEYS)
    api = Api(node)
    assert {api.request("GET", f"/topics/t/keys/{key}")[1] for key in KEYS} == {value.encode()}


def assert_tombstones_hide_everything(node, undeleted=KEYS):
    sedge, fresh = Sedge(node), [f"f{n}" for n in range(20)]
    fill(sedge, "t", [(key, None) for key in undeleted + fresh] + [(f"last{n}", "v") for n in range(40)])

    def has_only_needed_tombstones():
        sedge.run("topic", "compact", "t")
        return not set(fresh) & {json.loads(each)["key"] for each in sedge.lines("consume", "t", "-e", "--json")}

    wait_until(has_only_needed_tombstones, "the tombstones that hide nothing are gone")
    assert sedge.lines("kv", "list", "t") == sorted(f"last{n}\tv" for n in range(40))


def test_a_later_write_wins_in_a_grown_topic_whatever_its_timestamp(new_node, tmp_path):
    node, hub, restored = (new_node(name).start() for name in ("site", "hub", "restored"))
    sedge, keys = Sedge(node), [f"k{n}" for n in range(40)]
    sedge.run("topic", "create", "t", "-p", 3, "-c", "cleanup=compact")
    for value, timestamp_ms in (("old", 4_000_000_000_000), ("new", 1000)):
        lines = "".join(json.dumps({"key": key, "value": value, "timestamp_ms": timestamp_ms}) + "\n" for key in keys)
        sedge.run("produce", "t", "--input", "json", stdin=lines.encode())
        sedge.run("topic", "alter", "t", "partitions=8")
    create_link(node, "up", hub, "--push", "t")
    wait_caught_up(node, "up")
    sedge.run("backup", tmp_path / "backup")
    Sedge(restored).run("restore", tmp_path / "backup")
    for each in (node, hub, restored):
        assert {line.split("\t")[1] for line in Sedge(each).lines("kv", "list", "t")} == {"new"}
        assert {Api(each).request("GET", f"/topics/t/keys/{key}")[1] for key in keys} == {b"new"}
        assert grown_from(each) == "3"


def test_a_tombstone_stays_while_a_former_partition_has_a_value(new_node):
    mesh = Mesh(new_node, 3, options=QUICK_CLEANING).start()
    node, sedge = mesh.nodes[0], Sedge(mesh.nodes[0])
    mesh.create_topic("t", 1, 2, cleanup="compact", tombstone_retention="0s")
    set_all(node, "old")
    grow(node, 4)
    assert_tombstones_hide_everything(node)
    for each in mesh.nodes:
        each.restart()
    wait_until(lambda: sedge.run("topic", "compact", "t", ok=False).returncode == 0, "another pass")
    assert len(sedge.lines("kv", "list", "t")) == 40


@pytest.fixture
def grown_unnoted(new_node):
    """As release 0.2 leaves a topic that it has grown."""
    node = new_node(options=QUICK_CLEANING).start()
    Sedge(node).run("topic", "create", "t", "-p", 2, *COMPACTED)
    set_all(node, "old")
    grow(node, 3)
    Sedge(node).run("topic", "alter", "t", "grown_from=none")
    set_all(node, "new")
    return node


def test_a_further_growth_does_not_trust_half_a_past(grown_unnoted):
    grow(grown_unnoted, 4)
    wait_unknown(grown_unnoted)
    assert_all_are(grown_unnoted, "new")
    grow(grown_unnoted, 5)
    assert grown_from(grown_unnoted) == "unknown"


@pytest.mark.parametrize(
    "read",
    [
        lambda node: [Api(node).status(f"/topics/t/keys/{key}") for key in KEYS],
        lambda node: Sedge(node).run("kv", "list", "t"),
        lambda node: Api(node).get("/topics/t/keys"),
    ],
    ids=["get", "list", "http_list"],
)
def test_a_read_notices_an_unnoted_growth_and_tombstones_then_stay(grown_unnoted, read):
    read(grown_unnoted)
    wait_unknown(grown_unnoted)
    assert_all_are(grown_unnoted, "new")
    assert_tombstones_hide_everything(grown_unnoted)


def test_grown_from_must_be_below_the_number_of_partitions(node):
    Sedge(node).run("topic", "create", "t", "-p", 4)
    assert b"had fewer before" in Sedge(node).run("topic", "alter", "t", "grown_from=2,4", ok=False).stderr
    assert grown_from(node) == "none"


# --- Another partitioner ---


def test_the_later_write_wins_between_two_partitioners(new_node):
    node = with_kafka(new_node(options=QUICK_CLEANING)).start()
    Sedge(node).run("topic", "create", "t", "-p", 4, *COMPACTED)
    set_all(node, "old")
    set_all_with_kcat(node, "new")
    assert_all_are(node, "new")
    wait_unknown(node)
    assert_tombstones_hide_everything(node)


def test_another_partitioner_after_a_growth_leaves_the_order_to_timestamps(new_node):
    node = with_kafka(new_node()).start()
    Sedge(node).run("topic", "create", "t", "-p", 2, *COMPACTED)
    grow(node, 5)
    set_all(node, "old")
    set_all_with_kcat(node, "new")
    assert_all_are(node, "new")
    wait_unknown(node)


@pytest.mark.parametrize(
    "read",
    [
        lambda node, key: Api(node).request("GET", f"/topics/t/keys/{key}")[1].decode(),
        lambda node, key: Sedge(node).lines("kv", "list", "t", key)[0].split()[1],
        lambda node, key: Api(node).get(f"/topics/t/keys?key={key}")["records"][0]["value"],
    ],
    ids=["get", "list", "http_list"],
)
def test_the_first_read_finds_a_stray_key_that_the_mesh_has_not_noted(node, read):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", "-p", 2, "-c", "cleanup=compact", "-c", "compaction_lag=1h")
    set_all(node, "old" * 4000, timestamp_ms=1000)  # more than the oldest records that a node samples
    key_in = {each["partition"]: each["key"] for each in map(json.loads, sedge.lines("consume", "t", "-e", "--json"))}
    sedge.run("produce", "t", "-k", key_in[0], "-p", 1, stdin=b"stray\n")
    sedge.run("produce", "t", "-k", key_in[1], "-p", 0, stdin=b"new\n")
    sedge.run("topic", "alter", "t", "grown_from=1")
    node.restart()
    assert grown_from(node) == "1"
    assert read(node, key_in[1]) == "new"
    wait_unknown(node)


def test_a_topic_for_conditions_refuses_another_partitioner(new_node):
    node = with_kafka(new_node()).start()
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", "-p", 4, *COMPACTED, "-c", "partitions_fixed=true")
    set_all(node, "old")
    assert b"Delivery failed" in set_all_with_kcat(node, "stray", ok=False).stderr
    assert "partitioner=murmur2_random" in wait_until(lambda: "murmur2" in node.log() and node.log(), "the cause")
    other = (sedge.json("kv", "get", "t", "k1")["partition"] + 1) % 4
    assert (
        b"belongs into partition" in sedge.run("produce", "t", "-k", "k1", "-p", other, stdin=b"x\n", ok=False).stderr
    )
    set_all_with_kcat(node, "new", "-X", "partitioner=murmur2_random")
    assert_all_are(node, "new")
    assert grown_from(node) == "none"


# --- Links ---


@pytest.fixture
def linked(new_node):
    site, hub = (new_node(name, options=QUICK_CLEANING).start() for name in ("site", "hub"))
    Sedge(site).run("topic", "create", "t", "-p", 2, "-c", "cleanup=compact", "-c", "compaction_lag=1h")
    set_all(site, "first")
    create_link(site, "up", hub, "--push", "t")
    wait_caught_up(site, "up")
    return site, hub


def test_a_link_passes_every_growth_on(linked):
    site, hub = linked
    Sedge(site).run("link", "pause", "up")
    for partitions, timestamp_ms in ((3, 1000), (4, 2000)):
        grow(site, partitions)
        set_all(site, str(partitions), timestamp_ms=timestamp_ms)
    grow(site, 7)
    Sedge(site).run("link", "resume", "up")
    wait_stored(hub, "t", 3 * len(KEYS))
    wait_until(lambda: grown_from(hub) == "2-4", "the hub knows the topic's past")
    assert Sedge(hub).lines("kv", "list", "t") == Sedge(site).lines("kv", "list", "t")


def test_a_site_replaces_the_values_of_a_hub_that_has_grown(linked):
    site, hub = linked
    grow(hub, 4)
    set_all(hub, "hub")
    set_all(site, "site")
    wait_stored(hub, "t", 3 * len(KEYS))
    assert_all_are(hub, "site")


def test_a_source_that_begins_again_with_fewer_partitions_replaces_its_values(linked):
    site, hub = linked
    grow(site, 4)
    set_all(site, "grown")
    wait_stored(hub, "t", 2 * len(KEYS))
    Sedge(site).run("topic", "delete", "t")
    Sedge(site).run("topic", "create", "t", "-p", 2, *COMPACTED)
    set_all(site, "again")
    wait_stored(hub, "t", 3 * len(KEYS))
    wait_unknown(hub)
    assert_all_are(hub, "again")


# --- Watches ---


def test_a_watch_that_is_behind_ends_with_the_last_values(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "t", "-p", 2, "-c", "cleanup=compact", "-c", "compaction_lag=1h")
    with sedge.spawn("kv", "watch", "t", stdout=subprocess.PIPE, stderr=subprocess.PIPE) as watch:
        try:
            assert b"watching" in watch.stderr.readline()
            watch.send_signal(signal.SIGSTOP)
            for value, partitions in (("1", 2), ("2", 3), ("3", 4)):
                set_all(node, value)
                grow(node, partitions)
            set_all(node, "last")
            for partition in range(4):
                sedge.run("produce", "t", "-k", f"end{partition}", "-p", partition, stdin=b"end\n")
            watch.send_signal(signal.SIGCONT)
            seen = {}
            while list(seen.values()).count(b"end") < 4:
                key, value = watch.stdout.readline().split()
                seen[key] = value
            assert {seen[key.encode()] for key in KEYS} == {b"last"}
        finally:
            watch.kill()


def test_a_key_that_another_partitioner_deletes_stays_deleted(new_node):
    node = with_kafka(new_node(), *QUICK_CLEANING).start()
    Sedge(node).run("topic", "create", "t", "-p", "4", *COMPACTED)
    set_all(node, "admit", timestamp_ms=1_700_000_000_000)
    set_all_with_kcat(node, "", "-Z")
    wait_unknown(node)
    assert_tombstones_hide_everything(node, undeleted=[])
