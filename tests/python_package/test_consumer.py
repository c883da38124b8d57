"""The blocking consumer without a group, against one node."""

import collections
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

import pytest
import sedge
from sedge import serializers

from harness import wait_until
from support import PATIENCE_S, fill, numbers, take, values


def test_starting_places(node, topic):
    with sedge.Producer(node.address) as producer:
        for second, value in enumerate(numbers(10)):
            producer.send(topic, value, timestamp_ms=1_000 * second)
    starts = {"beginning": 0, "end": 10, 4: 4, -3: 7, -99: 0, datetime.fromtimestamp(4.5, UTC): 5}
    consumers = {sedge.Consumer(node.address, topic, start=start): first for start, first in starts.items()}
    fill(node.address, topic, [b"10"])
    for consumer, first in consumers.items():
        with consumer:
            assert values(take(consumer, 11 - first)) == numbers(11 - first, first)


def test_poll_next_and_loops_share_one_position(node, topic):
    fill(node.address, topic, numbers(1000))
    with sedge.Consumer(node.address, topics=[topic]) as consumer:
        loop = iter(consumer)
        seen = [next(loop), next(consumer), *consumer.poll(PATIENCE_S, max_records=400), next(loop)]
        seen += take(consumer, 1000 - len(seen))
        assert values(seen) == numbers(1000)
        assert consumer.poll(0) == [] and list(consumer.records(timeout=0.01)) == []
    with pytest.raises(sedge.ClosedError):
        consumer.poll(0)


def test_positions_resume_in_another_consumer(node, wide_topic):
    for partition in range(4):
        fill(node.address, wide_topic, numbers(500, 500 * partition), partition=partition)
    with sedge.Consumer(node.address, topics=[wide_topic], fetch_bytes=1, buffer_bytes=1) as consumer:
        seen = take(consumer, 777)
    with sedge.Consumer(node.address, partitions=consumer.positions()) as consumer:
        seen += take(consumer, 2000 - 777)
    assert sorted(values(seen), key=int) == numbers(2000)


def test_seek_and_pause_apply_within_a_loop(node, wide_topic):
    fill(node.address, wide_topic, numbers(10), partition=0)
    with sedge.Consumer(node.address, partitions=[(wide_topic, 0), (wide_topic, 1)]) as consumer:
        loop = consumer.records(timeout=PATIENCE_S)
        assert next(loop).offset == 0
        consumer.seek(wide_topic, 0, 7)
        assert next(loop).offset == 7
        with pytest.raises(sedge.OffsetOutOfRangeError, match="ends at 10"):
            consumer.seek(wide_topic, 0, 11)
        with pytest.raises(sedge.NotAssignedError):
            consumer.seek(wide_topic, 2, 0)
        consumer.pause((wide_topic, 0))
        fill(node.address, wide_topic, [b"other"], partition=1)
        assert next(loop).value == b"other"
        consumer.resume()
        assert next(loop).offset == 8
        consumer.seek(wide_topic, 0, "beginning")
        assert next(loop).offset == 0


def test_a_record_that_does_not_deserialize_is_reported_and_passed(node, topic):
    fill(node.address, topic, [b"[1]", b"{oops", None, b"{oops", b"2"], key=b"k")
    options = {"key_deserializer": serializers.from_text, "value_deserializer": serializers.from_json}
    with sedge.Consumer(node.address, topic, **options) as consumer:
        assert [each[3:5] for each in consumer.poll(PATIENCE_S)] == [("k", [1])]
        with pytest.raises(sedge.DeserializationError, match="offset 1") as caught:
            consumer.poll(PATIENCE_S)
        assert caught.value.record.value == b"{oops"
        assert next(consumer).value is None
        with pytest.raises(sedge.DeserializationError, match="offset 3"):
            next(consumer)
        assert next(consumer).value == 2


def test_close_from_another_thread_ends_the_loop(node, topic):
    fill(node.address, topic, [b"only"])
    consumer, got_one = sedge.Consumer(node.address, topic), threading.Event()
    with ThreadPoolExecutor(1) as pool:
        loop = pool.submit(lambda: [got_one.set() for _ in consumer])
        assert got_one.wait(PATIENCE_S)
        consumer.close()
        assert len(loop.result(PATIENCE_S)) == 1


