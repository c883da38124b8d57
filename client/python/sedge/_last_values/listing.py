"""Reads the last value of each key of a topic, and notes where that reading has ended."""

import contextlib
from dataclasses import replace
from time import monotonic
from typing import NamedTuple

from .._admin.decoding import decode_topic
from .._consuming.fetcher import decode_fetched, encode_fetch
from .._consuming.offsets import resolve_start
from .._consuming.progress import Mark, Position
from .._filters import RecordFilter
from .._net.router import Router
from .._runtime.logs import log
from .._wire import limits
from .._wire.batches import Batch, decode_records
from ..descriptions import TopicInfo
from ..errors import DamagedError, OffsetOutOfRangeError, SedgeError, TransactionPendingError, UnknownTopicError
from ..records import Gap, KeyListing, Record, TopicPartition
from .key_order import Past, is_later, is_stray, last_of, partition_counts, sighting_of
from .watched_keys import WatchedKeys

# Compaction may have replaced a record by one behind the end at which a listing aimed, so it aims at newer ends.
_MOST_ENDS = 4
_WAIT_MS = 500
_UNEXPLAINED_KEY_S = 2.0


class Snapshot(NamedTuple):
    listing: KeyListing
    marks: dict[TopicPartition, Mark]
    watched: WatchedKeys | None


async def read_snapshot(router: Router, topic: str, wanted: RecordFilter, for_watch: bool) -> Snapshot:
    """Sees every write that was acknowledged before the call. The router's timeout bounds each pause, not the whole."""
    info, watched = await describe(router, topic), None
    if for_watch:
        watched = WatchedKeys(topic, Past(partition_counts(info), router.mesh_id))
    return await _Reader(router, info, wanted, watched).read()


async def describe(router: Router, topic: str, timeout: float | None = None) -> TopicInfo:
    fields = {"topic": topic, "operation": "read"}
    response = await router.call("describe_topic", fields, timeout=timeout, expects_topic=True)
    return decode_topic(response.fields.child("topic"))


