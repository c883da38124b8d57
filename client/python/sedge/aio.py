"""Producer, Consumer, Worker, KeyValues and Admin for asyncio. They take the same arguments as their blocking forms.

Every method can be cancelled. A cancelled send() has not accepted its record, and a cancelled read has consumed none.
A cancelled commit(), put(), delete() or admin request may still take effect. A cancelled seek() or close() completes in
the background.
A cancelled transaction is aborted, unless its commit has begun; that completes in the background.
"""

from __future__ import annotations

import math
from collections.abc import AsyncIterator, Sequence
from types import TracebackType

from ._admin.operations import AdminOperations
from ._arguments import check_int, check_seconds
from ._consuming.base import DEFAULT_MAX_RECORDS, ConsumerBase, Pair
from ._consuming.offsets import Metadata
from ._filters import KeyFilters
from ._last_values.base import KeyValuesBase
from ._last_values.watch import WatchBase
from ._producing.base import MUST_WAIT, ProducerBase
from ._producing.futures import AsyncDeliveryFuture
from ._producing.record_parts import Data, Headers
from ._transactions.base import TransactionBase
from ._working.base import Handler, WorkerBase
from .records import ByPartition, Delivery, KeyListing, Record, Start

__all__ = ["Admin", "AsyncDeliveryFuture", "Consumer", "KeyValues", "Producer", "Transaction", "Watch", "Worker"]

_SENDS_PER_TIME_CHECK = 256


