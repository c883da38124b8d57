"""The receiving side of links, with batches made from schema/protocol/copying.md: readers, crashes and backups."""

import json
import struct
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgpack

from backup_support import records
from harness import Client, Node, Sedge, wait_until
from harness.batch import crc32c
from harness.node import PATIENCE_S
from kafka_support import kcat, with_kafka


def copied_batch(site: str, first: int, end: int, key: bytes | None = None) -> bytes:
    """The records at the offsets [first, end) of partition 3 of the site's topic "readings"."""
    step = ["", "", bytes(16), 3, [first, 1 if first else 0, 0], [end, 1, 0]]
    extension = msgpack.packb({"origin": [site, "readings", 3, first], "step": step})
    body = b"".join(msgpack.packb([0, key, b"%d" % offset, [["unit", b"C"]]]) for offset in range(first, end))
    count = end - first
    checked = struct.pack("<BBHIQIIQQII", 2, 0, 0, count, 0, 0, 0, 1000, 1000, count, len(extension)) + extension + body
    return struct.pack("<IIQQII", 32 + len(checked), crc32c(checked), 0, 0, 0, 0) + checked


def copy(node: Node, site: str, first: int, end: int, key: bytes | None = None) -> str:
    with Client(node) as client:
        client.send("produce", copied_batch(site, first, end, key), topic="hub", partition=0)
        answer = client.receive()
    return "duplicate" if answer.fields.get("duplicate") else str(answer.error)


def cursors(node: Node) -> dict[str, int]:
    with Client(node) as client:
        client.socket.send(msgpack.packb([2, "origin_cursors", 0, {"topic": "hub", "partition": 0}]))
        assert client.socket.poll(PATIENCE_S * 1000)
        _, _, error, fields = msgpack.unpackb(client.socket.recv())
    assert error == "ok"
    return {each["mesh_id"]: each["cursor"]["next"] for each in fields["origins"]}


def fill(node: Node) -> list[dict[str, Any] | None]:
    """Returns the origin of each record."""
    Sedge(node).run("topic", "create", "hub")
    steps = [("oslo", 0, 2), ("oslo", 2, 3), ("lima", 0, 1), ("oslo", 3, 5)]
    assert [copy(node, *step) for step in steps] == ["ok"] * len(steps)
    Sedge(node).run("produce", "hub", stdin=b"local\n")
    origins: list[dict[str, Any] | None] = [
        {"mesh": site, "topic": "readings", "partition": 3, "offset": offset}
        for site, first, end in steps
        for offset in range(first, end)
    ]
    return [*origins, None]


def test_every_kind_of_reader_learns_the_origin(new_node: Callable[..., Node]) -> None:
    node = with_kafka(new_node()).start()
    origins = fill(node)
    printed = records(Sedge(node), "hub")
    assert [each.get("origin") for each in printed] == origins
    url = f"http://127.0.0.1:{node.port + 79}/api/v1/topics/hub/records"
    with urllib.request.urlopen(url, timeout=PATIENCE_S) as page:
        assert json.load(page)["records"] == printed
    headers = kcat(node, "-C", "-t", "hub", "-e", "-f", "%h\n").stdout.decode().splitlines()
    assert headers == [f"unit=C,sedge.origin={'/'.join(map(str, each.values()))}" if each else "" for each in origins]
    Sedge(node).run("produce", "hub", "--input", "json", stdin=json.dumps(printed[0]).encode())


def test_cursors_survive_a_kill_a_purge_and_a_restore(new_node: Callable[..., Node], tmp_path: Path) -> None:
    node, other = new_node().start(), new_node("other").start()
    origins = fill(node)
    Sedge(node).run("backup", tmp_path / "backup")
    Sedge(other).run("restore", tmp_path / "backup")
    assert [each.get("origin") for each in records(Sedge(other), "hub")] == origins
    Sedge(node).run("topic", "purge", "hub", "--before", "4")
    for each in (node, node, other):  # the second start has only the checkpoint
        each.kill()
        each.start()
        assert cursors(each) == {"lima": 1, "oslo": 5}
        assert (copy(each, "lima", 0, 1), copy(each, "oslo", 6, 7)) == ("duplicate", "out_of_order_sequence")
    assert copy(other, "oslo", 5, 6) == "ok"


def test_a_copied_key_may_arrive_before_the_growth_that_explains_it(node: Node) -> None:
    sedge, key = Sedge(node), "k0"  # in partition 0 of five, but not of two or three

    def grown_from(topic: str) -> str:
        return sedge.json("topic", "describe", topic)["config"]["grown_from"]

    for topic in ("hub", "control"):
        sedge.run("topic", "create", topic, "-p", 2, "-c", "cleanup=compact")
    assert copy(node, "oslo", 0, 1, key.encode()) == "ok"
    assert sedge.lines("kv", "get", "hub", key) == ["0"]
    sedge.run("produce", "control", "-k", key, "-p", 0, stdin=b"no copy\n")
    for topic in ("hub", "control"):
        sedge.run("topic", "alter", topic, "partitions=3")
    wait_until(lambda: grown_from("control") == "unknown", "the node has read the oldest records of both topics")
    sedge.run("topic", "alter", "hub", "partitions=5")
    assert grown_from("hub") == "2-3"
