"""Fetches one partition in order.

A power cut can truncate a log with durability=os, and a replaced disk starts it anew. Other records then reuse offsets
that were read, in another leader epoch. So each fetch names the epochs that were read, and the leader checks them.
"""

import asyncio
from collections.abc import Callable
from time import monotonic
from typing import Literal, NamedTuple, Protocol

from .._filters import RecordFilter
from .._net.router import NEW_PARTITION_GRACE_S, NEW_TOPIC_GRACE_S
from .._runtime.logs import log
from .._runtime.pacing import Backoff
from .._wire.batches import Batch
from ..errors import (
    CorruptBatchError,
    DamagedError,
    NotAuthorizedError,
    OffsetOutOfRangeError,
    RetriableError,
    SedgeError,
    UnknownApiError,
    UnknownPartitionError,
    UnknownTopicError,
)
from ..records import Gap, Isolation, Start, TopicPartition
from .inbox import Content
from .log_news import LogBounds, Loss
from .progress import Position, Progress

_CORRUPT_ATTEMPTS = 4  # the batch may have been damaged in transit
_RETRY_REPORTED_S = 10.0
_REPLACED = "the log was truncated or replaced, and no longer has the records that were read"


IfExpired = Literal["start", "end", "stop"]


class ReadOptions(NamedTuple):
    start: Start
    isolation: Isolation
    if_expired: IfExpired
    fetch_bytes: int
    group: str | None
    filter: RecordFilter
    is_watch: bool
    """It gets LogNews, and goes on in a log that was replaced."""


class Fetched(NamedTuple):
    topic_id: bytes
    start: int
    end: int
    high_watermark: int
    stable_end: int
    tombstone_horizon: int
    batches: list[Batch]
    epochs: list[Position] | None
    """None unless the leader has checked what the fetch named. If not empty, it says more than that did."""


class Source(Protocol):
    async def fetch(self, progress: Progress, offset: int, is_caught_up: bool) -> Fetched: ...

    async def probe(self, partition: TopicPartition, offset: int) -> Fetched:
        """Fetches one batch without waiting for it."""

    async def resolve(self, partition: TopicPartition, start: Start) -> int: ...

    async def check_membership(self) -> None:
        """Raises RetriableError unless the group, if there is one, knows this member."""

    def on_trouble(self, partition: TopicPartition, error: SedgeError, seconds: float) -> None: ...


class _Diverged(Exception):
    def __init__(self, next_offset: int) -> None:
        self.next_offset = next_offset


