"""Results that cross threads.

concurrent.futures.Future takes a lock in Python code. KeyboardInterrupt can leave that lock held, which would block the
I/O thread for good. These classes need no lock.
"""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any


class Promise[T]:
    value: T
    """Exists once `is_done` is true."""

    def __init__(self) -> None:
        self.is_done = False
        self._callbacks: dict[Callable[[], object], bool] = {}

    def fulfil(self, value: T) -> None:
        self.value, self.is_done = value, True
        for callback in self._callbacks.copy():
            self._call_once(callback)

    def when_done(self, callback: Callable[[], object]) -> None:
        """The callback runs on the thread that fulfils the promise, or at once. It must not raise."""
        self._callbacks[callback] = True
        if self.is_done:
            self._call_once(callback)

    def forget(self, callback: Callable[[], object]) -> None:
        self._callbacks.pop(callback, False)

    def _call_once(self, callback: Callable[[], object]) -> None:
        if self._callbacks.pop(callback, False):  # atomic, so only one thread calls it
            callback()


class Job[T](Promise["asyncio.Task[T]"]):
    """A coroutine for the I/O thread, which calls these methods. The value is the finished task."""

    def __init__(self, work: Coroutine[Any, Any, T]) -> None:
        super().__init__()
        self._work = work

    def start(self) -> None:
        self._task = asyncio.get_running_loop().create_task(self._work)
        self._task.add_done_callback(self._on_done)

    def cancel(self) -> None:
        self._task.cancel()

    def _on_done(self, task: asyncio.Task[T]) -> None:
        if not task.cancelled():
            task.exception()  # otherwise asyncio logs it when the caller has stopped waiting
        self.fulfil(task)