class Producer(ProducerBase[AsyncDeliveryFuture]):
    """See sedge.Producer.

    async with sedge.aio.Producer("127.0.0.1:7701") as producer:
        delivery = await producer.send_and_wait("readings", b"71.5", key=b"boiler")
    """

    _future_type = AsyncDeliveryFuture
    _sends = 0

    async def send(
        self,
        topic: str,
        value: object = None,
        key: object = None,
        headers: Headers | None = None,
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> AsyncDeliveryFuture:
        """Returns when the record is in the buffer. Await the result for its Delivery."""
        self._sends += 1
        if self._sends >= _SENDS_PER_TIME_CHECK:
            self._sends = 0
            await self._waiter.share_loop()
        if self._value_serializer is not None and value is not None:
            value = self._value_serializer(value)
        if self._key_serializer is not None and key is not None:
            key = self._key_serializer(key)
        try:
            return self._accumulator.append(topic, value, key, headers, partition, timestamp_ms)
        except MUST_WAIT:
            pass
        return await self._append_waiting(topic, value, key, headers, partition, timestamp_ms)

    async def send_and_wait(
        self,
        topic: str,
        value: object = None,
        key: object = None,
        headers: Headers | None = None,
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> Delivery:
        """Returns when the record is acknowledged. If this is cancelled, the record may still be stored."""
        return await (await self.send(topic, value, key, headers, partition, timestamp_ms))

    def transaction(self, *consumers: Consumer) -> Transaction:
        """For an `async with` block. See sedge.Producer.transaction."""
        return Transaction(self, consumers)

    async def flush(self, timeout: float | None = None) -> None:
        """See sedge.Producer.flush."""
        await self._flush(timeout)

    async def close(self, timeout: float | None = None) -> None:
        """See sedge.Producer.close."""
        await self._close(timeout)

    async def __aenter__(self) -> Producer:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        await self._exit(error)


class Transaction(TransactionBase):
    """See sedge.Transaction.

    async with producer.transaction(consumer) as transaction:
        for record in await consumer.poll(timeout=1):
            await transaction.send("alarms", record.value, key=record.key)
    """

    def __init__(self, producer: Producer, consumers: Sequence[Consumer]) -> None:
        super().__init__(producer, consumers)
        self._producer = producer

    async def send(
        self,
        topic: str,
        value: object = None,
        key: object = None,
        headers: Headers | None = None,
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> AsyncDeliveryFuture:
        """See sedge.Transaction.send."""
        self._check_open()
        return await self._producer.send(topic, value, key, headers, partition, timestamp_ms)

    async def commit(self, *, metadata: Metadata | None = None) -> None:
        """See sedge.Transaction.commit."""
        await self._commit(metadata)

    async def abort(self) -> None:
        await self._abort()

    async def __aenter__(self) -> Transaction:
        await self._begin()
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        await self._exit(error)


class Consumer(ConsumerBase):
    """See sedge.Consumer. The callbacks may be coroutine functions.

    async with sedge.aio.Consumer("127.0.0.1:7701", topics=["readings"], group="alarms") as consumer:
        async for record in consumer:
            print(record.key, record.value)
    """

    async def start(self) -> None:
        """Connects and finds the starting offsets. `async with` and the first read call it."""
        await self._start()

    def __aiter__(self) -> Consumer:
        # Not a generator, which would end for good when asyncio.wait_for() cancels one of its steps.
        self._io.check_open()
        self._begin_loop()
        return self

    async def __anext__(self) -> Record:
        cursor = self._inbox.current
        if (index := cursor.handed) < cursor.limit:
            cursor.finished = index
        else:
            is_readable = self._io.is_open or self._io.is_forked
            if not is_readable or (following := await self._next_cursor(math.inf)) is None:
                raise StopAsyncIteration
            cursor, index = following, following.handed
        if self._handout.deserializes:
            return self._handout.deserialize_next(cursor)
        cursor.handed = index + 1
        return cursor.records[index]

    async def records(self, timeout: float | None = None) -> AsyncIterator[Record]:
        """Yields records until none has arrived for `timeout` seconds, or until the consumer is closed."""
        seconds, handout = check_seconds("timeout", timeout), self._handout
        self._io.check_open()
        self._begin_loop()
        while self._io.is_open or self._io.is_forked:
            cursor = await self._next_cursor(seconds)
            if cursor is None:
                return
            records = cursor.records
            while (index := cursor.handed) < cursor.limit:
                if handout.deserializes:
                    yield handout.deserialize_next(cursor)
                else:
                    cursor.handed = index + 1
                    yield records[index]
                cursor.finished = cursor.handed

    async def poll(self, timeout: float | None = None, max_records: int = DEFAULT_MAX_RECORDS) -> list[Record]:
        """See sedge.Consumer.poll."""
        check_int("max_records", max_records, 1)
        return self._take(await self._next_cursor(check_seconds("timeout", timeout)), max_records)

    async def commit(self, offsets: ByPartition[int] | None = None, *, metadata: Metadata | None = None) -> None:
        """See sedge.Consumer.commit."""
        await self._commit(offsets, metadata)

    async def seek(self, topic: str, partition: int, to: Start) -> None:
        """See sedge.Consumer.seek."""
        await self._seek(topic, partition, to)

    async def pause(self, *partitions: Pair) -> None:
        """See sedge.Consumer.pause."""
        await self._set_paused(partitions, True)

    async def resume(self, *partitions: Pair) -> None:
        await self._set_paused(partitions, False)

    async def close(self) -> None:
        """See sedge.Consumer.close."""
        await self._stop_io(math.inf)

    async def __aenter__(self) -> Consumer:
        try:
            await self._start()
        except BaseException:
            self._io.close(math.inf)
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class Worker(WorkerBase):
    """See sedge.Worker. The handler may be a coroutine function.

    await sedge.aio.Worker(topics=["jobs"], group="printers", dead_letter="jobs.failed").run(handle)
    """

    async def run(self, handler: Handler, *, idle_timeout: float | None = None) -> None:
        """See sedge.Worker.run. A record whose handler is cancelled stays uncommitted."""
        await self._run(handler, idle_timeout)


class Watch(WatchBase, Consumer):
    """See sedge.Watch."""

    async def __aenter__(self) -> Watch:
        await super().__aenter__()
        return self


class KeyValues(KeyValuesBase):
    """See sedge.KeyValues.

    async with sedge.aio.KeyValues("127.0.0.1:7701") as store:
        await store.put("settings", "boiler/setpoint", "70", if_absent=True)
    """

    async def get(self, topic: str, key: Data) -> Record | None:
        """See sedge.KeyValues.get."""
        return await self._get(topic, key)

    async def put(
        self, topic: str, key: Data, value: object, *, if_offset: int | None = None, if_absent: bool = False
    ) -> Delivery:
        """See sedge.KeyValues.put."""
        return await self._put(topic, key, value, if_offset, if_absent)

    async def delete(self, topic: str, key: Data, *, if_offset: int | None = None, if_absent: bool = False) -> Delivery:
        """See sedge.KeyValues.delete."""
        return await self._write(topic, key, None, if_offset, if_absent)

    async def list(self, topic: str, keys: KeyFilters | None = None) -> KeyListing:
        """See sedge.KeyValues.list."""
        return await self._list(topic, keys)

    async def watch(self, topic: str, keys: KeyFilters | None = None) -> Watch:
        """See sedge.KeyValues.watch. Use it as `async with await store.watch("settings") as watch`."""
        return await (await self._watch(Watch, topic, keys)).__aenter__()

    async def close(self) -> None:
        """See sedge.KeyValues.close."""
        await self._stop_io(math.inf)

    async def __aenter__(self) -> KeyValues:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class Admin(AdminOperations):
    """See sedge.Admin.

    async with sedge.aio.Admin("127.0.0.1:7701") as admin:
        await admin.create_topic("readings", partitions=4, exist_ok=True)
    """

    async def close(self) -> None:
        await self._stop_io(math.inf)

    async def __aenter__(self) -> Admin:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
