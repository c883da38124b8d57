"""Transactions: what commits together, what an abort undoes, and what the errors tell the application."""

import asyncio
import contextlib

import pytest
import sedge
from sedge import aio

from harness import Mesh, wait_until
from support import PATIENCE_S, fill, numbers, read_to_end, take, values


@pytest.fixture
def target(admin, name):
    return admin.create_topic(f"{name}-target").name


def new_producer(address, name, **options):
    return sedge.Producer(address, transactional_id=name, timeout=PATIENCE_S, **options)


def new_member(address, topic, **options):
    return sedge.Consumer(address, topic, group=topic, auto_commit=False, timeout=PATIENCE_S, **options)


def committed(admin, group):
    return sum(admin.describe_group(group).offsets.values())


def copy(transaction, consumer, target, count):
    for record in take(consumer, count):
        transaction.send(target, record.value).result()


def test_readers_see_only_committed_records(node, admin, name, topic, wide_topic):
    with new_producer(node.address, name) as producer, sedge.Consumer(node.address, topic) as reader:
        with pytest.raises(ZeroDivisionError), producer.transaction() as transaction:
            transaction.send(topic, b"aborted").result()
            unsent = transaction.send(wide_topic, b"aborted")
            raise ZeroDivisionError
        assert unsent.done()
        with producer.transaction() as transaction:
            stored = transaction.send(topic, b"first").result()
            for partition in range(4):
                transaction.send(wide_topic, b"wide", partition=partition)
            (listed,) = wait_until(lambda: [e for e in admin.list_transactions() if e.state == "open"], "it is listed")
            assert listed.transactional_id == name
            assert admin.describe_topic(topic).partitions[0].stable_end <= stored.offset
            assert admin.list_offsets(topic, isolation="uncommitted")[topic, 0] > stored.offset
            assert reader.poll(0) == []
        with producer.transaction() as transaction:
            transaction.send(topic, b"withdrawn").result()
            transaction.abort()
        with producer.transaction():
            producer.send(topic, b"second")
        assert values(take(reader, 2)) == [b"first", b"second"]
    assert values(read_to_end(node.address, wide_topic)) == [b"wide"] * 4
    assert values(read_to_end(node.address, topic, "uncommitted")) == [b"aborted", b"first", b"withdrawn", b"second"]
    assert name in [each.transactional_id for each in admin.list_transactions(idle=True)]


def test_a_group_commits_past_markers_and_reports_no_gap(node, admin, name, topic):
    with new_producer(node.address, name) as producer:
        for value in (b"kept", b"aborted"):
            with producer.transaction() as transaction:
                transaction.send(topic, value).result()
                transaction.commit() if value == b"kept" else transaction.abort()
    gaps, seen = [], []
    with sedge.Consumer(node.address, topic, group=topic, commit_every_ms=1, on_gap=gaps.append) as consumer:
        wait_until(lambda: seen.extend(consumer.poll(0)) or committed(admin, topic) == 4, "the group has no lag")
    assert (values(seen), gaps) == ([b"kept"], [])


def test_offsets_commit_with_the_records_and_an_abort_takes_the_consumer_back(node, admin, name, topic, target):
    fill(node.address, topic, numbers(10))
    with new_producer(node.address, name) as producer, new_member(node.address, topic) as consumer:
        with producer.transaction(consumer) as transaction:
            copy(transaction, consumer, target, 3)
            with pytest.raises(RuntimeError, match="in a transaction"):
                consumer.commit()
            assert committed(admin, topic) == 0
            transaction.commit(metadata="three")
        assert admin.describe_group(topic).metadata == {(topic, 0): "three"}
        with pytest.raises(KeyboardInterrupt), producer.transaction(consumer) as transaction:
            copy(transaction, consumer, target, 4)
            raise KeyboardInterrupt
        assert consumer.positions() == {(topic, 0): 3} and consumer.committed() == {(topic, 0): (3, "three")}
        records = take(consumer, 7)  # reading may also precede the block
        with producer.transaction(consumer) as transaction:
            for record in records:
                transaction.send(target, record.value)
    assert committed(admin, topic) == 10 and values(read_to_end(node.address, target)) == numbers(10)


def test_a_new_producer_fences_the_old_one(node, name, topic):
    with new_producer(node.address, name) as old, new_producer(node.address, name) as new:
        with pytest.raises(sedge.FencedError) as raised, old.transaction() as zombie:
            zombie.send(topic, b"zombie").result()
            with new.transaction() as transaction:
                transaction.send(topic, b"new").result()
            zombie.send(topic, b"late").result()
        assert not raised.value.outcome_unknown
        with pytest.raises(sedge.FencedError), old.transaction():
            pass
    assert values(read_to_end(node.address, topic)) == [b"new"]


