"""What protocol version 2 adds beside transactions: holes, nil headers, patterns, static members and metadata."""

import pytest
import sedge

from harness import wait_until
from support import PATIENCE_S, fill, numbers, read_to_end, take, values


def test_nil_and_many_headers(node, topic):
    headers = [(("nil", None), ("empty", b"")), tuple((f"h{n}", b"v") for n in range(100)), ()]
    with sedge.Producer(node.address, compression="lz4") as producer:
        for each in headers:
            producer.send(topic, b"x" * 500, headers=each).result()
    with sedge.Consumer(node.address, topic) as consumer:
        assert [each.headers for each in take(consumer, 3)] == headers


def test_a_compacted_topic_keeps_the_offsets_of_its_last_values(node, admin, name):
    admin.create_topic(name, config={"cleanup": "compact"})
    latest = {}
    with sedge.Producer(node.address) as producer:
        with pytest.raises(sedge.InvalidRecordError, match="needs a key"):
            producer.send(name, b"no key")
        for number in range(2000):
            key, value = b"%d" % (number if number % 3 == 0 else number % 7), b"%d" % number
            latest[key] = number, key, value if number % 11 else None
            producer.send(name, latest[key][2], key)
    assert admin.compact_topic(name, timeout=PATIENCE_S)[name, 0].up_to == 2000
    expected = sorted(latest.values())
    assert [each[2:5] for each in read_to_end(node.address, name)] == expected
    for first in (0, 400):  # a commit within a sparse batch
        with sedge.Consumer(node.address, name, group=name) as consumer:
            assert [each[2:5] for each in take(consumer, 400 - first // 2)] == expected[first : 400 + first // 2]
            consumer.commit()


def test_a_pattern_reads_present_and_later_topics(node, admin, name):
    for topic in (f"{name}.old", f"other-{name}.old"):
        fill(node.address, admin.create_topic(topic).name, [b"before"])
    with sedge.Consumer(node.address, f"{name}.*", group=name, start="end") as consumer:
        fill(node.address, admin.create_topic(f"{name}.new").name, [b"new"])
        fill(node.address, f"{name}.old", [b"after"])
        assert sorted(values(take(consumer, 2))) == [b"after", b"new"]
        assert [each.topic for each in consumer.assignment()] == [f"{name}.new", f"{name}.old"]
    with pytest.raises(ValueError, match="needs group="):
        sedge.Consumer(node.address, f"{name}.*")


def test_a_static_member_restarts_without_a_rebalance(node, admin, wide_topic):
    def start(instance, **options):
        return sedge.Consumer(
            node.address, wide_topic, group=wide_topic, instance=instance, session_ms=600_000, **options
        )

    events = []
    with start("a", on_assign=events.append, on_revoke=events.append) as stays:
        with start("b") as first:
            wait_until(lambda: stays.poll(0) or first.poll(0) or len(first.assignment()) == 2, "they share")
            share = first.assignment()
        events.clear()
        with start("b") as second:
            assert second.assignment() == share
            with start("b") as third:
                assert third.assignment() == share
                for attempt in (lambda: second.poll(PATIENCE_S), second.poll, second.commit):
                    with pytest.raises(sedge.FencedError):
                        attempt()
        assert stays.poll(0) == events == []
        assert sorted(each.instance for each in admin.describe_group(wide_topic).members) == ["a", "b"]


def test_metadata_comes_back_with_its_offset(node, admin, topic):
    fill(node.address, topic, numbers(3))
    with sedge.Consumer(node.address, topic, group=topic) as consumer:
        take(consumer, 1)
        consumer.commit(metadata="first")
        consumer.commit(metadata={(topic, 0): "kjøl"})
        with pytest.raises(ValueError, match="4096 bytes"):
            consumer.commit(metadata="ø" * 2049)
    assert admin.describe_group(topic).metadata == {(topic, 0): "kjøl"}
    with sedge.Consumer(node.address, topic, group=topic) as consumer:
        assert consumer.committed() == {(topic, 0): sedge.Committed(1, "kjøl")}


def test_a_commit_beyond_the_end_is_logged(admin, topic, caplog):
    admin.seek_group(topic, {(topic, 0): 1000})
    assert any(each.levelname == "WARNING" and "1000" in each.getMessage() for each in caplog.records)


@pytest.mark.parametrize(("policy", "offset"), [("start", 5), ("end", 10), ("stop", None)])
def test_retention_has_passed_the_committed_offset(node, admin, topic, policy, offset):
    fill(node.address, topic, numbers(10))
    admin.seek_group(topic, {(topic, 0): 2})
    admin.purge_topic(topic, before=5)
    gaps = []
    with sedge.Consumer(node.address, topic, group=topic, if_expired=policy, on_gap=gaps.append) as consumer:
        if policy == "stop":
            with pytest.raises(sedge.OffsetOutOfRangeError) as raised:
                consumer.poll(PATIENCE_S)
            assert (raised.value.next_offset, consumer.positions(), gaps) == (5, {(topic, 0): 2}, [])
            consumer.seek(topic, 0, "beginning")
            assert next(consumer).offset == 5
        else:
            wait_until(lambda: consumer.poll(0) is None or gaps, "the gap is reported")
            assert [each[2:4] for each in gaps] == [(2, offset)]
