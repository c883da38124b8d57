"""Consumer groups: what is committed when, and how partitions move."""

import contextlib
import shutil
import signal

import pytest
import sedge

from harness import wait_until
from support import PATIENCE_S, fill, numbers, start_python, take, values


def committed(admin, group):
    return {partition: offset for (_, partition), offset in admin.describe_group(group).offsets.items()}


def settle(consumers, sizes, sink):
    def has_settled():
        for consumer in consumers:
            sink.extend(consumer.poll(0))
        return sorted(len(each.assignment()) for each in consumers) == sizes

    wait_until(has_settled, "the group shares its partitions")


def test_the_record_in_hand_is_not_committed(node, admin, topic):
    fill(node.address, topic, numbers(1000))
    with pytest.raises(ZeroDivisionError), sedge.Consumer(node.address, topic, group=topic) as consumer:
        for record in consumer:
            1 / (record.offset - 300)
    assert committed(admin, topic) == {0: 300}

    with sedge.Consumer(node.address, topic, group=topic, commit_every_ms=1) as consumer:
        assert take(consumer, 5)[0].offset == 300
        wait_until(lambda: committed(admin, topic) == {0: 304}, "the finished records are committed")
        assert len(consumer.poll(PATIENCE_S, max_records=600)) > 0
    assert committed(admin, topic) == {0: 305}

    with sedge.Consumer(node.address, topic, group=topic) as consumer:
        take(consumer, 5)
        consumer.commit()
    assert committed(admin, topic) == {0: 310}
    assert admin.describe_group(topic).members == ()


def take_and_commit(consumer):
    records = take(consumer, 1)
    consumer.commit()
    return records


@pytest.mark.parametrize("read", [lambda consumer: consumer.poll(PATIENCE_S, 1000), next, take_and_commit])
def test_an_interrupted_read_hands_out_nothing(node, admin, topic, read):
    fill(node.address, topic, numbers(700))
    interrupts, seen = {b"0", b"650"}, []

    def deserialize(value):
        if value in interrupts:
            interrupts.remove(value)
            raise KeyboardInterrupt
        return value

    with sedge.Consumer(node.address, topic, group=topic, value_deserializer=deserialize) as consumer:
        while len(seen) < 700:
            try:
                result = read(consumer)
                seen += result if isinstance(result, list) else [result]
            except KeyboardInterrupt:
                consumer.commit()
                assert committed(admin, topic) == {0: len(seen)}
    assert values(seen) == numbers(700) and not interrupts


@pytest.mark.parametrize("fatal", [0, 150, 299])
def test_the_next_loop_begins_with_the_record_at_which_one_has_raised(node, admin, topic, fatal):
    for first in (0, 150):
        fill(node.address, topic, numbers(150, first))
    failures, done = [fatal, fatal], []
    with sedge.Consumer(node.address, topic, group=topic, commit_every_ms=1) as consumer:
        while len(done) < 300:
            with contextlib.suppress(ZeroDivisionError):
                for record in consumer.records(timeout=PATIENCE_S):
                    if record.offset in failures:
                        1 / (failures.pop() - fatal)
                    done.append(record.offset)
                    if record.offset == 299:
                        break
    assert (done, failures, committed(admin, topic)) == (list(range(300)), [], {0: 299})


@pytest.mark.parametrize(
    ("between", "following"),
    [
        (lambda consumer, _: consumer.commit(), 2),
        (lambda consumer, topic: consumer.commit({(topic, 0): 2}), 2),
        (lambda consumer, topic: consumer.commit({(topic, 0): 1}), 1),
        (lambda consumer, _: next(consumer), 3),
    ],
)
def test_a_finished_record_does_not_come_again(node, topic, between, following):
    fill(node.address, topic, numbers(5))
    with sedge.Consumer(node.address, topic, group=topic) as consumer:
        take(consumer, 2)
        between(consumer, topic)
        assert take(consumer, 1)[0].offset == following


def test_a_loop_goes_on_behind_a_record_that_cannot_be_deserialized(node, topic):
    fill(node.address, topic, [b"no number", b"1"])
    with sedge.Consumer(node.address, topic, group=topic, value_deserializer=int) as consumer:
        with pytest.raises(sedge.DeserializationError):
            take(consumer, 1)
        assert values(take(consumer, 1)) == [1]


def test_a_failed_record_can_be_retried_with_seek(node, topic):
    fill(node.address, topic, numbers(3))
    with sedge.Consumer(node.address, topic, group=topic) as consumer:
        failed = take(consumer, 2)[-1]
        consumer.seek(failed.topic, failed.partition, failed.offset)
        assert values(take(consumer, 2)) == numbers(2, 1)


def test_manual_commits(node, admin, topic):
    fill(node.address, topic, numbers(10))
    with sedge.Consumer(node.address, topic, group=topic, auto_commit=False, commit_every_ms=1) as consumer:
        take(consumer, 8)
        assert committed(admin, topic) == {0: 0}
        consumer.commit({(topic, 0): 5})
        with pytest.raises(ValueError, match="not read that far"):
            consumer.commit({(topic, 0): 9})
        with pytest.raises(sedge.NotAssignedError):
            consumer.commit({(topic, 1): 0})
        assert committed(admin, topic) == {0: 5}
        consumer.seek(topic, 0, 2)
        consumer.commit()
        take(consumer, 8)
    assert committed(admin, topic) == {0: 2}


