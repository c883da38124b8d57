"""The asyncio API, above all under cancellation."""

import asyncio
import contextlib
import inspect
import itertools
import random

import pytest
import sedge
from sedge import aio, serializers

from support import PATIENCE_S, fill, numbers, read_all, values


def run(work):
    return asyncio.run(asyncio.wait_for(work(), PATIENCE_S))


async def cancel_after(work, iterations):
    """Cancels it after so many iterations of the event loop. Returns its result, or None if it had none by then."""
    task, loop = asyncio.ensure_future(work), asyncio.get_running_loop()
    for _ in range(iterations):
        turn = loop.create_future()
        loop.call_soon(turn.set_result, None)
        await turn
    task.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        return await task


@pytest.mark.parametrize("kind", ["Producer", "Consumer", "KeyValues", "Watch", "Admin"])
def test_each_blocking_method_has_an_asyncio_twin(kind):
    def methods(cls):
        found = inspect.getmembers(cls, inspect.isfunction)
        return {name: list(inspect.signature(each).parameters) for name, each in found if not name.startswith("_")}

    twins = methods(getattr(aio, kind))
    assert methods(getattr(sedge, kind)) == {name: twins[name] for name in twins.keys() - {"start", "send_and_wait"}}


def test_produce_consume_and_administer(node, name):
    async def main():
        assigned, called_back = [], asyncio.Event()

        async def on_assign(partitions):
            assigned.extend(partitions)

        async with aio.Admin(node.address) as admin:
            await admin.create_topic(name)
            async with aio.Producer(node.address, value_serializer=serializers.to_msgpack) as producer:
                futures = [await producer.send(name, {"n": number}) for number in range(1000)]
                futures[0].add_done_callback(lambda _: called_back.set())
                assert [each.offset for each in await asyncio.gather(*futures)] == list(range(1000))
                assert (await producer.send_and_wait(name, {"n": 1000})).offset == 1000
                await called_back.wait()
            options = {"group": name, "value_deserializer": serializers.from_msgpack, "on_assign": on_assign}
            async with aio.Consumer(node.address, topics=[name], **options) as consumer:
                async for record in consumer:
                    assert record.value == {"n": record.offset}
                    if record.offset == 999:
                        break
                assert (await anext(consumer)).offset == 1000
                await consumer.commit()
            assert assigned == [(name, 0)]
            assert (await admin.describe_group(name)).offsets == {(name, 0): 1001}

    run(main)


def test_a_cancelled_send_has_not_accepted_its_record(node, topic):
    async def main():
        generator, accepted = random.Random(1), []
        async with aio.Producer(node.address, buffer_bytes=200) as producer:
            for attempt in itertools.count():
                if future := await cancel_after(producer.send(topic, b"%d" % attempt), generator.randrange(30)):
                    accepted.append(b"%d" % attempt)
                    await cancel_after(future, 1)
                if len(accepted) == 100:
                    assert attempt > 100
                    return accepted

    assert run(main) == values(read_all(node.address, topic))


def test_a_cancelled_read_loses_no_record(node, admin, topic):
    with sedge.Producer(node.address, batch_bytes=500) as producer:
        for value in numbers(2000):
            producer.send(topic, value)

    async def main():
        generator, seen, cancelled = random.Random(2), [], 0
        consumer = aio.Consumer(node.address, topic, group=topic, fetch_bytes=1, buffer_bytes=1)
        while len(seen) < 2000:
            records = await cancel_after(consumer.poll(max_records=7), generator.randrange(10))
            cancelled += records is None
            seen += records or []
        await consumer.close()
        assert cancelled > 0
        return seen

    assert values(run(main)) == numbers(2000)


def test_cancelling_a_worker_leaves_its_record_to_the_group(node, admin, topic):
    fill(node.address, topic, numbers(10))

    async def main():
        is_stuck = asyncio.Event()

        async def work():
            async with aio.Consumer(node.address, topic, group=topic) as consumer:
                async for record in consumer:
                    if record.offset == 4:
                        is_stuck.set()
                        await asyncio.Event().wait()

        worker = asyncio.create_task(work())
        await is_stuck.wait()
        assert await cancel_after(worker, 0) is None

    run(main)
    group = admin.describe_group(topic)
    assert (group.members, group.offsets) == ((), {(topic, 0): 4})


def test_an_iterator_survives_a_timeout_and_ends_with_close(node, topic):
    async def main():
        async with aio.Consumer(node.address, topic) as consumer:
            iterator = aiter(consumer)
            assert await cancel_after(anext(iterator), 10) is None
            fill(node.address, topic, numbers(2))
            assert (await anext(iterator)).offset == 0
        assert await anext(iterator, "ended") == "ended"

    run(main)


def test_a_cancelled_on_assign_is_called_again(node, topic):
    fill(node.address, topic, numbers(1))

    async def main():
        calls, is_called = [], asyncio.Event()

        async def on_assign(partitions):
            calls.append(partitions)
            if not is_called.is_set():
                is_called.set()
                await asyncio.Event().wait()

        async with aio.Consumer(node.address, topic, group=topic, on_assign=on_assign) as consumer:
            reading = asyncio.create_task(consumer.poll())
            await is_called.wait()
            assert await cancel_after(reading, 0) is None
            assert len(await consumer.poll()) == 1
        assert calls == [[(topic, 0)]] * 2

    run(main)


def test_two_tasks_cannot_read_at_once(node, topic):
    async def main():
        async with aio.Consumer(node.address, topic) as consumer:
            with pytest.raises(RuntimeError, match="one thread or task"):
                await asyncio.gather(consumer.poll(), consumer.poll())

    run(main)


@pytest.mark.parametrize("loop_over", [lambda consumer: consumer, aio.Consumer.records], ids=["itself", "records"])
def test_the_next_loop_begins_with_the_record_at_which_one_has_raised(node, topic, loop_over):
    fill(node.address, topic, numbers(3))

    async def work():
        seen = []
        async with aio.Consumer(node.address, topic, group=topic) as consumer:
            for fatal in (1, 2):
                with contextlib.suppress(ZeroDivisionError):
                    async for record in loop_over(consumer):
                        seen.append(record.offset)
                        1 / (record.offset - fatal)
        return seen

    assert run(work) == [0, 1, 1, 2]
