"""The blocking consumer."""

from __future__ import annotations

import math
from collections.abc import Iterator

from ._arguments import check_int, check_seconds
from ._consuming.base import DEFAULT_MAX_RECORDS, ConsumerBase, Pair
from ._consuming.offsets import Metadata
from ._runtime.waiting import BlockingWaiter, run_blocking
from .records import ByPartition, Record, Start


class Consumer(ConsumerBase):
    """Reads records, alone or as a member of a group. Use it from one thread at a time; any thread may close() it.

        with sedge.Consumer("127.0.0.1:7701", topics=["readings"], group="alarms") as consumer:
            for record in consumer:
                print(record.key, record.value)

    A record counts as finished, and can be committed, once its loop asks for the next, or the application calls poll(),
    next() or commit(). If an exception or `break` ends a group's loop, the record in hand comes again: in the next loop
    over this consumer, or at another member. Call commit() after `break` if you have handled it. Without a group, and
    within a transaction, a new loop continues after that record, unless seek() goes back to it.
    """

    _waiter_type = BlockingWaiter

    def _on_created(self) -> None:
        try:
            run_blocking(self._start())
        except BaseException:
            self._io.close(math.inf)
            raise

    def __iter__(self) -> Iterator[Record]:
        return self.records()

    def __next__(self) -> Record:
        for record in self.poll(None, 1):
            return record
        raise StopIteration

    def records(self, timeout: float | None = None) -> Iterator[Record]:
        """Yields records until none has arrived for `timeout` seconds, or until the consumer is closed."""
        seconds, handout = check_seconds("timeout", timeout), self._handout
        self._io.check_open()
        self._begin_loop()
        while self._io.is_open or self._io.is_forked:
            cursor = run_blocking(self._next_cursor(seconds))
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

    def poll(self, timeout: float | None = None, max_records: int = DEFAULT_MAX_RECORDS) -> list[Record]:
        """Returns the records that have arrived, or waits for up to `timeout` seconds. Empty if there are none."""
        check_int("max_records", max_records, 1)
        return self._take(run_blocking(self._next_cursor(check_seconds("timeout", timeout))), max_records)

    def commit(self, offsets: ByPartition[int] | None = None, *, metadata: Metadata | None = None) -> None:
        """Commits all records returned so far, or the given offsets, each of which names the next record to read.

        `metadata` is a text that the group stores with each offset, or a dict from (topic, partition) to such texts.
        UnknownMemberError and NotAssignedError mean that another member has taken over, and gets these records again.
        """
        run_blocking(self._commit(offsets, metadata))

    def seek(self, topic: str, partition: int, to: Start) -> None:
        """Continues elsewhere in an assigned partition. A group's committed offset follows, also backwards."""
        run_blocking(self._seek(topic, partition, to))

    def pause(self, *partitions: Pair) -> None:
        """Stops returning the records of these partitions; by default of all that are assigned now."""
        run_blocking(self._set_paused(partitions, True))

    def resume(self, *partitions: Pair) -> None:
        run_blocking(self._set_paused(partitions, False))

    def close(self) -> None:
        """Commits the finished records if auto_commit is on, and leaves the group. Takes at most about 10 seconds.

        A member with `instance` does not leave, so that its partitions wait for its restart.
        """
        run_blocking(self._stop_io(math.inf))

    def __enter__(self) -> Consumer:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
