"""Carries fetched batches from the I/O thread to the application, within a bounded size. Needs no lock."""

from collections import deque
from concurrent.futures import Future, InvalidStateError
from contextlib import suppress
from typing import NamedTuple

from .._runtime.io_thread import IoThread
from .._runtime.pacing import Signal
from .._wire.batches import Batch
from ..errors import SedgeError
from ..records import Gap
from .progress import Cursor, Position, Progress

_ITEM_BYTES = 512  # the Python objects around a batch

Content = Batch | Gap | SedgeError


class Item(NamedTuple):
    progress: Progress
    generation: int
    content: Content


class Inbox:
    def __init__(self, io: IoThread, capacity_bytes: int) -> None:
        self.current = Cursor.at(Position(0))
        """The cursor from which the application takes records."""
        self.has_news = False
        """The application has to look at the consumer's state before it takes another record."""
        self._io, self._capacity_bytes = io, capacity_bytes
        self._items: deque[Item] = deque()
        self._put_bytes = self._taken_bytes = 0  # each has one writing thread
        self._is_space_wanted = False
        self._space = Signal()
        self._arrival: Future[None] | None = None

    def interrupt(self) -> None:
        self.has_news = True
        self.current.limit = 0
        if not self._io.is_forked:
            self._notify()

    # The I/O thread:

    def put(self, item: Item) -> None:
        self._put_bytes += _size(item.content)
        self._items.append(item)
        self._notify()

    async def wait_for_space(self) -> None:
        while self._is_full():
            self._is_space_wanted = True
            if self._is_full():  # the application may have taken items before it saw the flag
                await self._space.wait()

    def _is_full(self) -> bool:
        return self._put_bytes - self._taken_bytes >= self._capacity_bytes

    def _notify(self) -> None:
        arrival = self._arrival
        if arrival is not None and not arrival.done():
            with suppress(InvalidStateError):
                arrival.set_result(None)

    # The application's thread:

    def peek(self) -> Item | None:
        """The oldest item that is not obsolete."""
        while self._items:
            item = self._items[0]
            if item.generation == item.progress.generation:
                return item
            self.pop()
        return None

    def pop(self) -> None:
        self._taken_bytes += _size(self._items.popleft().content)
        if self._is_space_wanted and 2 * (self._put_bytes - self._taken_bytes) <= self._capacity_bytes:
            self._is_space_wanted = False
            self._io.post(self._space.notify)

    def replace_first(self, error: SedgeError) -> None:
        """Reports the error instead of the oldest item. Its partition delivers nothing more until it is restarted."""
        progress, _, content = self._items[0]
        progress.generation += 1
        self._taken_bytes += _size(content) - _size(error)
        self._items[0] = Item(progress, progress.generation, error)

    def watch(self, for_items: bool) -> Future[None]:
        """A future that is done when there is news, or an item has arrived."""
        arrival: Future[None] = Future()
        self._arrival = arrival
        if self.has_news or (for_items and self._items):
            self._notify()
        return arrival


def _size(content: Content) -> int:
    return _ITEM_BYTES + (len(content.body) if isinstance(content, Batch) else 0)