class PartitionReader:
    def __init__(
        self,
        source: Source,
        progress: Progress,
        start: Position,
        options: ReadOptions,
        emit: Callable[[Content], None],
    ) -> None:
        self._source, self._progress, self._options, self._emit = source, progress, options, emit
        self._is_in_group = options.group is not None
        self._partition = progress.partition
        self._position = start
        progress.read_epochs.move_to(start)
        self._has_looked_back = self._is_caught_up = False
        self._bounds: LogBounds | None = None

    async def run(self) -> None:
        """Returns after an error that only a seek or a new assignment can resolve."""
        backoff, failures, failing_since = Backoff(), 0, 0.0
        while True:
            try:
                await self._step()
                failures = 0
                backoff.reset()
            except SedgeError as error:
                failures, failing_since = failures + 1, failing_since if failures else monotonic()
                self._has_looked_back = False
                self._progress.is_topic_deleted |= isinstance(error, UnknownTopicError)
                if self._is_temporary(error, failures, monotonic() - failing_since):
                    self._source.on_trouble(self._partition, error, monotonic() - failing_since)
                    await backoff.pause(error)
                    continue
                error.topic, error.partition = self._partition
                self._emit(error)
                # A replica or an operator can repair records, and an admin can grant a permission or upgrade a node.
                if not isinstance(error, DamagedError | CorruptBatchError | NotAuthorizedError | UnknownApiError):
                    return
                await asyncio.sleep(_RETRY_REPORTED_S)

    def _is_temporary(self, error: SedgeError, failures: int, seconds: float) -> bool:
        if isinstance(error, UnknownTopicError):
            # If the topic is really gone, a group's coordinator revokes the partition.
            return self._is_in_group or (not self._progress.topic_id and seconds < NEW_TOPIC_GRACE_S)
        if isinstance(error, UnknownPartitionError):
            return self._is_in_group or (not self._progress.topic_id and seconds < NEW_PARTITION_GRACE_S)
        if isinstance(error, CorruptBatchError):
            return failures < _CORRUPT_ATTEMPTS
        return isinstance(error, RetriableError)

    async def _step(self) -> None:
        try:
            if self._options.is_watch and not self._has_looked_back:
                await self._look_back()  # the node may be back with that record damaged
                self._has_looked_back = True
            await self._fetch()
        except _Diverged as diverged:
            if not self._is_in_group and not self._options.is_watch:
                error = OffsetOutOfRangeError(
                    f"{self._partition} cannot continue at offset {self._position.offset}: "
                    + (_REPLACED if self._position.epoch else "the log ends before it")
                )
                error.next_offset = diverged.next_offset
                raise error from None
            await self._source.check_membership()  # the group may have gone back too, to before this member joined
            self._jump(diverged.next_offset, _REPLACED)

    async def _fetch(self) -> None:
        offset, epoch = self._position
        try:
            fetched = self._check_topic(await self._source.fetch(self._progress, offset, self._is_caught_up))
        except (DamagedError, OffsetOutOfRangeError) as error:
            if error.next_offset is not None and error.next_offset > offset:
                if isinstance(error, DamagedError):
                    self._report_loss(is_ahead=True)
                    self._jump(error.next_offset, str(error))
                else:
                    await self._pass_expired(error.next_offset)
                return
            if isinstance(error, DamagedError):
                raise
            raise _Diverged(error.next_offset or 0) from None
        batches = [batch for batch in fetched.batches if batch.end_offset > offset]
        if fetched.epochs and fetched.epochs[-1].offset == offset:
            self._position, self._progress.read_epochs.ends = fetched.epochs[-1], fetched.epochs
        # A leader of release 0.4 checks nothing.
        if fetched.epochs is None and batches and batches[0].epoch != epoch and await self._look_back():
            raise _Diverged(fetched.start)
        for batch in batches:
            if batch.base_offset > self._position.offset:
                self._report_loss(is_ahead=True)
                self._jump(batch.base_offset, "the node has no records there")
            if batch.end_offset > self._position.offset:
                self._emit(batch)
                self._position = Position(batch.end_offset, batch.epoch)
                self._progress.read_epochs.move_to(self._position)
        end = fetched.stable_end if self._options.isolation == "committed" else fetched.high_watermark
        self._is_caught_up = not batches or self._position.offset >= end
        if self._options.is_watch:
            self._report_bounds(fetched)

    def _report_bounds(self, fetched: Fetched) -> None:
        offsets = self._position.offset, fetched.start, fetched.stable_end, fetched.end, fetched.tombstone_horizon
        if (bounds := LogBounds(self._partition.partition, *offsets)) != self._bounds:
            self._bounds = bounds
            self._emit(bounds)

    def _report_loss(self, is_ahead: bool) -> None:
        if self._options.is_watch:
            self._emit(Loss(self._partition.partition, is_ahead))

    async def _pass_expired(self, log_start: int) -> None:
        if self._options.if_expired == "stop":
            error = OffsetOutOfRangeError(
                f"{self._partition} cannot continue at offset {self._position.offset}: retention removed the records "
                f"before offset {log_start}; seek() goes on"
            )
            error.next_offset = log_start
            raise error
        goes_to_end = self._options.if_expired == "end"
        offset = await self._source.resolve(self._partition, "end") if goes_to_end else log_start
        self._jump(offset, "retention removed the records")

    async def _look_back(self) -> bool:
        """True if another record lies before the position than was read there."""
        offset, epoch = self._position
        if epoch == 0 or offset == 0:
            return False
        try:
            fetched = self._check_topic(await self._source.probe(self._partition, offset - 1))
        except (DamagedError, OffsetOutOfRangeError) as error:
            if isinstance(error, DamagedError):
                self._report_loss(is_ahead=False)
            return False  # that record is gone; the next fetch tells whether the position is within the log
        return any(first.base_offset < offset and first.epoch != epoch for first in fetched.batches[:1])

    def _check_topic(self, fetched: Fetched) -> Fetched:
        if self._progress.topic_id not in (b"", fetched.topic_id):
            raise UnknownTopicError(f"topic {self._partition.topic!r} was deleted and created again")
        self._progress.topic_id, self._progress.is_topic_deleted = fetched.topic_id, False
        return fetched

    def _jump(self, offset: int, reason: str) -> None:
        log.warning(
            "%s continues at offset %d instead of %d: %s", self._partition, offset, self._position.offset, reason
        )
        self._emit(Gap(*self._partition, self._position.offset, offset, reason))
        self._position = Position(offset)
        self._progress.read_epochs.move_to(self._position)