def test_a_start_at_the_end_is_committed_at_once(node, admin, topic):
    fill(node.address, topic, [b"before"])
    sedge.Consumer(node.address, topic, group=topic, start="end", auto_commit=False).close()
    fill(node.address, topic, [b"between"])
    with sedge.Consumer(node.address, topic, group=topic, start="end") as consumer:
        assert next(consumer).value == b"between"


def test_members_that_come_and_go_see_each_record_once(node, wide_topic):
    for partition in range(4):
        fill(node.address, wide_topic, numbers(2000, 2000 * partition), partition=partition)
    events, seen = [], []
    callbacks = {
        "on_assign": lambda added: events.append(("assign", len(added))),
        "on_revoke": lambda revoked: events.append(("revoke", len(revoked))),
    }
    with sedge.Consumer(node.address, wide_topic, group=wide_topic, **callbacks) as first:
        seen += take(first, 10)
        with sedge.Consumer(node.address, wide_topic, group=wide_topic) as second:
            settle([first, second], [2, 2], seen)
            second.commit()
        settle([first], [4], seen)
        seen += take(first, 8000 - len(seen))
        assert first.poll(0) == []
    assert sorted(values(seen), key=int) == numbers(8000)
    assert events == [("assign", 4), ("revoke", 2), ("assign", 2)]


def test_a_slow_handler_stays_while_a_stopped_member_is_removed(node, admin, wide_topic, topic):
    fill(node.address, wide_topic, numbers(3), partition=0)
    fill(node.address, topic, numbers(3))
    program = """
        import sys, sedge
        with sedge.Consumer(sys.argv[1], sys.argv[2], group=sys.argv[2], session_ms=3000) as consumer:
            print(next(consumer).offset)
            input()
            try:
                consumer.commit()
            except sedge.UnknownMemberError:
                print("removed")
            print(next(consumer).offset)
    """
    with start_python(program, node.address, topic) as stopped:
        try:
            assert stopped.stdout.readline() == "0\n"
            with sedge.Consumer(node.address, wide_topic, group=wide_topic, session_ms=2000) as slow:
                next(slow)
                members = admin.describe_group(wide_topic).members
                stopped.send_signal(signal.SIGSTOP)
                wait_until(lambda: not admin.describe_group(topic).members, "the longer session expires")
                assert admin.describe_group(wide_topic).members == members
                assert next(slow).offset == 1
            stopped.send_signal(signal.SIGCONT)
            wait_until(lambda: admin.describe_group(topic).members, "it joins again")
            assert stopped.communicate("\n", PATIENCE_S)[0].split() == ["removed", "0"]
        finally:
            stopped.kill()


def test_a_group_waits_for_its_topic_and_reads_each_new_one_from_its_beginning(node, admin, name):
    with sedge.Consumer(node.address, name, group=name, start="end") as consumer:
        for generation in (b"first", b"second"):
            admin.create_topic(name)
            fill(node.address, name, [generation] * 2)
            assert values(take(consumer, 2)) == [generation] * 2
            admin.delete_topic(name)


def test_a_member_continues_after_a_node_briefly_did_not_know_its_topic(node, proxy, topic):
    fill(node.address, topic, numbers(1))
    with sedge.Consumer(proxy.address, topic, group=topic) as consumer:
        next(consumer)
        errors = ["unknown_topic"]
        proxy.on_request = lambda api, _: errors.pop() if api == "fetch" and errors else None
        fill(node.address, topic, numbers(1))
        wait_until(lambda: not errors, "a fetch is rejected")
        fill(node.address, topic, numbers(1))
        assert [each.offset for each in take(consumer, 2)] == [1, 2]


@pytest.mark.parametrize("loses_whole_epoch", [False, True])
def test_a_log_that_lost_its_end_is_noticed(new_node, tmp_path, loses_whole_epoch):
    node = new_node(f"restored-{loses_whole_epoch}", options=["--segment-bytes", "16MB"]).start()
    with sedge.Admin(node.address) as admin:
        admin.create_topic("t", config={"durability": "os"})
    fill(node.address, "t", numbers(5))
    gaps = []
    with (
        sedge.Consumer(node.address, "t") as assigned,
        sedge.Consumer(node.address, "t", group="g", on_gap=gaps.append, commit_every_ms=10**9) as member,
    ):
        if loses_whole_epoch:
            node.stop()
        shutil.copytree(node.data, tmp_path / "older")
        if loses_whole_epoch:
            node.start()
        fill(node.address, "t", [b"lost"] * 3)
        for consumer in (assigned, member):
            assert [next(consumer) for _ in range(8)][-1].value == b"lost"
            consumer.pause()
        node.kill()
        shutil.rmtree(node.data)
        shutil.move(tmp_path / "older", node.data)
        fill(node.start().address, "t", [b"new"] * 6)
        assigned.resume()
        with pytest.raises(sedge.OffsetOutOfRangeError, match="truncated or replaced"):
            assigned.poll(PATIENCE_S)
        member.resume()
        seen = [next(member) for _ in range(6)]
        # If the new epoch is below the lost one, nothing shows where the logs part, and the member reads all again.
        resumed = seen[0].offset
        assert resumed == 5 or (resumed == 0 and loses_whole_epoch)
        seen += take(member, 5) if resumed == 0 else []
        assert [(each.offset, each.value) for each in seen[-6:]] == [(5 + i, b"new") for i in range(6)]
    assert [each[2:4] for each in gaps] == [(8, resumed)]
