"""Fetches one partition in order, and notices when its log no longer matches what was read.

A power cut can truncate a log with durability=os, and a replaced disk starts it anew. Other records then reuse offsets
that were read, in another leader epoch. So the reader compares the epoch of the record before its position whenever
the epoch changes, and after each failure.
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


class Source(Protocol):
    async def fetch(self, partition: TopicPartition, offset: int, is_caught_up: bool) -> Fetched: ...

    async def probe(self, partition: TopicPartition, offset: int) -> Fetched:
        """Fetches one batch without waiting for it."""

    async def resolve(self, partition: TopicPartition, start: Start) -> int: ...

    async def committed(self, partition: TopicPartition) -> Position:
        """The group's commit as the mesh has it now; offset 0 if it is unknown."""

    async def check_membership(self) -> None:
        """Raises RetriableError unless the group, if there is one, knows this member."""

    def on_trouble(self, partition: TopicPartition, error: SedgeError, seconds: float) -> None: ...


class _Diverged(Exception):
    def __init__(self, log_start: int) -> None:
        self.log_start = log_start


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
        self._is_verified = self._is_caught_up = False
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
                self._is_verified = False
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
            if not self._is_verified:
                await self._verify_position()
                self._is_verified = True
            await self._fetch()
        except _Diverged as diverged:
            if not self._is_in_group and not self._options.is_watch:
                error = OffsetOutOfRangeError(
                    f"{self._partition} cannot continue at offset {self._position.offset}: "
                    + (_REPLACED if self._position.epoch else "the log ends before it")
                )
                error.next_offset = diverged.log_start
                raise error from None
            await self._source.check_membership()  # the group may have gone back too, to before this member joined
            self._jump(await self._find_first_unseen(diverged.log_start), _REPLACED)

    async def _fetch(self) -> None:
        offset, epoch = self._position
        try:
            fetched = self._check_topic(await self._source.fetch(self._partition, offset, self._is_caught_up))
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
        if batches and epoch and batches[0].epoch != epoch:
            await self._verify_position()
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

    async def _verify_position(self) -> None:
        offset, epoch = self._position
        if epoch == 0 or offset == 0:
            return
        try:
            fetched = await self._probe(offset - 1)
        except (DamagedError, OffsetOutOfRangeError) as error:
            if isinstance(error, DamagedError):
                self._report_loss(is_ahead=False)
            return  # that record is gone; the next fetch tells whether the position is within the log
        if fetched.batches and fetched.batches[0].base_offset < offset and fetched.batches[0].epoch != epoch:
            raise _Diverged(fetched.start)

    async def _find_first_unseen(self, log_start: int) -> int:
        """As in section 10 of the protocol. An older copy of a disk may lack the latest epochs altogether."""
        offset = log_start
        for read in reversed(self._progress.read_epochs.ends):
            offset, has_epoch = await self._find_epoch_end(read, log_start)
            if has_epoch:
                return offset
        if self._is_in_group:
            committed = await self._source.committed(self._partition)
            if offset < committed.offset < self._position.offset:
                end, has_epoch = await self._find_epoch_end(committed, log_start)
                if has_epoch:
                    return end
        return offset

    async def _find_epoch_end(self, read: Position, log_start: int) -> tuple[int, bool]:
        """A binary search for the first record of a higher epoch. Also tells whether the log has the epoch itself."""
        high, epoch = read
        low, has_epoch, has_higher = log_start, False, False
        asked = low
        while epoch and low < high:
            try:
                fetched = await self._probe(asked)
            except (DamagedError, OffsetOutOfRangeError) as error:
                if error.next_offset is not None and asked < error.next_offset < high:
                    asked = error.next_offset  # the records behind the missing ones decide
                    continue
                high = asked
            else:
                high = min(high, fetched.end)
                if not fetched.batches:
                    if asked < fetched.end:
                        raise RetriableError(f"offset {asked} is not committed yet")
                elif fetched.batches[0].epoch > epoch:
                    high, has_higher = min(high, asked, fetched.batches[0].base_offset), True
                else:
                    low = max(asked + 1, fetched.batches[0].end_offset)
                    has_epoch |= fetched.batches[0].epoch == epoch
            asked = (low + high) // 2
        return (max(log_start, high) if has_epoch or has_higher else log_start), has_epoch

    async def _probe(self, offset: int) -> Fetched:
        return self._check_topic(await self._source.probe(self._partition, offset))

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
