"""A watch on the application's side: connects a consumer with WatchedKeys."""

from typing import Any

from .._consuming.base import ConsumerBase
from .._consuming.inbox import Notice
from .._consuming.log_news import LogBounds, Loss
from .._consuming.progress import Cursor, Position
from .._net.target import Target
from .._wire.messages import restate
from ..errors import ClosedError, DeserializationError, SedgeError, UnknownPartitionError, UnknownTopicError
from ..records import Gap, Record, Start, TopicPartition
from .key_order import Past, partition_counts
from .listing import Snapshot, describe

_GROWTH_QUESTION_S = 2.0
_UNKNOWN_PAST = Past((1,), "")  # the timestamps decide


class WatchBase(ConsumerBase):
    _is_watch = True

    def __init__(self, target: Target, topic: str, snapshot: Snapshot, **options: Any) -> None:
        self.present = snapshot.listing
        """The values when the watch began."""
        assert snapshot.watched is not None
        self._topic, self._marks, self._watched = topic, snapshot.marks, snapshot.watched
        self._needs_past = self._has_fresh_past = False
        self._derived = Cursor.at(Position(0))  # changes that no fetch would bring again; they move no position
        self._deletion: UnknownTopicError | None = None
        super().__init__(target, topic, **options)

    def _on_created(self) -> None:
        self._partitions.update(self._marks)
        self._handout.sift = self._sift
        super()._on_created()

    def _sift(self, records: list[Record]) -> list[Record] | None:
        """None if a key has moved: only a description that is newer than a record can tell where it belongs."""
        self._needs_past = not self._has_fresh_past and any(map(self._watched.is_elsewhere, records))
        self._has_fresh_past = False
        return None if self._needs_past else [each for each in records if self._watched.on_record(each)]

    async def _handle_news(self) -> None:
        if self._needs_past:
            try:
                topic = await self._run(describe(self._router, self._topic, _GROWTH_QUESTION_S))
                self._watched.past = Past(partition_counts(topic), self._router.mesh_id)
            except ClosedError:
                raise
            except SedgeError:
                self._watched.past = _UNKNOWN_PAST
            self._needs_past, self._has_fresh_past = False, True
        await super()._handle_news()

    async def _wait_for_cursor(self, deadline: float) -> Cursor | None:
        """Once the topic is gone, silence would pass for values that do not change."""
        if self._deletion is None:
            try:
                return await super()._wait_for_cursor(deadline)
            except UnknownTopicError as error:
                self._deletion = error
                self._offer(self._watched.on_topic_deleted())
        self._derived.limit = len(self._derived.records)
        if self._derived.handed < self._derived.limit:
            return self._derived
        raise restate(self._deletion)

    async def _handle_notice(self, notice: Notice) -> None:
        if isinstance(notice, LogBounds):
            self._offer(self._watched.on_bounds(notice))
        elif isinstance(notice, Loss):
            self._watched.on_loss(notice)
        elif isinstance(notice, Gap) and notice.to_offset <= notice.from_offset:
            self._watched.on_replaced(notice.partition, notice.from_offset, notice.to_offset)
        elif isinstance(notice, UnknownPartitionError) and self._watched.has_read(notice.partition):
            raise UnknownTopicError(f"topic {self._topic!r} was deleted, and created again with fewer partitions")
        if due := self._watched.due_reviews():
            offsets = {
                progress: self._watched.begin_review(progress.partition.partition, position.offset)
                for progress, position in self._handed_positions().items()
                if progress.partition.partition in due
            }
            self._begin_change(self._service.rewind(offsets))
        await super()._handle_notice(notice)

    def _offer(self, changes: list[Record]) -> None:
        """Requires that the present cursor has no records left."""
        if changes:
            self._inbox.current = self._derived = Cursor(changes, 0, Position(0), Position(0))

    def _take(self, cursor: Cursor | None, max_records: int) -> list[Record]:
        if cursor is not self._derived:
            return super()._take(cursor, max_records)
        handed = cursor.handed
        try:
            return self._handout.take(cursor, min(max_records, len(cursor.records) - handed))
        except DeserializationError:
            raise
        except BaseException:  # such as KeyboardInterrupt
            cursor.handed = handed
            raise

    async def _seek(self, topic: str, partition: int, to: Start) -> None:
        await super()._seek(topic, partition, to)
        self._watched.on_moved(partition, self.positions()[TopicPartition(topic, partition)])
