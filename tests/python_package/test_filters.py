"""Consumers and links whose records the node filters by key and by time."""

import asyncio

import pytest
import sedge

from harness import wait_until
from support import PATIENCE_S, numbers, take, values

NOON_MS = 1_750_000_000_000


def fill_keys(address, topic, keys, **options):
    with sedge.Producer(address, timeout=PATIENCE_S, **options) as producer:
        for number, key in enumerate(keys):
            producer.send(topic, b"%d" % number * 20, key)


def read_up_to(consumer, ends):
    records = []

    def is_at_end():
        records.extend(consumer.poll(0, max_records=10**6))
        return all(consumer.positions().get(partition, 0) >= end for partition, end in ends.items())

    wait_until(is_at_end, "the consumer reaches the end")
    return sorted(records)


@pytest.mark.parametrize("compression", [None, "zstd"])
def test_a_filtered_read_equals_a_full_one_that_the_test_filters(node, admin, wide_topic, compression):
    keys = [b"dev/%d/%s" % (number % 7, b"temp" if number % 3 else b"state") for number in range(3000)]
    fill_keys(
        node.address, wide_topic, [*keys, None, b"$sys/3/temp", b"dev"], compression=compression, batch_bytes=2000
    )
    ends, gaps = admin.list_offsets(wide_topic), []
    with sedge.Consumer(node.address, wide_topic) as consumer:
        everything = read_up_to(consumer, ends)
    for filters, passes in (
        ("dev/3/#", lambda key: key.startswith(b"dev/3/")),
        (["+/+/temp", b"dev"], lambda key: key == b"dev" or (key.startswith(b"dev/") and key.endswith(b"/temp"))),
        (["nothing,dev"], lambda key: False),
    ):
        with sedge.Consumer(node.address, wide_topic, keys=filters, on_gap=gaps.append) as consumer:
            assert read_up_to(consumer, ends) == [each for each in everything if each.key and passes(each.key)]
    assert gaps == []


def test_a_time_range_goes_by_the_timestamp_of_each_record(node, admin, topic):
    with sedge.Producer(node.address) as producer:
        for minute in (5, 0, 1, 9, 2, 3, 1):
            producer.send(topic, b"%d" % minute, b"k", timestamp_ms=NOON_MS + 60_000 * minute)

    async def main():
        async with sedge.aio.Consumer(node.address, topic, from_ms=NOON_MS + 60_000, to_ms=NOON_MS + 180_000) as reader:
            return [(await anext(reader)).offset for _ in range(3)]

    assert asyncio.run(asyncio.wait_for(main(), PATIENCE_S)) == [2, 4, 6]
    with sedge.Consumer(node.address, topic, to_ms=0) as consumer:
        assert read_up_to(consumer, admin.list_offsets(topic)) == []


def test_a_filtered_group_commits_past_the_other_records(node, admin, wide_topic):
    fill_keys(node.address, wide_topic, [b"a/1", b"a/2", *(b"b/%d" % number for number in range(200))])
    ends = admin.list_offsets(wide_topic)
    with sedge.Consumer(node.address, wide_topic, group=wide_topic, keys="a/#") as consumer:
        assert sorted(each.key for each in read_up_to(consumer, ends)) == [b"a/1", b"a/2"]
        consumer.poll(0)
    assert admin.describe_group(wide_topic).offsets == ends

    fill_keys(node.address, wide_topic, [b"b/1", b"a/3"])
    handled = []
    worker = sedge.Worker(node.address, wide_topic, group=wide_topic, keys="a/#")
    worker.run(lambda record: (handled.append(record.key), worker.stop()))
    assert handled == [b"a/3"]


def test_the_record_in_hand_is_not_committed_with_the_holes_behind_it(node, admin, topic):
    fill_keys(node.address, topic, [b"other", b"wanted", b"other", b"other"])
    with sedge.Consumer(node.address, topic, group=topic, keys="wanted") as consumer:
        assert [each.offset for each in consumer.poll(PATIENCE_S)] == [1]
    assert admin.describe_group(topic).offsets[topic, 0] <= 1


def test_the_members_of_a_group_need_the_same_filter(node, wide_topic):
    def join(**options):
        return sedge.Consumer(node.address, wide_topic, group=wide_topic, **options)

    with join(keys=["a/#", "b"]) as first, join(keys=["b", "a/#"]) as second:
        for other in ({}, {"keys": "a/#"}, {"keys": ["a/#", "b"], "from_ms": NOON_MS}):
            with pytest.raises(sedge.InconsistentProtocolError, match="another filter"):
                join(**other)
        wait_until(lambda: first.poll(0) or second.poll(0) or len(second.assignment()) == 2, "they share")


@pytest.mark.parametrize(
    ("options", "error", "text"),
    [
        ({"keys": []}, ValueError, "must not be empty"),
        ({"keys": ""}, ValueError, "must not be empty"),
        ({"keys": "a/#/b"}, ValueError, "last level"),
        ({"keys": "dev+"}, ValueError, "whole level"),
        ({"keys": "x" * 1025}, ValueError, "1024 bytes"),
        ({"keys": b"\xff"}, ValueError, "UTF-8"),
        ({"keys": numbers(17)}, ValueError, "16 filters, not 17"),
        ({"keys": 7}, TypeError, "keys must be"),
        ({"keys": [None]}, TypeError, "a key filter must be"),
        ({"from_ms": 1.75e9}, TypeError, "from_ms must be an int"),
        ({"from_ms": NOON_MS, "to_ms": NOON_MS - 1}, ValueError, "ends before it begins"),
    ],
)
def test_an_invalid_filter_is_rejected_at_once(node, options, error, text):
    with pytest.raises(error, match=text):
        sedge.Consumer(node.address, "any", **options)


def test_a_time_in_seconds_gets_a_warning(node, topic, caplog):
    sedge.Consumer(node.address, topic, from_ms=NOON_MS // 1000).close()
    [warning] = caplog.messages
    assert warning.startswith("from_ms=1750000000 looks like seconds")


def test_a_link_copies_only_its_keys(node, admin, new_node, topic):
    hub = new_node("hub", options=["--segment-bytes", "16MB"]).start()
    fill_keys(node.address, topic, [b"local/1", b"alarm/1", b"local/2", b"alarm/2"])
    link = admin.create_link("alarms", hub.address, push=topic, keys="alarm/#")
    assert link.keys == ("alarm/#",) and admin.describe_link("alarms").link == link
    wait_until(lambda: [each.sent for each in admin.describe_link("alarms").topics] == [{0: 4}], "all is sent")
    with sedge.Consumer(hub.address, topic) as consumer, sedge.KeyValues(hub.address) as store:
        copies = take(consumer, 2)
        assert values(copies) == [b"1" * 20, b"3" * 20]
        assert store.get(topic, "alarm/2") == copies[1] and copies[1].origin.offset == 3
    admin.delete_link("alarms")
