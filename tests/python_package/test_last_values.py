"""KeyValues: get, put and delete with conditions, list and watch."""

import asyncio
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
import sedge
from crc32c import crc32c
from sedge._last_values import key_order
from sedge.serializers import from_json, to_json

from harness import Mesh, Sedge, wait_until
from support import PATIENCE_S, fill, numbers, read_all, take, values

SETTINGS = {"cleanup": "compact", "partitions_fixed": True}


@pytest.fixture(scope="module")
def store(node):
    with sedge.KeyValues(node.address, timeout=PATIENCE_S) as client:
        yield client


@pytest.fixture
def settings(admin, name):
    return admin.create_topic(f"{name}-settings", partitions=3, config=SETTINGS).name


def pairs(records):
    return [(each.key, each.value) for each in records]


def present_offset(write, *arguments, **condition):
    with pytest.raises(sedge.ConditionFailedError) as raised:
        write(*arguments, **condition)
    assert not raised.value.outcome_unknown
    return raised.value.present_offset


def test_get_returns_the_last_record_of_any_topic(node, admin, store, settings, wide_topic):
    admin.alter_topic(wide_topic, {"retention": "7d"})
    for topic in (settings, wide_topic):
        assert store.get(topic, "k") is None
        store.put(topic, "k", "old")
        fill(node.address, topic, [b""], key=b"k", headers={"unit": "kelvin"})
        assert store.get(topic, b"k") == read_all(node.address, topic)[-1]
        assert store.delete(topic, "k").offset == 2
        assert store.get(topic, "k") is None


def test_conditions(store, settings):
    assert present_offset(store.put, settings, "k", "x", if_offset=0) is None
    first = store.put(settings, "k", "1", if_absent=True)
    assert first[:3] == (settings, sedge.partition_for_key(b"k", 3), 0)
    assert present_offset(store.put, settings, "k", "x", if_absent=True) == 0
    second = store.put(settings, "k", "2", if_offset=0)
    assert present_offset(store.put, settings, "k", "x", if_offset=0) == second.offset
    assert present_offset(store.delete, settings, "k", if_offset=0) == second.offset
    assert store.get(settings, "k").value == b"2"
    tombstone = store.delete(settings, "k", if_offset=second.offset)
    assert present_offset(store.put, settings, "k", "x", if_offset=tombstone.offset) is None
    assert store.put(settings, "k", "3", if_absent=True).offset == 3


def test_mistakes_change_nothing(store, admin, topic):
    for call, error, text in (
        (lambda: store.put(topic, "k", "v", if_absent=True), sedge.InvalidConfigError, "compact"),
        (lambda: store.put(topic, "k", "v", if_absent=True, if_offset=0), ValueError, "either"),
        (lambda: store.put(topic, "k", "v", if_offset=-1), ValueError, "if_offset"),
        (lambda: store.put(topic, "k", None), TypeError, "delete"),
        (lambda: store.put(topic, "k", 72), TypeError, "value_serializer"),
        (lambda: store.put(topic, "k", bytes(5 << 20)), sedge.RecordTooLargeError, "limit"),
        (lambda: store.delete(topic, None), TypeError, "key must be"),
        (lambda: store.get(topic, bytes(65_536)), ValueError, "65535 bytes"),
        (lambda: store.list(topic, "a#"), ValueError, "whole level"),
        (lambda: store.put("missing", "k", "v"), sedge.UnknownTopicError, "missing"),
    ):
        with pytest.raises(error, match=text):
            call()
    assert admin.list_offsets(topic) == {(topic, 0): 0}


def test_a_retry_does_not_fail_against_its_own_write(node, proxy, settings):
    verdicts = itertools.cycle(["unconfirmed", None])
    proxy.on_response = lambda api, frames: (api.startswith("produce") and next(verdicts)) or frames
    with sedge.KeyValues(proxy.address, direct=False) as store:
        created = store.put(settings, "k", "1", if_absent=True)
        changed = store.put(settings, "k", "2", if_offset=created.offset)
        store.delete(settings, "k", if_offset=changed.offset)
        store.put(settings, "k", "3")
    assert values(read_all(node.address, settings)) == [b"1", b"2", None, b"3"]


