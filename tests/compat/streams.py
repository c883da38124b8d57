"""What format 2 stores for stream processing: a compacted topic, transactions, and the new records of groups.

The sample writer calls write() before and after a restart, so that a sample has all of it both behind a checkpoint and
in the journal's tail. These topics and groups are read in protocol version 2, apart from the sample's others.
"""

import json
import struct
from typing import Any

import msgpack

from harness import Client, Mesh, Node, wait_until
from harness.batch import crc32c
from harness.node import PATIENCE_S

PREFIX = "streams."
TABLE, LEDGER = f"{PREFIX}table", f"{PREFIX}ledger"
LABELS = ("early", "late")
HOUR_MS = 3_600_000
TIMESTAMP_MS = 1_700_000_000_000
TRANSACTIONAL = 8
TEMPORARY = ("not_leader", "not_enough_replicas", "busy", "transaction_pending")


def request(client: Client, api: str, body: bytes = b"", **fields: object) -> dict[str, Any]:
    """In version 2. Repeats the request while a leader is being elected."""

    def attempt() -> list[dict[str, Any]]:
        client.socket.send(msgpack.packb([2, api, next(client.ids), fields]) + body)
        assert client.socket.poll(PATIENCE_S * 1000), f"{api}: no response"
        _, _, error, response = msgpack.unpackb(client.socket.recv_multipart()[0])
        assert error == "ok" or error in TEMPORARY, f"{api}: {error}: {response}"
        return [response] if error == "ok" else []

    return wait_until(attempt, f"a response to {api}")[0]


def batch(records: list[list[object]], producer_id: int = 0, epoch: int = 0, flags: int = 0) -> bytes:
    """Of version 2. Each record is a key, a value and perhaps headers."""
    count, times = len(records), (TIMESTAMP_MS, TIMESTAMP_MS)
    checked = struct.pack("<BBHIQIIQQII", 2, 0, flags, count, producer_id, epoch, 0, *times, count, 0)
    checked += b"".join(msgpack.packb([0, *record]) for record in records)
    return struct.pack("<IIQQII", 32 + len(checked), crc32c(checked), 0, 0, 0, 0) + checked


class Producer:
    def __init__(self, client: Client, name: str, identity: dict[str, int] | None = None, **options: object) -> None:
        self._client, self._name = client, name
        fields = {"transactional_id": name, "nonce": 1, "timeout_ms": HOUR_MS, **options}
        self.identity = identity or request(client, "init_transactions", **fields)

    def send(self, topic: str, partition: int, key: bytes, value: bytes) -> None:
        body = batch([[key, value]], self.identity["producer_id"], self.identity["epoch"], TRANSACTIONAL)
        request(self._client, "produce", body, topic=topic, partition=partition)

    def call(self, api: str, partitions: list[tuple[str, int]], **fields: object) -> None:
        named = [{"topic": topic, "partition": index} for topic, index in partitions]
        fields |= {"transactional_id": self._name, "partitions": named, **self.identity}
        self.identity = request(self._client, api, **fields)


def offsets_of(group: str, offset: int) -> list[dict[str, object]]:
    return [{"group": PREFIX + group, "offsets": [[LEDGER, 0, offset, 0, f"of {group}"]]}]


def create_topics(mesh: Mesh) -> None:
    mesh.create_topic(TABLE, 1, len(mesh.nodes), cleanup="compact", tombstone_retention="36500d")
    mesh.create_topic(LEDGER, 2, len(mesh.nodes))


def write(client: Client, label: str) -> dict[str, Any]:
    """Returns the producer ids and epochs of the transactions that it leaves open."""
    tag = label.encode()
    for round_number in range(3):
        keys = [b"%s %d" % (tag, number) for number in range(round_number, 6, round_number + 1)]
        records = [[key, b"round %d" % round_number, [["nil", None]]] for key in keys]
        request(client, "produce", batch(records), topic=TABLE, partition=0)
    request(client, "produce", batch([[tag + b" 0", None]]), topic=TABLE, partition=0)

    producer, places = Producer(client, f"{label} ended"), [(TABLE, 0), (LEDGER, 0), (LEDGER, 1)]
    for outcome in (b"committed", b"aborted"):
        for place in places:
            producer.send(*place, tag + b" 4", outcome)
        groups = offsets_of(f"{label}-ended", 1) if outcome == b"committed" else []
        producer.call("end_transaction", places, commit=outcome == b"committed", groups=groups, wait=True)
    request(client, "produce", batch([[tag + b" last", b"plain"]]), topic=TABLE, partition=0)
    progress = request(client, "compact", topic=TABLE, partition=0)
    again = {"topic": TABLE, "partition": 0, "up_to": progress["up_to"]}
    wait_until(lambda: request(client, "compact", **again)["done"], "the pass ends")

    write_groups(client, label)
    native, kafka = Producer(client, f"{label} open"), Producer(client, f"{label} open in its epoch", keeps_epoch=True)
    kafka.call("add_to_transaction", [(LEDGER, 1)], groups=offsets_of(f"{label}-pending", 2))
    for each in (native, kafka):
        each.send(LEDGER, 1, tag, b"open")
    return {f"{label} open": native.identity, f"{label} open in its epoch": kafka.identity}