def test_wrong_arguments(node, topic):
    for options, error, message in (
        ({}, ValueError, "something to read"),
        ({"topics": ["missing"]}, sedge.UnknownTopicError, "missing"),
        ({"topics": topic, "start": "middle"}, ValueError, "start must be"),
        ({"topics": topic, "group": "a b"}, ValueError, "group name"),
        ({"topics": topic, "group": "g", "session_ms": 5}, ValueError, "session_ms"),
        ({"partitions": [(topic, 1)]}, sedge.UnknownPartitionError, "no partition 1"),
        ({"partitions": [0]}, TypeError, "pair"),
        ({"partitions": [(topic, 0)], "group": "g"}, ValueError, "either"),
    ):
        with pytest.raises(error, match=message):
            sedge.Consumer(node.address, **options)
    with sedge.Consumer(node.address, topic) as consumer, pytest.raises(RuntimeError, match="group="):
        consumer.commit()
    with sedge.Consumer(node.address, topic, start=5) as consumer, pytest.raises(sedge.OffsetOutOfRangeError):
        consumer.poll(PATIENCE_S)


def test_responses_that_are_damaged_in_transit_are_fetched_again(node, proxy, topic):
    fill(node.address, topic, numbers(100))
    faults = iter([lambda frames: [frames[0], frames[1][:-1] + b"?"], lambda _: "busy", lambda _: [b"\xc1"]])
    proxy.on_response = lambda api, frames: next(faults, list)(frames) if len(frames) > 1 else frames
    with sedge.Consumer(proxy.address, topic, direct=False) as consumer:
        assert values(take(consumer, 100)) == numbers(100)
    assert next(faults, None) is None


def test_a_deleted_topic_is_reported(node, admin, topic):
    fill(node.address, topic, [b"old"])
    with sedge.Consumer(node.address, topic) as consumer:
        take(consumer, 1)
        admin.delete_topic(topic)
        admin.create_topic(topic)
        fill(node.address, topic, [b"new"] * 3)
        with pytest.raises((sedge.UnknownTopicError, sedge.OffsetOutOfRangeError)) as caught:
            consumer.poll(PATIENCE_S)
        assert (caught.value.topic, caught.value.partition) == (topic, 0)
        consumer.seek(topic, 0, "beginning")
        assert values(take(consumer, 3)) == [b"new"] * 3


def test_records_that_retention_removed_are_reported_as_a_gap(new_node):
    node = new_node("retaining", options=["--retention-check-interval", "50ms", "--segment-bytes", "16MB"]).start()
    with sedge.Admin(node.address) as admin:
        admin.create_topic("t", config={"retention": "1s"})
        fill(node.address, "t", numbers(5))
        wait_until(lambda: admin.list_offsets("t", "beginning")["t", 0] == 5, "retention removes the records")
        admin.alter_topic("t", {"retention": "1h"})
    fill(node.address, "t", [b"kept"])
    gaps = []
    with sedge.Consumer(node.address, "t", start=2, on_gap=gaps.append) as consumer:
        assert next(consumer).offset == 5
    assert [each[:4] for each in gaps] == [("t", 0, 2, 5)]


def test_the_buffer_stays_bounded_when_many_idle_partitions_get_records(node, admin, proxy, name):
    partitions, fetches = 50, collections.Counter()
    admin.create_topic(name, partitions)
    proxy.on_request = lambda api, fields: fetches.update([fields["max_wait_ms"] > 0] if api == "fetch" else [])
    with sedge.Consumer(proxy.address, name, buffer_bytes=100_000, fetch_bytes=50_000, timeout=PATIENCE_S) as consumer:
        wait_until(lambda: fetches[True] >= partitions, "the fetches wait for records")
        with sedge.Producer(node.address) as producer:
            for partition in range(partitions):
                producer.send(name, bytes(50_000), partition=partition)
        for _ in range(partitions):
            take(consumer, 1)
            assert consumer._inbox._queued_bytes() < 300_000


def test_more_partitions_than_open_fetches(node, admin, name):
    admin.create_topic(name, partitions=1100)
    with sedge.Consumer(node.address, name, timeout=PATIENCE_S) as consumer:
        with sedge.Producer(node.address, partitioner=sedge.RoundRobinPartitioner()) as producer:
            for value in itertools.repeat(b"x", 1100):
                producer.send(name, value)
        assert {each.partition for each in take(consumer, 1100)} == set(range(1100))