def test_a_refusal_of_if_absent_after_a_lost_attempt_is_unconfirmed(proxy, settings):
    with sedge.KeyValues(proxy.address, direct=False) as store:
        store.put(settings, "k", "1")
        verdicts = itertools.cycle(["timed_out", None])
        proxy.on_request = lambda api, _: next(verdicts) if api == "produce_if" else None
        assert present_offset(store.put, settings, "k", "x", if_offset=7) == 0
        with pytest.raises(sedge.UnconfirmedError) as raised:
            store.put(settings, "k", "x", if_absent=True)
        assert raised.value.outcome_unknown


def test_a_listing_knows_which_numbers_of_partitions_a_topic_has_had(node, admin, store, name):
    admin.create_topic(name, partitions=3, config={"cleanup": "compact"})
    for value, timestamp_ms in ((b"old", 4_000_000_000_000), (b"new", 1000)):
        with sedge.Producer(node.address) as producer:
            for key in numbers(40):
                producer.send(name, value, key, timestamp_ms=timestamp_ms)
        admin.alter_topic(name, partitions=8)
    assert values(store.list(name)) == [b"new"] * 40


@pytest.mark.parametrize(("is_of_this_mesh", "expected"), [(True, "repeated"), (False, "old")])
def test_a_repeat_is_ordered_as_the_write_that_it_repeats(node, admin, store, name, is_of_this_mesh, expected):
    admin.create_topic(name, config={"cleanup": "compact"})
    key = next(key for key in numbers(20) if sedge.partition_for_key(key, 2) == 1)
    with sedge.Producer(node.address) as producer:
        producer.send(name, b"old", key, timestamp_ms=4_000_000_000_000)
    admin.alter_topic(name, partitions=2)
    mesh = key_order.mesh_tag(admin.cluster_info().mesh_id if is_of_this_mesh else "another")
    rank = f"1000/{mesh}/0/{crc32c(b'repeated', crc32c(key))}"
    with sedge.Producer(node.address) as producer:
        producer.send(name, b"repeated", key, {"sedge.version": rank}, timestamp_ms=1000)
    assert store.get(name, key).value == expected.encode()
    assert values(store.list(name)) == [expected.encode()]
    assert Sedge(node).lines("kv", "list", name) == [f"{key.decode()}\t{expected}"]


@pytest.mark.parametrize("partitions", list(itertools.permutations(range(1, 4), 2)))
def test_gets_and_listings_agree_on_three_records_that_replace_each_other(node, admin, store, name, partitions):
    """The third follows the second by proof, the second the first by time, and the first the third by time."""
    admin.create_topic(name, partitions=4, config={"cleanup": "compact"})
    key = next(
        key for key in numbers(5000) if [sedge.partition_for_key(key, count) for count in (4, 5, 7)] == [*partitions, 0]
    )
    rank = f"1/{key_order.mesh_tag('another')}/0/{crc32c(b'first', crc32c(key))}"
    writes = (b"first", {"sedge.version": rank}, 2000), (b"second", {}, 3000), (b"third", {}, 1000)
    for (value, headers, timestamp_ms), count in zip(writes, (5, 7, 7), strict=True):
        with sedge.Producer(node.address) as producer:
            producer.send(name, value, key, headers, timestamp_ms=timestamp_ms)
        admin.alter_topic(name, partitions=count)
    assert store.get(name, key).value == b"first"
    assert values(store.list(name)) == [b"first"]
    assert Sedge(node).lines("kv", "list", name) == [f"{key.decode()}\tfirst"]


def test_a_listing_tells_the_mesh_of_a_key_in_two_partitions(node, admin, store, name):
    admin.create_topic(name, partitions=2, config={"cleanup": "compact"})
    with sedge.Producer(node.address) as producer:
        for partition in (1, 0):
            producer.send(name, str(partition), "k", partition=partition, timestamp_ms=2000 - partition)
    assert values(store.list(name)) == [b"0"]
    wait_until(lambda: admin.describe_topic(name).config.get("grown_from") == "unknown", "the mesh has noted it")


