"""Sealed segments are LMDB files, from which the program in docs/design/storage.md reads what a consumer reads."""

import pytest

from harness import Client, Mesh, RequestFailed, Sedge, wait_until
from harness.lmdb_tools import check_segments_are_lmdb, read_with_lmdb, run_documented_reader, wait_rewritten

OPTIONS = ["--segment-bytes", "8MB", "--retention-check-interval", "100ms"]


def partitions(client, topic):
    return client.request("describe_topic", topic=topic).fields["topic"]["partitions"]


def consume(client, topic):
    return [
        (each["partition"], *record)
        for each in partitions(client, topic)
        for record in client.fetch_all(topic, each["partition"], each["start"])
    ]


def test_records_of_every_kind_after_a_clean_stop(new_node):
    node = new_node(options=OPTIONS).start()
    with Client(node) as client:
        client.create_topic("t", partitions=3)
        client.create_topic("empty")
        for number in range(30):  # small ones share an arena
            client.produce("t", b"\t\n%d" % number * (1 if number % 5 else 30_000), partition=number % 3)
        client.produce("t", None, key=b"tombstone", headers={"unit": b"kelvin"})
        for codec in ([], ["-z", "zstd"], ["-z", "lz4"]):
            Sedge(node).run("produce", "t", *codec, stdin=b"".join(b"line %d\n" % number for number in range(100)))
        expected = consume(client, "t")
    assert "did not stop cleanly" in run_documented_reader(node, "t").stderr
    assert node.stop() == 0
    check_segments_are_lmdb(node)
    assert len(expected) == 331
    assert read_with_lmdb(node, "t") == expected
    assert read_with_lmdb(node, "empty") == []


def test_records_around_a_gap_are_read(new_node):
    node = new_node(options=OPTIONS).start()
    with Client(node) as client:
        client.create_topic("t")
        client.produce("t", b"before")
        client.request("skip_offsets", topic="t", partition=0, to=10, **{"from": 1})
        client.produce("t", b"after")
    assert node.stop() == 0
    done = run_documented_reader(node, "t")
    assert [line.split("\t")[1] for line in done.stdout.splitlines()] == ["0", "10"]


def test_deleted_recreated_expired_and_cleaned_records(new_node):
    node = new_node(options=OPTIONS).start()
    with Client(node) as client:
        for topic in ("kept", "deleted", "recreated", "busy"):
            client.create_topic(topic)
        for number in range(40):
            client.produce("busy", b"." * 900_000)
            for topic in ("kept", "deleted", "recreated"):
                client.produce(topic, b"%s %d" % (topic.encode(), number))
        for topic in ("deleted", "recreated"):
            client.request("delete_topic", topic=topic)
        client.create_topic("recreated")
        client.produce("recreated", b"of the second topic")
        client.request("alter_topic", topic="busy", config={"retention_bytes": "1MB"})
        wait_until(lambda: node.metric("sedge_journal_cleaned_segments_total"), "the cleaner to write a copy")
        client.request("alter_topic", topic="busy", config={"retention_bytes": "-1"})
        expected = {topic: consume(client, topic) for topic in ("kept", "busy")}
    assert node.stop() == 0
    check_segments_are_lmdb(node)
    assert len(expected["kept"]) == 40
    assert 0 < len(expected["busy"]) < 40
    assert {topic: read_with_lmdb(node, topic) for topic in expected} == expected
    assert read_with_lmdb(node, "recreated") == [(0, 0, None, b"of the second topic")]
    assert "no topic deleted" in run_documented_reader(node, "deleted").stderr


def fetch_values(node, offset=0):
    with Client(node) as client:
        try:
            return [value for _, _, value in client.fetch_all("t", offset=offset)]
        except RequestFailed:
            return None


@pytest.mark.parametrize("replacements", [0, 2])
def test_truncated_records_are_left_out(new_node, replacements):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t")
    leader = mesh.leader("t")
    followers = [node for node in mesh.nodes if node is not leader]
    with Client(leader) as client:
        client.produce("t", b"committed")
        for follower in followers:
            follower.kill()
        for _ in range(5):
            client.send("produce", topic="t", value=b"never committed")
        segment = max(leader.data.glob("journal/*.seg"))
        wait_until(lambda: b"never committed" in segment.read_bytes(), "the leader to store the records")
    leader.kill()
    for follower in followers:
        follower.spawn()
    for follower in followers:
        follower.wait_ready()
    wait_until(lambda: fetch_values(followers[0]) == [b"committed"], "a new leader")
    for _ in range(replacements):
        Sedge(*followers).run("produce", "t", stdin=b"new\n")
    leader.start()
    wait_until(lambda: leader.metric("sedge_truncations_total"), "the former leader to truncate its log")
    mesh.wait_in_sync("t", 3)
    wait_rewritten(leader)
    assert leader.stop() == 0
    assert [value for *_, value in read_with_lmdb(leader, "t")] == [b"committed"] + [b"new"] * replacements