class _Reader:
    def __init__(self, router: Router, topic: TopicInfo, wanted: RecordFilter, watched: WatchedKeys | None) -> None:
        self._router, self._topic, self._wanted, self._watched = router, topic, wanted, watched
        self._last: dict[bytes, Record] = {}  # with the tombstones, which hide the values in former partitions
        self._rivals: dict[bytes, list[Record]] = {}  # the last records of a key's other partitions
        self._counts = partition_counts(topic)
        self._gaps: list[Gap] = []
        self._unexplained_key: bytes | None = None

    async def read(self) -> Snapshot:
        marks = {}
        for each in self._topic.partitions:
            partition = TopicPartition(self._topic.name, each.partition)
            marks[partition] = Mark(await self._read_partition(partition, each.start), self._topic.id)
        if await self._has_stray_keys() and len(self._counts) > 1:
            topic = replace(self._topic, config={**self._topic.config, "grown_from": "unknown"})
            return await _Reader(self._router, topic, self._wanted, self._watched).read()
        if self._watched is not None:
            self._watched.on_listed(self._last.values())
            for partition, mark in marks.items():
                self._watched.on_moved(partition.partition, mark.position.offset)
        records = tuple(record for _, record in sorted(self._last.items()) if record.value is not None)
        return Snapshot(KeyListing(records, not self._gaps, tuple(self._gaps)), marks, self._watched)

    async def _has_stray_keys(self) -> bool:
        """The get also makes the mesh keep the tombstones that hide records in unexpected partitions."""
        config, fields = self._topic.config, {"topic": self._topic.name, "key": self._unexplained_key}
        if (
            fields["key"] is not None
            and "compact" in config.get("cleanup", "")
            and config.get("grown_from") != "unknown"
        ):
            with contextlib.suppress(SedgeError):
                response = await self._router.call("get_key", fields, timeout=_UNEXPLAINED_KEY_S)
                return response.fields.get("has_stray_keys", bool, False)
        return False

    async def _read_partition(self, partition: TopicPartition, start: int) -> Position:
        end = await resolve_start(self._router, partition, "end", "uncommitted")
        position = Position(start)
        for _ in range(_MOST_ENDS):
            position, end = await self._read_up_to(partition, position, end)
        return position

    async def _read_up_to(self, partition: TopicPartition, position: Position, end: int) -> tuple[Position, int]:
        """Also returns the newest end that the leader has reported."""
        newest_end, moved_at = end, monotonic()
        while (offset := position.offset) < end:
            try:
                batches, newest_end = await self._fetch(partition, offset)
            except (DamagedError, OffsetOutOfRangeError) as error:
                position = self._pass_missing(partition, offset, error)
            else:
                for batch in batches:
                    position = self._take(partition, batch, position)
            if position.offset > offset:
                moved_at = monotonic()
            elif monotonic() >= moved_at + self._router.timeout:
                raise TransactionPendingError(f"an open transaction holds back the newest records of {partition}")
        return position, newest_end

    async def _fetch(self, partition: TopicPartition, offset: int) -> tuple[list[Batch], int]:
        api, fields = encode_fetch(partition, offset, limits.DEFAULT_BATCH_BYTES, _WAIT_MS, "committed", self._wanted)
        wait = _WAIT_MS / 1000
        response = await self._router.call(
            api, fields, partition=partition, timeout=self._router.timeout + wait, hold=wait
        )
        fetched = decode_fetched(response)
        if fetched.topic_id != self._topic.id:
            raise UnknownTopicError(f"topic {partition.topic!r} was deleted and created again during the listing")
        if self._watched is not None:
            self._watched.on_horizon(partition.partition, offset, fetched.tombstone_horizon)
        return fetched.batches, fetched.stable_end

    def _pass_missing(
        self, partition: TopicPartition, offset: int, error: DamagedError | OffsetOutOfRangeError
    ) -> Position:
        if error.next_offset is None or error.next_offset <= offset:
            error.topic, error.partition = partition
            raise error
        if isinstance(error, DamagedError):
            log.warning("a listing of %s lacks offsets %d to %d: %s", partition, offset, error.next_offset - 1, error)
            self._gaps.append(Gap(*partition, offset, error.next_offset, str(error)))
        return Position(error.next_offset)

    def _take(self, partition: TopicPartition, batch: Batch, position: Position) -> Position:
        """Returns the position behind the batch."""
        if batch.end_offset <= position.offset:
            return position
        for records in decode_records(batch, *partition, position.offset):
            if self._watched is not None:
                self._watched.on_listed(records)
            for record in records:
                if record.key is not None:
                    self._last[record.key] = self._choose(record, self._last.get(record.key))
        return Position(batch.end_offset, batch.epoch)

    def _choose(self, record: Record, last: Record | None) -> Record:
        if last is None or (last.partition == record.partition and record.key not in self._rivals):
            return record
        past = Past(self._counts, self._router.mesh_id)
        if self._unexplained_key is None and last.partition != record.partition and _is_unexplained(record, last, past):
            self._unexplained_key = record.key
        records = {each.partition: each for each in (*self._rivals.pop(record.key, ()), last, record)}
        chosen: Record = records.pop(
            last_of(record.key, [sighting_of(each) for each in records.values()], past).partition
        )
        # A writer with its own partitioner may have put the key into every partition.
        if len(self._counts) > 1 and (
            rivals := [each for each in records.values() if not is_stray(each, self._counts)]
        ):
            self._rivals[record.key] = rivals
        return chosen


def _is_unexplained(one: Record, other: Record, past: Past) -> bool:
    pair = one.key, sighting_of(one), sighting_of(other)
    by_time = is_later(*pair, Past(past.counts[-1:], past.mesh_id))
    return is_stray(one, past.counts) or is_stray(other, past.counts) or is_later(*pair, past) != by_time
