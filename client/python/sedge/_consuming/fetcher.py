"""Runs a reader for each assigned partition, and limits their fetches together."""

import asyncio
import functools
import math
from collections.abc import Callable
from datetime import datetime
from time import monotonic

from .._filters import RecordFilter
from .._net.router import Router
from .._runtime.logs import log
from .._runtime.pacing import Backoff, Signal, spawn
from .._wire.batches import split_batches
from .._wire.fields import Fields
from .._wire.messages import Response
from ..errors import DamagedError, OffsetOutOfRangeError, RetriableError, SedgeError, UnknownTopicError
from ..records import Isolation, Start, TopicPartition
from .inbox import Inbox
from .offsets import resolve_start
from .progress import Cursor, Position, Progress
from .reader import Fetched, PartitionReader, ReadOptions

# A partition with a backlog gets a full response at once, so only a few of those fetches may be open.
_BACKLOG_FETCHES = 8
_WAITING_FETCHES = 1_000
_MAX_WAIT_MS = 1_000
_WARN_AFTER_S = 5.0
_WARN_EVERY_S = 60.0


def encode_fetch(
    partition: TopicPartition, offset: int, max_bytes: int, wait_ms: int, isolation: Isolation, wanted: RecordFilter
) -> tuple[str, dict[str, object]]:
    """The name and the fields of the request."""
    fields: dict[str, object] = {
        **partition._asdict(),
        "offset": offset,
        "max_bytes": max_bytes,
        "max_wait_ms": wait_ms,
    }
    fields["isolation"] = isolation
    return ("fetch_filtered", {**fields, "filter": wanted}) if wanted else ("fetch", fields)


def decode_fetched(response: Response) -> Fetched:
    fields = response.fields
    batches = [batch for frame in response.bodies for batch in split_batches(frame)]
    start, end, high_watermark = (fields.get(name, int) for name in ("start", "end", "high_watermark"))
    stable_end = fields.get("stable_end", int, high_watermark)
    horizon = fields.get("tombstone_horizon", int, 0)
    is_checked = fields.optional("epochs", list) is not None
    epochs = [Position(offset, epoch) for epoch, offset in fields.rows("epochs", int, int)] if is_checked else None
    return Fetched(fields.get("topic_id", bytes), start, end, high_watermark, stable_end, horizon, batches, epochs)