def test_a_listing_learns_of_a_stray_key_outside_its_filter(node, admin, store, name):
    admin.create_topic(name, partitions=2, config={"cleanup": "compact", "compaction_lag": "1h"})
    key_in = {sedge.partition_for_key(key, 2): key for key in numbers(20)}
    with sedge.Producer(node.address) as producer:
        producer.send(name, bytes(200_000), key_in[1], timestamp_ms=1000).result()  # more than a node samples
        producer.send(name, b"stray", key_in[0], partition=1)
        producer.send(name, b"new", key_in[1], partition=0)
    admin.alter_topic(name, {"grown_from": "1"})
    assert values(store.list(name, key_in[1].decode())) == [b"new"]


def test_values_in_former_partitions(node, admin, store, name):
    admin.create_topic(name, config={"cleanup": "compact"})
    changed, deleted, kept = [key for key in numbers(20) if sedge.partition_for_key(key, 2) == 1][:3]
    with sedge.Producer(node.address) as producer:
        for key in (kept, changed, deleted):
            producer.send(name, b"old", key, timestamp_ms=4_000_000_000_000)  # from a clock that is far ahead
    admin.alter_topic(name, partitions=2)
    admin.alter_topic(name, {"partitions_fixed": True})

    assert present_offset(store.put, name, changed, "x", if_absent=True) == 1
    assert present_offset(store.put, name, changed, "x", if_offset=0) == 1
    assert store.put(name, changed, "new", if_offset=1)[1:3] == (1, 2)  # above its former offsets
    assert present_offset(store.put, name, changed, "x", if_offset=1) == 2
    store.delete(name, deleted, if_offset=2)
    with sedge.Consumer(node.address, topics=[name]) as consumer:
        assert sorted(each.partition for each in take(consumer, 6) if each.value is None) == [0, 1]
    assert pairs(store.list(name)) == sorted([(changed, b"new"), (kept, b"old")])
    store.put(name, kept, "new")
    assert list(store.list(name)) == [store.get(name, key) for key in sorted([changed, kept])]
    assert values(store.list(name)) == [b"new", b"new"]


def test_a_listing_has_the_last_values_by_key(node, admin, store, settings):
    assert store.list(settings) == sedge.KeyListing(())
    latest = {}
    with sedge.Producer(node.address) as producer:
        for number in range(2000):
            key = b"dev/%d/%d" % (number % 3, number % 101)
            latest[key] = b"%d" % number if number % 11 else None
            producer.send(settings, latest[key], key)
    expected = sorted(each for each in latest.items() if each[1] is not None)
    for _ in range(2):
        assert pairs(store.list(settings)) == expected
        assert pairs(store.list(settings, "dev/1/#")) == [each for each in expected if each[0].startswith(b"dev/1/")]
        admin.compact_topic(settings, timeout=PATIENCE_S)


def test_a_listing_of_a_long_log_has_its_oldest_keys(node, store, topic):
    fill(node.address, topic, [b"x"], key=b"early")
    Sedge(node).run("produce", topic, "-k", "late", "-z", "lz4", stdin=b"9\n" * 1_000_100)
    fill(node.address, topic, [b"no key"])
    found = store.list(topic)
    assert (pairs(found), found.is_complete) == ([(b"early", b"x"), (b"late", b"9")], True)


def test_a_listing_does_not_pass_an_open_transaction(node, admin, store, topic):
    admin.alter_topic(topic, {"retention": "7d"})
    with sedge.Producer(node.address, transactional_id=topic, timeout=PATIENCE_S) as producer:
        with producer.transaction() as transaction:
            transaction.send(topic, b"aborted", b"a").result()
            store.put(topic, "b", "acknowledged")
            with sedge.KeyValues(node.address, timeout=0.4) as hasty, pytest.raises(sedge.RetriableError):
                hasty.list(topic)
            transaction.abort()
    assert pairs(store.list(topic)) == [(b"b", b"acknowledged")]


def test_a_watch_misses_and_repeats_nothing(store, settings):
    def write():
        for number in range(100):
            store.put(settings, "other", "x")
            store.put(settings, "counter/a", str(number))
        store.delete(settings, "counter/a")

    store.put(settings, "counter/a", "-1")
    with ThreadPoolExecutor() as pool:
        writing = pool.submit(write)
        with store.watch(settings, iter(["counter/+"])) as watch:
            writing.result()
            for first in watch.present:  # none if the writer was faster
                expected = [*numbers(99 - int(first.value), int(first.value) + 1), None]
                assert values(take(watch, len(expected))) == expected
            store.put(settings, "counter/b", "new")
            assert pairs(take(watch, 1)) == [(b"counter/b", b"new")]


