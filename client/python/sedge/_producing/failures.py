"""Remembers the failed records that the application has not looked at, so that flush() and close() can raise."""

from .._runtime.io_thread import IoThread
from .._wire.messages import restate
from ..errors import SedgeError
from .batch import OutgoingBatch

_MAX_BATCHES = 10_000  # the records of further batches count as unseen, whatever the application does


class UnseenFailures:
    def __init__(self, io: IoThread) -> None:
        self._io = io
        self._batches: dict[OutgoingBatch, tuple[SedgeError, set[int]]] = {}  # with the indexes that were seen
        self._overflow: tuple[SedgeError, int] | None = None

    def add(self, batch: OutgoingBatch, error: SedgeError) -> None:
        with self._io.lock:
            if len(self._batches) < _MAX_BATCHES:
                self._batches[batch] = error, set()
            else:
                first, count = self._overflow or (error, 0)
                self._overflow = first, count + batch.count

    def mark_seen(self, batch: OutgoingBatch, index: int) -> None:
        with self._io.lock:
            if batch in self._batches:
                _, seen = self._batches[batch]
                seen.add(index)
                if len(seen) == batch.count:
                    del self._batches[batch]

    def forget(self) -> None:
        with self._io.lock:
            self._batches, self._overflow = {}, None

    def raise_and_forget(self) -> None:
        with self._io.lock:
            unseen = [(error, batch.count - len(seen)) for batch, (error, seen) in self._batches.items()]
            unseen += [self._overflow] if self._overflow else []
            self.forget()
        if unseen:
            first = unseen[0][0]
            summary = restate(first, f"{count_records(sum(count for _, count in unseen))} failed: {first}")
            summary.outcome_unknown = any(error.outcome_unknown for error, _ in unseen)
            raise summary


def count_records(count: int) -> str:
    return "1 record" if count == 1 else f"{count} records"
