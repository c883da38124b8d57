"""A strict client of protocol version 1 reads the committed records of transactional and compacted topics."""

import struct
import sys
from dataclasses import dataclass

import pytest

from application import ROOT
from harness import Nodes, Sedge, wait_until
from harness.node import PATIENCE_S, Node

sys.path.append(str(ROOT / "tests/python"))
import independent_client as strict

Row = tuple[int, str, str]  # offset, key, value
TRANSACTIONAL = 8
TOPICS = ("transactional", "compacted")


@dataclass
class Filled:
    node: Node
    rows: dict[str, list[Row]]  # what a reader must get of each topic


def as_transactional(batch: bytes) -> bytes:
    """The same records in a transactional batch of version 2."""
    header = strict.Header(*strict.BATCH.unpack_from(batch))._replace(version=2, flags=TRANSACTIONAL)
    checked = strict.BATCH.pack(*header)[32:] + struct.pack("<II", header.count, 0) + batch[strict.BATCH.size :]
    return struct.pack("<II", 32 + len(checked), strict.crc32c(checked)) + bytes(24) + checked


def ask_until_ok(client: strict.Client, api: str, **fields: object) -> dict:
    def attempt() -> dict | None:
        try:
            return client.ask(api, **fields)
        except strict.SedgeError as error:
            if not error.again:
                raise
            return None

    return wait_until(attempt, api)


def write_transactions(client: strict.Client, topic: str) -> list[Row]:
    """Two of three transactions abort, the last one too: more than a log remembers. Returns the committed records."""
    producer = ask_until_ok(client, "init_transactions", transactional_id=topic, nonce=1)
    rows: list[Row] = []
    for number in range(54):
        pairs = [(f"once{number}" if i == 1 else f"key{i}", f"value{number}" * 9) for i in range(4)]
        records = [strict.Record(value.encode(), key.encode()) for key, value in pairs]
        batch = strict.make_batch(records, strict.CODECS[number // 3 % 3], producer["producer_id"], producer["epoch"])
        offset = client.produce_batch(topic, 0, as_transactional(batch))["offset"]
        commit = number % 3 == 1
        if commit:
            rows += [(offset + i, key, value) for i, (key, value) in enumerate(pairs)]
        producer = ask_until_ok(
            client,
            "end_transaction",
            transactional_id=topic,
            **producer,
            commit=commit,
            partitions=[{"topic": topic, "partition": 0}],
            wait=True,
        )
    return rows


@pytest.fixture(scope="module")
def filled(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Filled:
    nodes = Nodes(tmp_path_factory.mktemp("nodes"))
    request.addfinalizer(nodes.clean_up)
    node = nodes.make(options=["--segment-bytes", "8MB"]).start()
    sedge = Sedge(node)
    with strict.Client(f"tcp://{node.address}", PATIENCE_S) as client:
        client.version = 2
        ask_until_ok(client, "create_topic", topic="transactional")
        ask_until_ok(client, "create_topic", topic="compacted", config={"cleanup": "compact"})
        rows = {topic: write_transactions(client, topic) for topic in TOPICS}
        compact = {"topic": "compacted", "partition": 0}
        up_to = ask_until_ok(client, "compact", **compact)["up_to"]
        wait_until(lambda: ask_until_ok(client, "compact", **compact, up_to=up_to).get("done"), "the compaction")
    rows["compacted"] = sorted({row[1]: row for row in rows["compacted"]}.values())
    node.restart()  # so that the readers' fetches go to the disk
    for topic in TOPICS:
        sedge.run("consume", topic, "-o", "beginning", "-e")
    return Filled(node, rows)


def rows_of(records: list[strict.Record]) -> list[Row]:
    return [(each.offset, each.key.decode(), each.value.decode()) for each in records]


@pytest.mark.parametrize("topic", TOPICS)
@pytest.mark.parametrize("end_of", ["list_offsets", "describe_topic"])
def test_a_strict_client_fetches_batches_until_the_end(filled: Filled, topic: str, end_of: str) -> None:
    with strict.Client(f"tcp://{filled.node.address}", PATIENCE_S) as client:
        described = client.describe_topic(topic)["partitions"][0]["high_watermark"]
        end = client.list_offsets(topic) if end_of == "list_offsets" else described
        offset, records = 0, []
        while offset < end:
            try:
                fetched, following = client.fetch(topic, 0, offset)
            except strict.SedgeError as error:
                assert error.name == "damaged" and "nothing is lost" in str(error)
                fetched, following = [], error.next_offset
            assert following > offset
            offset, records = following, records + fetched
    assert rows_of(records) == filled.rows[topic]


@pytest.mark.parametrize("topic", TOPICS)
def test_a_loop_of_plain_fetches_ends_without_an_error(filled: Filled, topic: str) -> None:
    with strict.Client(f"tcp://{filled.node.address}", PATIENCE_S) as client:
        offset, records, end = 0, [], client.list_offsets(topic)
        while offset < end:
            fetched = client.fetch_plain(topic, 0, offset, max_bytes=500)
            offset, records = fetched[-1].offset + 1, records + fetched
    assert rows_of(records) == filled.rows[topic]
