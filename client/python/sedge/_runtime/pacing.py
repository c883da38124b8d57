"""Small waiting aids for coroutines on the I/O thread."""

import asyncio
import math
from collections.abc import Coroutine
from typing import Any

from ..errors import NotLeaderError, SedgeError, UnconfirmedError
from .logs import log

_FIRST_PAUSE_S = 0.02
_LONGEST_PAUSE_S = 1.0
_LONGEST_LEADER_PAUSE_S = 0.1  # an election takes tenths of a second

_tasks: set[asyncio.Task[None]] = set()  # an event loop holds only weak references to its tasks


def spawn(work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
    """Starts a background task, which the I/O thread cancels when it ends."""
    task = asyncio.get_running_loop().create_task(work)
    _tasks.add(task)
    task.add_done_callback(_on_task_done)
    return task


def _on_task_done(task: asyncio.Task[None]) -> None:
    _tasks.discard(task)
    if not task.cancelled() and task.exception() is not None:
        log.error("a background task failed", cause=task.exception())


def resolve(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)


async def wait_for_future(future: asyncio.Future[None], timeout: float) -> None:
    """Resolves the future after `timeout` seconds, which may be infinite, unless somebody else does first."""
    if timeout == math.inf:
        return await future
    timer = future.get_loop().call_later(timeout, resolve, future)
    try:
        await future
    finally:
        timer.cancel()


class Signal:
    """Wakes the coroutines that wait at this moment. They check their own condition again."""

    def __init__(self) -> None:
        self._waiting: dict[asyncio.Future[None], None] = {}

    def notify(self, _: object = None) -> None:
        """Ignores its argument, so that it can be a future's callback."""
        for future in self._waiting:
            resolve(future)

    async def wait(self, timeout: float = math.inf) -> None:
        future: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiting[future] = None
        try:
            await wait_for_future(future, timeout)
        finally:
            del self._waiting[future]


class Backoff:
    """Pauses between retries, which double up to a limit."""

    def __init__(self) -> None:
        self._pause = _FIRST_PAUSE_S

    def reset(self) -> None:
        self._pause = _FIRST_PAUSE_S

    async def pause(self, cause: SedgeError, at_most: float = math.inf) -> None:
        if isinstance(cause, NotLeaderError | UnconfirmedError):
            self._pause = min(self._pause, _LONGEST_LEADER_PAUSE_S)
        await asyncio.sleep(min(self._pause, at_most))
        self._pause = min(2 * self._pause, _LONGEST_PAUSE_S)