class Fetcher:
    def __init__(self, router: Router, inbox: Inbox, options: ReadOptions) -> None:
        self.assigned: dict[TopicPartition, Progress] = {}
        """Replaced and never changed, so that any thread can read it."""
        self.topic_ids_at_join: dict[str, bytes] = {}
        self.on_start_found: Callable[[Progress], None] = lambda _: None
        self.member_name: Callable[[], str] = str
        self._router, self._inbox, self._options = router, inbox, options
        self._fetch_bytes = fetch_bytes = options.fetch_bytes
        self._readers: dict[Progress, asyncio.Task[None]] = {}
        self._backlog_fetches = asyncio.Semaphore(max(1, min(inbox.capacity_bytes // fetch_bytes, _BACKLOG_FETCHES)))
        self._waiting_fetches = asyncio.Semaphore(_WAITING_FETCHES)
        self._start_found = Signal()
        self._warned_at = -math.inf

    def assign(self, partitions: list[Progress]) -> None:
        previous, self.assigned = self.assigned, {each.partition: each for each in partitions}
        for partition, progress in previous.items():
            if self.assigned.get(partition) is not progress:
                self._stop(progress)
        for progress in partitions:
            if previous.get(progress.partition) is not progress:
                self.restart(progress)

    def restart(self, progress: Progress) -> None:
        """Drops what was fetched ahead, and continues after the last handed record unless the partition is paused."""
        self._stop(progress)
        if not progress.is_paused:
            self._readers[progress] = spawn(self._read(progress))

    async def wait_for_starts(self, timeout: float) -> None:
        deadline = monotonic() + timeout
        while monotonic() < deadline and any(
            progress.cursor is None and not reader.done() for progress, reader in self._readers.items()
        ):
            await self._start_found.wait(deadline - monotonic())

    def _stop(self, progress: Progress) -> None:
        progress.generation += 1
        if progress.cursor is not None:
            progress.cursor.release_records()
        if reader := self._readers.pop(progress, None):
            reader.cancel()

    async def _read(self, progress: Progress) -> None:
        emit = functools.partial(self._inbox.put, progress, progress.generation)
        if progress.cursor is None:
            try:
                start = Position(await self._find_start(progress.partition))
            except SedgeError as error:
                error.topic, error.partition = progress.partition
                emit(error)
                return
            finally:
                self._start_found.notify()
            progress.cursor = Cursor.at(start)
            progress.mark_committed(start, "")
            self.on_start_found(progress)
        await PartitionReader(self, progress, progress.cursor.handed_position(), self._options, emit).run()

    async def _find_start(self, partition: TopicPartition) -> int:
        backoff, began = Backoff(), monotonic()
        while True:
            try:
                async with self._waiting_fetches:
                    return await self._resolve_start(partition)
            except (RetriableError, UnknownTopicError) as error:
                if isinstance(error, UnknownTopicError) and self._options.group is None:
                    raise
                self.on_trouble(partition, error, monotonic() - began)
                await backoff.pause(error)

    async def _resolve_start(self, partition: TopicPartition) -> int:
        start = self._options.start
        offset = await self.resolve(partition, start)
        if self._options.group is None or start == "beginning" or isinstance(start, datetime):
            return offset
        try:
            topic_id = (await self._probe(partition, offset)).topic_id
        except DamagedError, OffsetOutOfRangeError:
            return offset  # the reader reports it
        if topic_id == self.topic_ids_at_join.get(partition.topic):
            return offset
        # All records of this topic are newer than the consumer, so "end" must not skip them.
        return await self.resolve(partition, "beginning")

    async def resolve(self, partition: TopicPartition, start: Start) -> int:
        return await resolve_start(self._router, partition, start, self._options.isolation)

    async def fetch(self, progress: Progress, offset: int, is_caught_up: bool) -> Fetched:
        if is_caught_up:
            async with self._waiting_fetches:
                await self._inbox.wait_for_space()
                fetched = await self._request_records(progress, offset, _MAX_WAIT_MS)
            if not (fetched.batches and self._inbox.is_full):
                return fetched
            # Many waiting fetches can return at once. Those that find no space are repeated as a backlog.
            del fetched
        async with self._backlog_fetches:
            await self._inbox.wait_for_space()
            pending = asyncio.ensure_future(self._request_records(progress, offset, 0))
            try:
                # A node that is silent must not keep the other nodes' partitions from their turn.
                await asyncio.wait([pending], timeout=_MAX_WAIT_MS / 1000)
            except asyncio.CancelledError:
                pending.cancel()
                raise
        return await pending

    async def probe(self, partition: TopicPartition, offset: int) -> Fetched:
        """Without the filter, because the reader needs the epoch and the offsets of the stored batch."""
        async with self._waiting_fetches:
            return await self._probe(partition, offset)

    async def check_membership(self) -> None:
        if self._options.group is None:
            return
        fields = await self._describe_group()
        if fields is None or self.member_name() not in (each.get("member", str) for each in fields.children("members")):
            raise RetriableError(f"group {self._options.group!r} does not know this member, which will join again")

    def on_trouble(self, partition: TopicPartition, error: SedgeError, seconds: float) -> None:
        if seconds >= _WARN_AFTER_S and monotonic() >= self._warned_at + _WARN_EVERY_S:
            self._warned_at = monotonic()
            log.warning("cannot read %s, still trying: %s", partition, error)

    async def _describe_group(self) -> Fields | None:
        try:
            return (await self._router.request("describe_group", {"group": self._options.group})).fields
        except RetriableError:
            raise
        except SedgeError:  # the group may have gone with the disk
            return None

    async def _request_records(self, progress: Progress, offset: int, wait_ms: int) -> Fetched:
        options, partition = self._options, progress.partition
        api, fields = encode_fetch(partition, offset, self._fetch_bytes, wait_ms, options.isolation, options.filter)
        epochs = [(each.epoch, each.offset) for each in progress.read_epochs.ends]
        fields["known"] = {"epochs": epochs, "topic_id": progress.topic_id or None}
        return decode_fetched(await self._router.request(api, fields, partition=partition, hold=wait_ms / 1000))

    async def _probe(self, partition: TopicPartition, offset: int) -> Fetched:
        api, fields = encode_fetch(partition, offset, 1, 0, "uncommitted", {})
        return decode_fetched(await self._router.request(api, fields, partition=partition))