def test_a_producer_whose_id_was_forgotten_does_not_fence_the_next_holder(node, admin, name, topic):
    with new_producer(node.address, name) as old, new_producer(node.address, name) as new:
        with old.transaction() as transaction:
            transaction.send(topic, b"old")
        wait_until(lambda: values(read_to_end(node.address, topic)) == [b"old"], "the marker is stored")
        admin.delete_topic("__groups")
        with new.transaction() as transaction:
            transaction.send(topic, b"new")
        for _ in range(2):
            with pytest.raises(sedge.SedgeError) as raised, old.transaction() as zombie:
                zombie.send(topic, b"zombie")
        assert isinstance(raised.value, sedge.FencedError)
        with new.transaction() as transaction:
            transaction.send(topic, b"still")


@pytest.mark.parametrize("by_timeout", [True, False])
def test_the_producer_goes_on_after_the_mesh_has_aborted(node, admin, name, topic, by_timeout):
    with new_producer(node.address, name, transaction_timeout_ms=100 if by_timeout else 3_600_000) as producer:
        with pytest.raises(sedge.TransactionAbortedError), producer.transaction() as transaction:
            transaction.send(topic, b"slow").result()
            if not by_timeout:
                assert wait_until(lambda: admin.abort_transaction(name), "it is known").transactional_id == name
            wait_until(lambda: admin.list_offsets(topic)[topic, 0] > 0, "the transaction is aborted")

        def commits():
            with contextlib.suppress(sedge.TransactionAbortedError), producer.transaction() as transaction:
                transaction.send(topic, b"next")
                transaction.commit()
                return True

        wait_until(commits, "a transaction is within its timeout")
    assert values(read_to_end(node.address, topic)) == [b"next"]


@pytest.mark.parametrize(
    ("code", "raised"),
    [("not_authorized", sedge.NotAuthorizedError), ("out_of_order_sequence", sedge.TransactionAbortedError)],
)
def test_one_failed_batch_dooms_the_transaction(node, proxy, name, topic, target, code, raised):
    proxy.on_request = lambda api, fields: code if api == "produce" and fields["topic"] == target else None
    with new_producer(proxy.address, name) as producer:
        with pytest.raises(raised), producer.transaction() as transaction:
            transaction.send(topic, b"stored").result()
            assert transaction.send(target, b"fails").exception().code == code
            with pytest.raises(raised):
                transaction.send(topic, b"refused")
        with producer.transaction() as transaction:
            transaction.send(topic, b"next")
    assert values(read_to_end(node.address, topic)) == [b"next"]


def test_lost_responses_are_retried_without_a_second_effect(node, proxy, name, topic):
    lost = {"init_transactions", "produce", "end_transaction"}
    proxy.on_response = lambda api, frames: lost.remove(api) or "timed_out" if api in lost else frames
    with new_producer(proxy.address, name) as producer:
        for value in numbers(2):
            with producer.transaction() as transaction:
                transaction.send(topic, value)
    assert not lost and values(read_to_end(node.address, topic, "uncommitted")) == numbers(2)


def test_an_unknown_outcome_stops_both_clients_until_it_is_known(node, admin, proxy, name, topic):
    fill(node.address, topic, numbers(2))
    with new_producer(proxy.address, name) as producer, new_member(node.address, topic) as consumer:
        with pytest.raises(sedge.CommitUnknownError), producer.transaction(consumer) as transaction:
            take(consumer, 1)
            proxy.on_response = lambda api, frames: "unconfirmed" if api == "end_transaction" else frames
            producer._transactor._patience = 0.2
        producer._transactor._patience = PATIENCE_S
        for attempt in (consumer.poll, transaction.abort, producer.transaction().__enter__):
            with pytest.raises(sedge.CommitUnknownError):
                attempt()
        proxy.on_response = lambda api, frames: frames
        transaction.commit()
        assert committed(admin, topic) == 1 and next(consumer).offset == 1


def test_a_transaction_that_cannot_begin_takes_the_consumer_back(node, proxy, name, topic):
    fill(node.address, topic, numbers(2))
    proxy.on_request = lambda api, _: "unsupported_version" if api == "init_transactions" else None
    with new_producer(proxy.address, name) as producer, new_member(node.address, topic) as consumer:
        take(consumer, 2)
        with pytest.raises(sedge.UnsupportedVersionError), producer.transaction(consumer):
            pass
        assert next(consumer).offset == 0


