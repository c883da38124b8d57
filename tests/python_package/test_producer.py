"""The blocking producer against one node, directly and through a proxy that loses and rejects requests."""

import functools
import itertools
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
import sedge

from harness import wait_until
from support import PATIENCE_S, numbers, read_all, values

HOUR_MS = 3_600_000


def test_a_record_comes_back_as_it_was_sent(node, topic):
    reused = bytearray(b"mutable")
    with sedge.Producer(node.address) as producer:
        futures = [
            producer.send(topic, "grüß", key=b"", headers=[("a", b"1"), ("a", "2")], timestamp_ms=5),
            producer.send(topic, None, key=memoryview(b"gone"), headers={}),
            producer.send(topic, reused, headers={"é": b""}, timestamp_ms=2**62),
        ]
        reused[:] = b"changed"
    assert [each.result() for each in futures] == [(topic, 0, offset, 1) for offset in range(3)]
    first, second, third = read_all(node.address, topic)
    assert first == (topic, 0, 0, b"", "grüß".encode(), (("a", b"1"), ("a", b"2")), 5, None)
    assert (second.key, second.value, second.headers) == (b"gone", None, ())
    assert third[3:] == (None, b"mutable", (("é", b""),), 2**62, None)


@pytest.mark.parametrize(
    "options",
    [
        {"compression": "zstd"},
        {"compression": "lz4"},
        {"acks": 1},
        {"acks": 0},
        {"idempotent": False},
        {"linger_ms": 0},
    ],
    ids=str,
)
def test_options_keep_order_and_content(node, admin, topic, options):
    sent = [value * 40 for value in numbers(2000)]
    with sedge.Producer(node.address, batch_bytes=20_000, buffer_bytes=50_000, **options) as producer:
        futures = [producer.send(topic, value) for value in sent]
    assert futures[-1].result().offset == (-1 if options.get("acks") == 0 else 1999)
    wait_until(lambda: admin.list_offsets(topic)[topic, 0] == len(sent), "all records are stored")
    assert values(read_all(node.address, topic)) == sent
    is_small = admin.describe_topic(topic).partitions[0].size_bytes < sum(map(len, sent)) / 2
    assert is_small == ("compression" in options)


def test_waiting_for_a_record_ends_its_linger(node, topic):
    with sedge.Producer(node.address, linger_ms=HOUR_MS, delivery_timeout_ms=2 * HOUR_MS) as producer:
        assert producer.send(topic, b"x").result(PATIENCE_S).offset == 0


def test_linger_alone_sends_a_batch_and_calls_back(node, topic):
    done = threading.Event()
    with sedge.Producer(node.address) as producer:
        producer.send(topic, b"x").add_done_callback(lambda future: future.result().offset == 0 and done.set())
        assert done.wait(PATIENCE_S)


def test_partitioners(node, wide_topic):
    def partitions(count, producer):
        with producer:
            futures = [producer.send(wide_topic, bytes(100)) for _ in range(count)]
        return [each.result().partition for each in futures]

    assert set(partitions(100, sedge.Producer(node.address, batch_bytes=1000))) == {0, 1, 2, 3}
    assert partitions(5, sedge.Producer(node.address, partitioner=sedge.RoundRobinPartitioner())) == [0, 1, 2, 3, 0]
    assert partitions(2, sedge.Producer(node.address, partitioner=lambda topic, key, count: count - 1)) == [3, 3]


def test_threads_share_a_producer(node, wide_topic):
    def send_all(key):
        return [(producer.send(wide_topic, value, key=key), key, value) for value in numbers(3000)]

    with sedge.Producer(node.address, batch_bytes=4000, buffer_bytes=20_000) as producer, ThreadPoolExecutor(6) as pool:
        sent = list(itertools.chain(*pool.map(send_all, numbers(6))))
    records = read_all(node.address, wide_topic)
    assert {(*future.result()[1:3], key, value) for future, key, value in sent} == {each[1:5] for each in records}
    for key in numbers(6):
        assert [each.value for each in records if each.key == key] == numbers(3000)