def test_a_watch_of_a_deleted_topic_keeps_failing(admin, store, name):
    admin.create_topic(name, config=SETTINGS)
    store.put(name, "mode", "old")
    with store.watch(name) as watch:
        admin.delete_topic(name)
        admin.create_topic(name, config=SETTINGS)
        store.put(name, "mode", "new")
        assert pairs(take(watch, 1)) == [(b"mode", None)]
        for timeout in (PATIENCE_S, 0):
            with pytest.raises(sedge.UnknownTopicError):
                watch.poll(timeout=timeout)


def test_a_watch_leaves_out_what_a_moved_key_has_replaced(node, admin, store, name):
    admin.create_topic(name, partitions=2, config={"cleanup": "compact", "compaction_lag": "1h"})
    keys = numbers(60)
    with store.watch(name) as watch:
        watch.pause((name, 0))
        for value, partitions in ((b"old", 3), (b"last", 3)):
            with sedge.Producer(node.address) as producer:
                for key in keys:
                    producer.send(name, value, key)
            admin.alter_topic(name, partitions=partitions)
        in_first = sum(sedge.partition_for_key(key, 3) == 0 for key in keys)
        seen = {}
        for expected in (len(keys) - in_first, len(keys)):
            while list(seen.values()).count(b"last") < expected:
                seen.update(pairs(take(watch, 1)))
            watch.resume((name, 0))
        assert set(seen.values()) == {b"last"}


def test_asyncio_and_serializers(node, store, settings):
    async def main():
        async with sedge.aio.KeyValues(node.address, value_serializer=to_json, value_deserializer=from_json) as typed:
            attempts = [typed.put(settings, "lock", {"owner": number}, if_absent=True) for number in range(8)]
            outcomes = await asyncio.gather(*attempts, return_exceptions=True)
            [owner] = [
                number for number, each in enumerate(outcomes) if not isinstance(each, sedge.ConditionFailedError)
            ]
            assert (await typed.get(settings, "lock")).value == {"owner": owner}
            async with await typed.watch(settings) as watch:
                assert watch.present == await typed.list(settings) and values(watch.present) == [{"owner": owner}]
                await typed.put(settings, "lock", [])
                await typed.delete(settings, "lock")
                assert [(await anext(watch)).value for _ in range(2)] == [[], None]
            store.put(settings, "broken", "{")
            with pytest.raises(sedge.DeserializationError) as raised:
                await typed.get(settings, "broken")
            assert raised.value.record.value == b"{"

    asyncio.run(asyncio.wait_for(main(), PATIENCE_S))


def test_compare_and_set_counts_exactly_through_a_failover(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("counter", cleanup="compact", partitions_fixed="true", compaction_lag="1h")
    leader, stop, stored = mesh.leader("counter"), threading.Event(), []

    def count(store):
        while not stop.is_set():
            record = store.get("counter", "n")
            try:
                store.put("counter", "n", str(int(record.value) + 1), if_offset=record.offset)
            except sedge.ConditionFailedError as error:
                assert error.present_offset > record.offset
            else:
                stored.append(int(record.value) + 1)

    def wait_for_progress():
        goal = len(stored) + 20
        wait_until(lambda: len(stored) >= goal or any(each.done() for each in counters), "the counter rises")

    with sedge.KeyValues(leader.address, timeout=PATIENCE_S) as store, ThreadPoolExecutor() as pool:
        store.put("counter", "n", "0", if_absent=True)
        with store.watch("counter", "n") as watch:
            counters = [pool.submit(count, store) for _ in range(3)]
            try:
                wait_for_progress()
                leader.kill()
                wait_for_progress()
            finally:
                stop.set()
            for each in counters:
                each.result()
            assert sorted(stored) == list(range(1, int(store.get("counter", "n").value) + 1))
            assert values([*watch.present, *take(watch, len(stored))]) == numbers(len(stored) + 1)
