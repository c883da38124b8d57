"""The package and the `sedge` command, which uses libsedge, share topics and groups."""

import json
import subprocess

import pytest
import sedge

from harness import Sedge, wait_until
from support import PATIENCE_S, fill, numbers, read_all

RECORDS = [
    {"key": f"key-{'é' * (number % 7)}{number}", "value": f"value {number} " * 20, "timestamp_ms": 1_000_000 - number}
    for number in range(200)
]


@pytest.mark.parametrize("codec", ["none", "zstd", "lz4"])
def test_both_store_the_same_records_in_the_same_partitions(node, admin, name, codec):
    command, ours, theirs = Sedge(node), f"{name}-python", f"{name}-cpp"
    for topic in (ours, theirs):
        admin.create_topic(topic, partitions=7)
    with sedge.Producer(node.address, compression=codec) as producer:
        for record in RECORDS:
            producer.send(ours, headers={"unit": "kelvin"}, **record)
    lines = "".join(json.dumps({**record, "headers": {"unit": "kelvin"}}) + "\n" for record in RECORDS)
    command.run(
        "produce",
        theirs,
        "--input",
        "json",
        *([] if codec == "none" else ["--compression", codec]),
        stdin=lines.encode(),
    )

    printed = map(json.loads, command.lines("--json", "consume", ours, "-e"))
    assert sorted((r["partition"], r["offset"], r["key"], r["value"], r["timestamp_ms"]) for r in printed) == sorted(
        (r.partition, r.offset, r.key.decode(), r.value.decode(), r.timestamp_ms)
        for r in read_all(node.address, theirs)
    )
    assert sorted(r[1:] for r in read_all(node.address, ours)) == sorted(r[1:] for r in read_all(node.address, theirs))


def test_a_mixed_group_shares_partitions_and_offsets(node, admin, wide_topic):
    def fill_all(first):
        for partition in range(4):
            fill(node.address, wide_topic, numbers(10, first + 10 * partition), partition=partition)

    def read_until(condition):
        wait_until(lambda: seen.extend(each.value for each in consumer.poll(0)) or condition(), "the group moves on")

    seen = []
    fill_all(0)
    with sedge.Consumer(node.address, wide_topic, group=wide_topic) as consumer:
        read_until(lambda: len(seen) == 40)
        with Sedge(node).spawn("consume", wide_topic, "-g", wide_topic, stdout=subprocess.PIPE) as other:
            try:
                read_until(lambda: len(consumer.assignment()) == 2)
                fill_all(40)
                read_until(lambda: len(seen) == 60)
                seen += [other.stdout.readline().strip() for _ in range(20)]
            finally:
                other.terminate()
            assert other.communicate(timeout=PATIENCE_S)[0] == b""
        seen.pop()  # after a signal, the last record in the pipe comes again
        fill_all(80)
        read_until(lambda: len(seen) >= 120)
    assert sorted(seen, key=int) == numbers(120)