def test_send_refuses_what_cannot_be_stored(node, admin, name):
    admin.create_topic(name, config={"max_batch_bytes": "4KB"})
    with sedge.Producer(node.address, compression="lz4") as producer:
        for arguments, error, message in (
            ({"value": 5}, TypeError, "value must be bytes or str, not int.*value_serializer"),
            ({"key": {}}, TypeError, "key must be"),
            ({"headers": {"a": 1}}, TypeError, "header's value"),
            ({"headers": "ab"}, TypeError, "headers must be"),
            ({"headers": [("a", b"")] * 4097}, sedge.RecordTooLargeError, "4097 headers"),
            ({"timestamp_ms": 1.5}, TypeError, "timestamp_ms must be an int"),
            ({"partition": -1}, ValueError, "at least 0"),
            ({"partition": 1}, sedge.UnknownPartitionError, "no partition 1"),
            ({"value": bytes(3997)}, sedge.RecordTooLargeError, "takes 3996"),
            ({"topic": "a b"}, sedge.InvalidTopicNameError, "'a b'"),
            ({"topic": [name]}, TypeError, "topic name must be a str"),
            ({"topic": "missing"}, sedge.UnknownTopicError, "missing"),
        ):
            with pytest.raises(error, match=message):
                producer.send(**{"topic": name, **arguments})
        assert producer.send(name, random.Random(1).randbytes(3996)).result().offset == 0
        admin.alter_topic(name, {"max_batch_bytes": "4MB"})
        assert producer.send(name, bytes(4_000_000)).result().offset == 1
    with pytest.raises(sedge.ClosedError):
        producer.send(name, b"late")


@pytest.mark.parametrize(
    "options", [{"acks": 2}, {"compression": "gzip"}, {"linger_ms": -1}, {"timeout": "5"}, {"partitioner": 3}], ids=str
)
def test_a_wrong_option_is_named(options):
    with pytest.raises((TypeError, ValueError), match=next(iter(options))):
        sedge.Producer(**options)


@pytest.mark.parametrize("seed", range(3))
def test_lost_requests_and_responses_neither_repeat_nor_reorder(node, proxy, topic, seed):
    generator, faults = random.Random(seed), itertools.count()

    def is_faulty(api):
        return api == "produce" and generator.random() < 0.06 and next(faults) < 12

    proxy.on_request = lambda api, _: generator.choice(["not_leader", "unconfirmed"]) if is_faulty(api) else None
    proxy.on_response = lambda api, frames: "unconfirmed" if is_faulty(api) else frames
    with sedge.Producer(proxy.address, batch_bytes=200) as producer:
        futures = [producer.send(topic, value) for value in numbers(1000)]
    assert next(faults) > 3
    assert [each.result().offset for each in futures] == list(range(1000))
    assert values(read_all(node.address, topic)) == numbers(1000)


@pytest.mark.parametrize("rejected", [0, 3])
def test_a_rejected_batch_fails_alone(node, proxy, topic, rejected):
    produces = itertools.count()
    proxy.on_request = lambda api, _: "corrupt_batch" if api == "produce" and next(produces) == rejected else None
    with sedge.Producer(proxy.address, batch_bytes=1) as producer:
        futures = [producer.send(topic, value) for value in numbers(10)]
        with pytest.raises(sedge.CorruptBatchError, match="^1 record failed"):
            producer.flush()
    assert [each.exception() is not None for each in futures] == [index == rejected for index in range(10)]
    assert not futures[rejected].exception().outcome_unknown
    assert values(read_all(node.address, topic)) == [each for each in numbers(10) if int(each) != rejected]


def test_close_raises_only_for_failures_that_the_application_has_not_seen(proxy, topic, caplog):
    proxy.on_request = lambda api, _: "not_authorized" if api == "produce" else None
    with sedge.Producer(proxy.address) as producer:
        with pytest.raises(sedge.NotAuthorizedError):
            producer.send(topic, b"x").result()
        producer.send(topic, b"x").add_done_callback(lambda future: future.exception())
    with pytest.raises(sedge.NotAuthorizedError, match="^2 records failed"), sedge.Producer(proxy.address) as producer:
        futures = [producer.send(topic, value) for value in numbers(3)]
        assert futures[1].exception().code == "not_authorized"
    caplog.clear()
    with pytest.raises(ZeroDivisionError), sedge.Producer(proxy.address) as producer:
        producer.send(topic, b"x")
        raise ZeroDivisionError
    assert "1 record for partition 0" in caplog.text


