"""How a caller waits for the I/O thread. This is the only difference between the blocking and the asyncio API.

The caller's side of each operation is one coroutine that waits through a Waiter. With BlockingWaiter that coroutine
never suspends, so run_blocking() can run it without an event loop.
"""

import asyncio
import contextlib
import functools
import inspect
import math
from abc import ABC, abstractmethod
from collections.abc import Callable, Coroutine
from time import monotonic
from typing import Any

from .io_thread import IoThread
from .logs import waits_for_callers_handler
from .pacing import resolve, wait_for_future
from .promise import Promise
from .threads import is_io_thread, new_gate

_TIME_SLICE_S = 0.005
_CHECK_SIGNALS_S = 0.5  # a signal that arrives just before a wait begins does not interrupt it


class Waiter(ABC):
    def __init__(self, io: IoThread | None) -> None:
        """`io` is the thread that fulfils the promises."""
        self._io = io

    @abstractmethod
    async def wait(self, promise: Promise[Any], timeout: float = math.inf) -> bool:
        """Returns whether the promise is done."""

    @abstractmethod
    async def share_loop(self) -> None:
        """Lets the application's other tasks run, if this one has been running for a while."""

    @abstractmethod
    async def call_back[T](self, callback: Callable[[T], object], argument: T) -> None:
        """Calls a function of the application."""

    async def run[T](self, io: IoThread, work: Coroutine[Any, Any, T]) -> T:
        """Runs a coroutine on the I/O thread, and cancels it if the caller is interrupted or cancelled."""
        if io.would_deadlock():
            work.close()
            raise RuntimeError("cannot wait for the mesh in a delivery callback, or in a signal handler during send()")
        job = io.submit(work)
        try:
            await self.wait(job)
        except BaseException:
            io.post(job.cancel)
            raise
        return io.result_of(job)


class BlockingWaiter(Waiter):
    async def wait(self, promise: Promise[Any], timeout: float = math.inf) -> bool:
        return block_on(promise, timeout, self._io)

    async def share_loop(self) -> None:
        pass

    async def call_back[T](self, callback: Callable[[T], object], argument: T) -> None:
        callback(argument)


class AsyncioWaiter(Waiter):
    _share_at = 0.0

    async def wait(self, promise: Promise[Any], timeout: float = math.inf) -> bool:
        return await suspend_on(promise, timeout)

    async def share_loop(self) -> None:
        if monotonic() >= self._share_at:
            await asyncio.sleep(0)
            self._share_at = monotonic() + _TIME_SLICE_S

    async def call_back[T](self, callback: Callable[[T], object], argument: T) -> None:
        result = callback(argument)
        if inspect.isawaitable(result):
            await result


def block_on(promise: Promise[Any], timeout: float, io: IoThread | None = None) -> bool:
    """Raises RuntimeError if `io` has to fulfil the promise, but itself waits for the caller."""
    if promise.is_done:
        return True
    if is_io_thread():
        raise RuntimeError("a delivery callback must not wait for the mesh, because it runs on the I/O thread")
    if io is not None and io.is_locked_by_caller():
        raise RuntimeError("cannot wait for the mesh in a signal handler during send()")
    deadline, gate = monotonic() + timeout, new_gate()
    promise.when_done(gate.open)
    try:
        while not promise.is_done and (remaining := deadline - monotonic()) > 0:
            gate.wait(min(remaining, _CHECK_SIGNALS_S))
            if not promise.is_done and io is not None and waits_for_callers_handler(io.id):
                raise RuntimeError(
                    "a log handler cannot wait for a producer whose delivery callback logs; "
                    "give the handler a producer of its own"
                )
    finally:
        promise.forget(gate.open)
    return promise.is_done


async def suspend_on(promise: Promise[Any], timeout: float) -> bool:
    if promise.is_done:
        return True
    loop = asyncio.get_running_loop()
    woken: asyncio.Future[None] = loop.create_future()
    wake = functools.partial(post_to, loop, resolve, woken)
    promise.when_done(wake)
    try:
        await wait_for_future(woken, timeout)
    finally:
        promise.forget(wake)
    return promise.is_done


def post_to[T](loop: asyncio.AbstractEventLoop, function: Callable[[T], object], argument: T) -> None:
    with contextlib.suppress(RuntimeError):  # the application has closed its loop
        loop.call_soon_threadsafe(function, argument)


def run_blocking[T](work: Coroutine[Any, Any, T]) -> T:
    try:
        work.send(None)
    except StopIteration as finished:
        result: T = finished.value
        return result
    raise AssertionError("a blocking call was suspended")
