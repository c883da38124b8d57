"""Hands fetched records to the application, and records which of them it has finished. Never waits."""

from collections.abc import Callable, Iterable, Iterator
from typing import Any

from .._wire.batches import Batch, decode_records
from ..errors import CorruptBatchError, DeserializationError
from ..records import Gap, Record
from .inbox import Inbox, Notice
from .progress import Cursor, Position, Progress

Deserializer = Callable[[bytes], Any]


def deserialization_error(record: Record, cause: Exception) -> DeserializationError:
    place = f"offset {record.offset} in partition {record.partition} of topic {record.topic!r}"
    error = DeserializationError(f"cannot deserialize the record at {place}: {cause}")
    error.topic, error.partition, error.record = record.topic, record.partition, record
    return error


class Handout:
    def __init__(self, inbox: Inbox, key: Deserializer | None, value: Deserializer | None) -> None:
        self.deserializes = key is not None or value is not None
        self.sift: Callable[[list[Record]], list[Record] | None] | None = None
        """Chooses the records to hand out. If it returns None, it is asked again after the news."""
        self.is_in_loop = False
        """The last record went to a `for` loop, which has not finished it unless it has asked for the next."""
        self._inbox, self._key, self._value = inbox, key, value
        self._unfinished: list[Cursor] = []
        self._decoding: tuple[Batch, Iterator[list[Record]]] | None = None

    def finish_handed(self) -> None:
        for cursor in self._unfinished:
            cursor.finish()
        self._inbox.current.finish()
        self._unfinished.clear()

    def next_cursor(self) -> Cursor | None:
        """A cursor with records to hand out. None if the inbox is empty, or has news, a gap or an error first."""
        inbox = self._inbox
        if inbox.current.handed >= len(inbox.current.records) and not self._open_next_piece():
            return None
        # In this order, a concurrent Inbox.interrupt() either resets the limit or is seen here.
        inbox.current.limit = len(inbox.current.records)
        if inbox.has_news:
            inbox.current.limit = 0
            return None
        return inbox.current

    def take_notice(self) -> Notice | None:
        """The next item of the inbox, unless it is a batch."""
        item = self._inbox.peek()
        if item is None or isinstance(notice := item.content, Batch):
            return None
        if isinstance(notice, Gap):
            self._unfinished.append(item.progress.skip_to(Position(notice.to_offset)))
        self._inbox.pop()
        return notice

    def take(self, cursor: Cursor, max_records: int) -> list[Record]:
        """Continues with further batches that have arrived. A deserializer's error waits for its own call."""
        taken: list[Record] = []
        source: Cursor | None = cursor
        while source is not None:
            records = source.records[source.handed : source.handed + max_records - len(taken)]
            if self.deserializes:
                for _ in records:
                    try:
                        taken.append(self.deserialize_next(source, skips_failure=not taken))
                    except DeserializationError:
                        if taken:
                            return taken
                        raise
            else:
                taken += records
                source.handed += len(records)
            source = self.next_cursor() if len(taken) < max_records else None
        return taken

    def take_back(self, assigned: Iterable[Progress]) -> list[Progress]:
        """Undoes the handing out of unfinished records. Returns the partitions that have to be fetched again."""
        rewound = []
        for progress in assigned:
            cursor = progress.cursor
            if cursor is not None and cursor.handed_position() != cursor.finished_position():
                progress.move_to(cursor.finished_position())
                rewound.append(progress)
        return rewound

    def deserialize_next(self, cursor: Cursor, skips_failure: bool = True) -> Record:
        """Hands out one record. KeyboardInterrupt in a deserializer leaves it for the next read."""
        record = cursor.records[cursor.handed]
        topic, partition, offset, key, value, headers, timestamp_ms, origin = record
        try:
            if self._key is not None and key is not None:
                key = self._key(key)
            if self._value is not None and value is not None:
                value = self._value(value)
        except Exception as cause:
            error = deserialization_error(record, cause)
            if skips_failure:
                cursor.handed += 1
                self.is_in_loop = False  # the next loop goes on behind this record
            raise error from cause
        record = Record(topic, partition, offset, key, value, headers, timestamp_ms, origin)
        cursor.handed += 1
        return record

    def _open_next_piece(self) -> bool:
        inbox = self._inbox
        while (item := inbox.peek()) and isinstance(batch := item.content, Batch):
            previous = item.progress.cursor
            assert previous is not None
            start = previous.handed_position()
            if start.offset >= batch.end_offset:
                self._decoding = None
                inbox.pop()
                continue
            # If KeyboardInterrupt ends the decoder, the next call starts a new one at the same position.
            decoding, self._decoding = self._decoding, None
            if decoding is None or decoding[0] is not batch:
                decoding = batch, decode_records(batch, *item.progress.partition, start.offset)
            try:
                records = next(decoding[1], None)
            except CorruptBatchError as error:
                error.topic, error.partition = item.progress.partition
                error.next_offset = batch.end_offset
                inbox.replace_first(error)
                return False
            if records is None:  # the rest of the batch is a marker, or was aborted, compacted or filtered out
                skipped = item.progress.skip_to(Position(batch.end_offset, batch.epoch))
                if skipped.finished_position() != skipped.handed_position():
                    self._unfinished.append(skipped)
                continue
            end = Position(records[-1].offset + 1, batch.epoch)
            if self.sift is not None and not (records := self.sift(records)):
                if records is None:
                    inbox.has_news = True
                    return False
                self._unfinished.append(item.progress.skip_to(end))
                continue
            cursor = Cursor(records, batch.epoch, start, previous.finished_position())
            inbox.current.release_records()
            self._unfinished.append(inbox.current)
            item.progress.cursor = inbox.current = cursor
            self._decoding = decoding
            return True
        return False