def test_a_partition_moves_only_between_transactions(node, admin, name, wide_topic, target):
    for partition in range(4):
        fill(node.address, wide_topic, numbers(1, partition), partition=partition)
    with new_producer(node.address, name) as producer, new_member(node.address, wide_topic) as first:
        with contextlib.ExitStack() as stack:
            with producer.transaction(first) as transaction:
                copy(transaction, first, target, 4)
                second = stack.enter_context(new_member(node.address, wide_topic))
                wait_until(lambda: first._member.session.has_new_assignment, "the group wants partitions back")
                assert first.poll(0.05) == [] and len(first.assignment()) == 4

            def has_moved():
                with producer.transaction(first):
                    assert first.poll(0) == second.poll(0) == []
                return len(second.assignment()) == 2

            wait_until(has_moved, "the second member gets its share")
            assert set(second.positions().values()) == {1}
    assert sorted(values(read_to_end(node.address, target))) == numbers(4)


def test_records_of_a_partition_that_has_moved_cannot_be_committed(node, name, wide_topic, target):
    for partition in range(4):
        fill(node.address, wide_topic, numbers(1), partition=partition)
    with new_producer(node.address, name) as producer, new_member(node.address, wide_topic) as first:
        records = take(first, 4)
        with new_member(node.address, wide_topic):
            wait_until(lambda: first.poll(0) or len(first.assignment()) == 2, "two partitions move")
            with pytest.raises(sedge.TransactionAbortedError, match="another member"):
                with producer.transaction(first) as transaction:
                    for record in records:
                        transaction.send(target, record.value)
            assert list(first.positions().values()) == [0, 0]
    assert read_to_end(node.address, target) == []


def test_misuse_is_explained(node, name, topic):
    for options in ({"acks": 1}, {"idempotent": False}, {"transaction_timeout_ms": 1}):
        with pytest.raises(ValueError):
            new_producer(node.address, name, **options)
    with pytest.raises(ValueError, match="control characters"):
        new_producer(node.address, "a\nb")
    with sedge.Producer(node.address) as plain, pytest.raises(RuntimeError, match="transactional_id="):
        plain.transaction()
    with new_producer(node.address, name) as producer, sedge.Consumer(node.address, topic, group=topic) as automatic:
        with pytest.raises(RuntimeError, match="only within"):
            producer.send(topic, b"outside")
        with pytest.raises(ValueError, match="auto_commit=False"):
            producer.transaction(automatic)
        with producer.transaction() as ended:
            with pytest.raises(RuntimeError, match="one transaction at a time"), producer.transaction():
                pass
        with producer.transaction(), pytest.raises(RuntimeError, match="not open"):
            ended.send(topic, b"late")


def test_asyncio_commits_and_a_cancelled_transaction_aborts(node, name, topic, target):
    fill(node.address, topic, numbers(3))

    async def main():
        options = {"group": topic, "auto_commit": False, "timeout": PATIENCE_S}
        async with (
            aio.Producer(node.address, transactional_id=name, timeout=PATIENCE_S) as producer,
            aio.Consumer(node.address, topic, **options) as consumer,
        ):

            async def copy_all(then):
                async with producer.transaction(consumer) as transaction:
                    for _ in range(3):
                        await (await transaction.send(target, (await anext(consumer)).value))
                    await then()

            async def cancel():
                task.cancel()
                await asyncio.Event().wait()

            task = asyncio.create_task(copy_all(cancel))
            await asyncio.wait([task])
            assert task.cancelled()
            await copy_all(producer.flush)

    asyncio.run(main())
    assert values(read_to_end(node.address, target)) == numbers(3)
    assert len(read_to_end(node.address, target, "uncommitted")) == 6


def test_a_transaction_survives_its_coordinator_and_its_leader(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t")
    addresses = [node.address for node in mesh.nodes]
    with new_producer(addresses, "survivor") as producer:
        for topic in ("__groups", "t"):
            with producer.transaction() as transaction:
                transaction.send("t", b"before").result()
                for each in ("__groups", "t"):
                    mesh.wait_in_sync(each, 3)
                victim = mesh.leader(topic)
                victim.kill()
                transaction.send("t", b"after")
            victim.start()
    assert values(read_to_end(addresses, "t")) == [b"before", b"after"] * 2