def write_groups(client: Client, label: str) -> None:
    static = {"group": f"{PREFIX}{label}-static", "member": "member-1", "instance": "instance-1"}
    epoch = request(client, "group_heartbeat", topics=[f"{LEDGER}*"], session_ms=HOUR_MS, **static)["epoch"]
    request(client, "commit_offsets", epoch=epoch, offsets=[[LEDGER, 1, 1, 0, "kjøl"]], **static)

    classic = {"group": f"{PREFIX}{label} classic", "instance": "instance-2"}
    protocols = {"protocol_type": "consumer", "protocols": [{"name": "range", "bytes": b"subscription"}]}
    joined = request(client, "join_group", session_ms=HOUR_MS, rebalance_ms=30_000, **protocols, **classic)
    classic["member"], assignments = joined["member"], [{"name": joined["member"], "bytes": b"assignment"}]
    request(client, "sync_group", generation=joined["generation"], assignments=assignments, **classic)
    offsets = [[LEDGER, 0, 1, 0, "of Kafka"]]
    request(client, "commit_offsets", classic=True, epoch=joined["generation"], offsets=offsets, **classic)


def read_partition(client: Client, topic: str, partition: dict[str, Any], isolation: str) -> list[list[Any]]:
    place = {"topic": topic, "partition": partition["partition"], "isolation": isolation}
    records, offset = [], partition["start"]
    end = partition.get("stable_end", partition["end"]) if isolation == "committed" else partition["end"]
    while offset < end:
        fetched = request(client, "fetch", offset=offset, plain=True, max_wait_ms=1000, **place)
        records += fetched["records"]
        offset = fetched.get("next_offset") or (records[-1][0] + 1 if fetched["records"] else offset)
    return records


def settled_transactions(client: Client) -> list[dict[str, Any]]:
    """A new coordinator sends the last markers again, and meanwhile lists an id with their epoch."""

    def attempt() -> list[list[dict[str, Any]]]:
        listed = request(client, "list_transactions", all=True)["transactions"]
        return [] if any(each["state"] in ("committing", "aborting") for each in listed) else [listed]

    return wait_until(attempt, "the coordinator has sent its markers")[0]


def read(node: Node) -> dict[str, Any]:
    """In a form that JSON can hold. Bytes become Latin-1 text."""
    with Client(node) as client:
        contents: dict[str, Any] = {}
        for name in (TABLE, LEDGER):
            topic = request(client, "describe_topic", topic=name)["topic"]
            contents[name] = {"config": topic["config"]}
            # Replicas may differ in what they have removed, but the writer's passes have run on all of them.
            for isolation in ("committed", "uncommitted"):
                partitions = topic["partitions"]
                contents[name][isolation] = [read_partition(client, name, each, isolation) for each in partitions]
        groups = sorted(each["group"] for each in request(client, "list_groups")["groups"])
        described = (each for each in groups if each.startswith(PREFIX))
        contents["groups"] = {each: request(client, "describe_group", group=each) for each in described}
        fields = ("transactional_id", "producer_id", "epoch", "timeout_ms")
        listed = settled_transactions(client)
        contents["transactional_ids"] = [[each[field] for field in fields] for each in listed]
    return json.loads(json.dumps(contents, default=lambda data: data.decode("latin-1")))


def values_of(records: list[list[Any]]) -> list[str | None]:
    return [record[3] for record in records]


def check_as_written(contents: dict[str, Any]) -> None:
    """Compares with what write() meant, and not with what a node has once said."""
    latest = {
        "0": None,
        "1": "round 1",
        "2": "round 2",
        "3": "round 1",
        "4": "committed",
        "5": "round 2",
        "last": "plain",
    }
    (table,) = contents[TABLE]["committed"]
    assert {key: value for _, _, key, value, _ in table} == {
        f"{label} {key}": value for label in LABELS for key, value in latest.items()
    }
    assert len(table) == len(LABELS) * len(latest), "the table is not compacted"
    # The early open transactions hold back the late committed record of their partition.
    assert list(map(values_of, contents[LEDGER]["committed"])) == [["committed"] * 2, ["committed"]]
    assert values_of(contents[LEDGER]["uncommitted"][1]) == ["committed", "aborted", "open", "open"] * 2
    assert len(contents["transactional_ids"]) == 3 * len(LABELS)
    for label in LABELS:
        assert contents["groups"][f"{PREFIX}{label}-ended"]["offset_details"] == [[0, f"of {label}-ended"]]
        assert contents["groups"][f"{PREFIX}{label}-static"]["members"][0]["instance"] == "instance-1"
        assert contents["groups"][f"{PREFIX}{label} classic"]["members"][0]["classic"]["assignment"] == "assignment"


def end_open_transactions(node: Node, identities: dict[str, Any]) -> None:
    """Commits the early ones and aborts the late ones, as their producers would after an upgrade."""
    with Client(node) as client:
        for name, identity in identities.items():
            fields = {"commit": name.startswith("early"), "wait": True}
            partitions = [] if name.endswith("in its epoch") else [(LEDGER, 1)]
            Producer(client, name, identity).call("end_transaction", partitions, **fields)
    expected = ["committed", "open", "open", "committed"]
    wait_until(lambda: values_of(read(node)[LEDGER]["committed"][1]) == expected, "the markers are stored")
    groups = read(node)["groups"]
    assert groups[f"{PREFIX}early-pending"]["offsets"] == [[LEDGER, 0, 2]]
    assert not groups.get(f"{PREFIX}late-pending", {}).get("offsets")
