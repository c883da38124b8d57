"""produce_many and fetch_many, as schema/protocol/many-partitions.md describes them."""

from typing import Any

import msgpack
import zmq

from conftest import Node, refused
from independent_client import Client, Record, make_batch, read_batches

Part = dict[str, Any]


def part_of(topic: str, partition: int, batch: bytes) -> Part:
    return {"topic": topic, "partition": partition, "size": len(batch)}


def values_by_part(parts: list[Part], frames: list[bytes]) -> list[list[bytes]]:
    body, values = b"".join(frames), []
    for part in parts:
        own, body = body[: part["size"]], body[part["size"] :]
        values.append([record.value for batch in read_batches(own) for record in batch.records])
    assert not body
    return values


def test_parts_succeed_and_fail_by_themselves(client: Client) -> None:
    client.create_topic("t", 3)
    client.version = 2
    places = [("t", 0), ("missing", 0), ("t", 2), ("t", 0)]
    batches = [make_batch([Record(bytes([i]) * 5000)]) for i in range(4)]
    parts = [part_of(topic, partition, batch) for (topic, partition), batch in zip(places, batches, strict=True)]
    header = msgpack.packb([2, "produce_many", 1000, {"partitions": parts}])
    client.send_frames([header + batches[0], batches[1] + batches[2], batches[3]], 1000)
    stored = client.receive(1000)[0]["partitions"]
    assert [part.get("error") or part["offset"] for part in stored] == [0, "unknown_topic", 0, 1]
    assert "missing" in stored[1]["message"]
    refused("bad_request", client.ask, "produce_many", b"".join(batches[:3]), partitions=parts)

    wanted = [{"topic": "t", "partition": partition, "offset": 0} for partition in range(4)]
    fields, frames = client.receive(client.send("fetch_many", partitions=wanted))
    fetched = fields["partitions"]
    assert values_by_part(fetched, frames) == [[b"\0" * 5000, b"\3" * 5000], [], [b"\2" * 5000], []]
    assert [part.get("error") or part["stable_end"] for part in fetched] == [2, 0, 1, "unknown_partition"]


def test_one_partition_ends_the_wait_for_all(client: Client) -> None:
    client.create_topic("t", 100)
    client.version = 2
    wanted = [{"topic": "t", "partition": partition, "offset": 0} for partition in range(100)]
    waiting = client.send("fetch_many", partitions=wanted, max_wait_ms=60_000, max_bytes=1)
    client.hello()
    assert not client.has_answer(waiting)
    batch = make_batch([Record(b"wake up")])
    client.send("produce_many", batch, partitions=[part_of("t", 57, batch)], acks=0)
    fields, frames = client.receive(waiting)
    assert values_by_part(fields["partitions"], frames) == [[b"wake up"] * (i == 57) for i in range(100)]


def test_a_req_socket_gets_a_response_despite_acks_0(node: Node, client: Client) -> None:
    client.create_topic("t")
    batch = make_batch([Record(b"v")])
    with zmq.Context.instance().socket(zmq.REQ) as socket:
        socket.linger, socket.rcvtimeo = 0, 30_000
        socket.connect(node.address)
        socket.send(msgpack.packb([2, "produce_many", 1, {"partitions": [part_of("t", 0, batch)], "acks": 0}]) + batch)
        _, _, error, fields = msgpack.unpackb(socket.recv())
    assert (error, fields["partitions"][0]["offset"]) == ("ok", 0)