def test_a_record_is_given_up_after_the_delivery_timeout(node, proxy, topic):
    proxy.on_response = lambda api, frames: "unconfirmed" if api == "produce" else frames
    with sedge.Producer(proxy.address, delivery_timeout_ms=300) as producer:
        error = producer.send(topic, b"uncertain").exception()
        assert isinstance(error, sedge.TimedOutError) and error.outcome_unknown
        proxy.on_response = lambda api, frames: frames
        wait_until(lambda: producer.send(topic, b"next").exception() is None, "the producer continues")
    stored = values(read_all(node.address, topic))
    assert stored[-1] == b"next" and stored.count(b"uncertain") <= 1


def test_a_full_buffer_refuses_or_blocks(node, proxy, topic):
    proxy.on_request = lambda api, _: "not_leader" if api == "produce" else None
    refusing = sedge.Producer(proxy.address, buffer_bytes=10_000, when_full="raise")
    accepted = 0
    with pytest.raises(sedge.BufferFullError):
        for _ in range(11):
            refusing.send(topic, bytes(1000))
            accepted += 1
    assert accepted == 9
    with pytest.raises(sedge.TimedOutError, match="9 records still pending"):
        refusing.flush(timeout=0.05)
    with pytest.raises(sedge.ClosedError, match="9 records failed"):
        refusing.close(timeout=0)

    with sedge.Producer(proxy.address, buffer_bytes=1500) as blocking, ThreadPoolExecutor(1) as pool:
        first = blocking.send(topic, bytes(1000))
        second = pool.submit(blocking.send, topic, bytes(1000))
        with pytest.raises(TimeoutError):
            first.result(timeout=0.1)
        assert not second.done()
        proxy.on_request = lambda api, _: None
        assert second.result(PATIENCE_S).result().offset == 1


def test_a_topic_that_is_created_anew_takes_further_records(node, admin, topic):
    with sedge.Producer(node.address) as producer:
        producer.send(topic, b"old").result()
        admin.delete_topic(topic)
        admin.create_topic(topic, partitions=2)
        assert producer.send(topic, b"new").result().offset == 0
        assert producer.send(topic, b"new", partition=1).result().partition == 1


def test_a_callback_can_resend_records_that_a_lowered_limit_rejected(node, admin, topic):
    def resend_if_failed(value, future):
        if isinstance(future.exception(), sedge.RecordTooLargeError):
            producer.send(topic, value)

    sent = [value.ljust(100) for value in numbers(50)]
    with sedge.Producer(node.address, linger_ms=HOUR_MS, delivery_timeout_ms=2 * HOUR_MS) as producer:
        futures = [producer.send(topic, value) for value in sent]
        for value, future in zip(sent, futures, strict=True):
            future.add_done_callback(functools.partial(resend_if_failed, value))
        admin.alter_topic(topic, {"max_batch_bytes": "1KB"})
        producer.flush()
    assert all(each.exception() for each in futures)
    assert values(read_all(node.address, topic)) == sent


def test_a_callback_may_send_but_not_wait(node, topic, caplog):
    followers = []

    def follow(_):
        followers.append(producer.send(topic, b"second"))
        followers[0].result()

    with sedge.Producer(node.address, linger_ms=HOUR_MS, delivery_timeout_ms=2 * HOUR_MS) as producer:
        producer.send(topic, b"first").add_done_callback(follow)
        producer.flush()
        assert followers[0].result().offset == 1
    assert "must not wait" in caplog.text


def test_a_timestamp_in_seconds_is_stored_with_one_warning(node, topic, caplog):
    timestamps = [0, 5_000, 1_700_000_000_000, 1_700_000_000, 1_700_000_001]
    with sedge.Producer(node.address) as producer:
        for each in timestamps:
            producer.send(topic, timestamp_ms=each)
    [warning] = caplog.messages
    assert warning.startswith(f"timestamp_ms=1700000000 for topic '{topic}' looks like seconds")
    assert [each.timestamp_ms for each in read_all(node.address, topic)] == timestamps
