"""Carries fetched batches from the I/O thread to the application, within a bounded size. Needs no lock."""

from collections import deque
from typing import NamedTuple

from .._runtime.io_thread import IoThread
from .._runtime.pacing import Signal
from .._runtime.promise import Promise
from .._wire.batches import Batch
from ..errors import SedgeError
from ..records import Gap
from .log_news import LogNews
from .progress import Cursor, Position, Progress

_ITEM_BYTES = 512  # the Python objects around a batch

Notice = Gap | SedgeError | LogNews
Content = Batch | Notice


class Item(NamedTuple):
    progress: Progress
    generation: int
    content: Content
    bytes_before: int
    """The size of all items that were ever put before this one."""


class Inbox:
    def __init__(self, io: IoThread, capacity_bytes: int) -> None:
        self.current = Cursor.at(Position(0))
        """The cursor from which the application takes records."""
        self.has_news = False
        """The application has to look at the consumer's state before it takes another record."""
        self._io, self.capacity_bytes = io, capacity_bytes
        self._items: deque[Item] = deque()
        self._put_bytes = 0
        self._is_space_wanted = False
        self._space = Signal()
        self._arrival: Promise[None] = Promise()

    def interrupt(self) -> None:
        self.has_news = True
        self.current.limit = 0
        self._arrival.fulfil(None)

    def _queued_bytes(self) -> int:
        try:
            return self._put_bytes - self._items[0].bytes_before
        except IndexError:
            return 0

    # The I/O thread:

    @property
    def is_full(self) -> bool:
        return self._queued_bytes() >= self.capacity_bytes

    def put(self, progress: Progress, generation: int, content: Content) -> None:
        self._items.append(Item(progress, generation, content, self._put_bytes))
        self._put_bytes += _ITEM_BYTES + (len(content.body) if isinstance(content, Batch) else 0)
        self._arrival.fulfil(None)

    async def wait_for_space(self) -> None:
        while self.is_full:
            self._is_space_wanted = True
            if self.is_full:  # items may have been taken before the flag was set
                await self._space.wait()

    def _on_space(self) -> None:
        self._is_space_wanted = False
        self._space.notify()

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
        self._items.popleft()
        self._offer_space()

    def replace_first(self, error: SedgeError) -> None:
        """Reports the error instead of the oldest item. Its partition delivers nothing more until it is restarted."""
        item = self._items[0]
        item.progress.generation += 1
        self._items[0] = item._replace(generation=item.progress.generation, content=error)

    def watch(self, for_items: bool) -> Promise[None]:
        """Done when there is news, or an item has arrived."""
        self._offer_space()  # in case KeyboardInterrupt cut pop() short
        self._arrival = Promise()
        if self.has_news or (for_items and self._items):
            self._arrival.fulfil(None)
        return self._arrival

    def _offer_space(self) -> None:
        if self._is_space_wanted and 2 * self._queued_bytes() <= self.capacity_bytes:
            self._io.post(self._on_space)
