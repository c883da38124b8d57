"""The consumer and the producer of a worker. Their coroutines wait in the worker's way: blocking, or in asyncio."""

import math
from collections.abc import Mapping
from typing import Any

from .._consuming.base import ConsumerBase
from .._net.target import Target
from .._producing.base import ProducerBase
from .._producing.futures import DeliveryFuture
from .._producing.record_parts import Headers
from .._runtime.waiting import Waiter
from ..errors import NotAssignedError, UnknownGroupError, UnknownMemberError, UnknownTopicError
from ..records import Record

_DELIVERY_TIMEOUT_MS = 365 * 86_400_000  # the producer's own retries store a record once, unlike a second send()


class JobSource(ConsumerBase):
    """Automatic commits stay on for the offsets that hold no record. They never cover the record in hand."""

    def __init__(self, target: Target, waiter_type: type[Waiter], options: Mapping[str, Any]) -> None:
        super().__init__(target, **options)
        self._waiter = waiter_type(self._io)

    async def join(self) -> None:
        await self._start()

    async def next(self, timeout: float) -> Record | None:
        records = self._take(await self._next_cursor(timeout), 1)
        return records[0] if records else None

    async def commit(self) -> bool:
        """False if the partition is no longer this member's."""
        try:
            await self._commit(None, None)
        except UnknownMemberError, NotAssignedError, UnknownGroupError, UnknownTopicError:
            return False
        return True

    def give_back_if_removed(self) -> bool:
        """If the group has removed this member, leaves the record in hand to its partition's next owner."""
        session = self._require_member().session
        if session.offered.member == session.applied.member:
            return False
        self._handout.take_back(self._fetcher.assigned.values())
        return True

    async def close(self) -> None:
        await self._stop_io(math.inf)


class DeadLetterSink(ProducerBase[DeliveryFuture]):
    _future_type = DeliveryFuture

    def __init__(self, target: Target, waiter_type: type[Waiter], topic: str, direct: bool, timeout: float) -> None:
        super().__init__(target, delivery_timeout_ms=_DELIVERY_TIMEOUT_MS, direct=direct, timeout=timeout)
        self._waiter = waiter_type(self._io)
        self.topic = topic
        self._pending: DeliveryFuture | None = None

    async def check_topic(self) -> None:
        """Raises unless the topic exists and the user may write to it."""
        try:
            await self._run(self._service.describe(self.topic))
        except UnknownTopicError:
            remedy = f"create it with `sedge topic create {self.topic}`"
            raise UnknownTopicError(f"the dead-letter topic {self.topic!r} does not exist; {remedy}") from None

    async def store(self, record: Record, headers: Headers) -> None:
        """Returns after the acknowledgement. After a RetriableError, call it again with the same record."""
        if self._pending is None or (self._pending.done() and self._pending.exception() is not None):
            timestamp_ms = max(record.timestamp_ms, 0)
            self._pending = await self._append_waiting(
                self.topic, record.value, record.key, headers, None, timestamp_ms
            )
        await self._flush(self._timeout)
        self._pending = None

    async def close(self) -> None:
        await self._stop_io(0)
