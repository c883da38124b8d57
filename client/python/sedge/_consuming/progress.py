"""How far the application has come in a partition.

A record is *handed* when the application gets it. It is *finished* when the application asks for more records or calls
commit(). Only finished records are committed automatically.
"""

from typing import NamedTuple

from ..records import Record, TopicPartition


class Position(NamedTuple):
    offset: int
    """Of the next record."""
    epoch: int = 0
    """The leader epoch of the record before it; 0 if unknown."""


class Cursor:
    """Consecutive records of one batch. The application's thread advances it, and the I/O thread only reads it."""

    __slots__ = ("_before", "_epoch", "_first_offset", "_start", "finished", "handed", "limit", "records")

    def __init__(self, records: list[Record], epoch: int, start: Position, finished_before: Position) -> None:
        self.records = records
        self.handed = self.finished = 0
        """Counts of `records`."""
        self.limit = len(records)
        """Handing out stops here. Any thread may set it to 0, to make the application check for news."""
        self._first_offset = records[0].offset if records else 0
        self._epoch, self._start, self._before = epoch, start, finished_before

    @staticmethod
    def at(position: Position) -> "Cursor":
        return Cursor([], 0, position, position)

    def handed_position(self) -> Position:
        return Position(self._first_offset + self.handed, self._epoch) if self.handed else self._start

    def finished_position(self) -> Position:
        finished = self.finished
        return Position(self._first_offset + finished, self._epoch) if finished else self._before

    def finish(self) -> None:
        self._before, self.finished = self._start, self.handed

    def release_records(self) -> None:
        """Keeps only the positions."""
        self.limit, self.records = 0, []


class Progress:
    """One assigned partition."""

    def __init__(self, partition: TopicPartition, position: Position | None = None) -> None:
        self.partition = partition
        self.cursor = None if position is None else Cursor.at(position)
        """None until the starting offset is known."""
        self.generation = 0
        """Rises whenever fetching stops, which makes the records fetched until then obsolete."""
        self.is_paused = False
        self.topic_id = b""
        self.is_topic_deleted = False
