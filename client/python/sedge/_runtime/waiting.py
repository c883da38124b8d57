"""How a caller waits for the I/O thread. This is the only difference between the blocking and the asyncio API.

The caller's side of each operation is one coroutine that waits through a Waiter. With BlockingWaiter that coroutine
never suspends, so run_blocking() can run it without an event loop.
"""

import asyncio
import concurrent.futures
import contextlib
import inspect
import math
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from time import monotonic
from typing import Any, TypeVar

from .io_thread import IoThread, is_io_thread
from .pacing import resolve, wait_for_future

T = TypeVar("T")

_TIME_SLICE_S = 0.005


class Waiter(ABC):
    @abstractmethod
    async def wait(self, future: Future[Any], timeout: float = math.inf) -> bool:
        """Returns whether the future is done. Never cancels it."""

    @abstractmethod
    async def share_loop(self) -> None:
        """Lets the application's other tasks run, if this one has been running for a while."""

    @abstractmethod
    async def call_back(self, callback: Callable[[T], object], argument: T) -> None:
        """Calls a function of the application."""

    async def run(self, io: IoThread, work: Coroutine[Any, Any, T]) -> T:
        """Runs a coroutine on the I/O thread, and cancels it if the caller is interrupted or cancelled."""
        if io.would_deadlock():
            work.close()
            raise RuntimeError("cannot wait for the mesh in a delivery callback, or in a signal handler during send()")
        future = io.submit(work)
        try:
            await self.wait(future)
        except BaseException:
            future.cancel()
            raise
        if future.cancelled():
            raise io.closed_error()
        return future.result()


class BlockingWaiter(Waiter):
    async def wait(self, future: Future[Any], timeout: float = math.inf) -> bool:
        return block_on(future, timeout)

    async def share_loop(self) -> None:
        pass

    async def call_back(self, callback: Callable[[T], object], argument: T) -> None:
        callback(argument)


class AsyncioWaiter(Waiter):
    def __init__(self) -> None:
        self._share_at = 0.0

    async def wait(self, future: Future[Any], timeout: float = math.inf) -> bool:
        return await suspend_on(future, timeout)

    async def share_loop(self) -> None:
        if monotonic() >= self._share_at:
            await asyncio.sleep(0)
            self._share_at = monotonic() + _TIME_SLICE_S

    async def call_back(self, callback: Callable[[T], object], argument: T) -> None:
        result = callback(argument)
        if inspect.isawaitable(result):
            await result


def block_on(future: Future[Any], timeout: float) -> bool:
    if not future.done() and is_io_thread():
        raise RuntimeError("a delivery callback must not wait for the mesh, because it runs on the I/O thread")
    with contextlib.suppress(concurrent.futures.TimeoutError, concurrent.futures.CancelledError):
        future.exception(None if timeout > threading.TIMEOUT_MAX else timeout)
    return future.done()


async def suspend_on(future: Future[Any], timeout: float) -> bool:
    if not future.done():
        loop = asyncio.get_running_loop()
        woken: asyncio.Future[None] = loop.create_future()
        future.add_done_callback(lambda _: post_to(loop, resolve, woken))
        await wait_for_future(woken, timeout)
    return future.done()


def post_to(loop: asyncio.AbstractEventLoop, function: Callable[[T], object], argument: T) -> None:
    with contextlib.suppress(RuntimeError):  # the application has closed its loop
        loop.call_soon_threadsafe(function, argument)


def run_blocking(work: Coroutine[Any, Any, T]) -> T:
    try:
        work.send(None)
    except StopIteration as finished:
        result: T = finished.value
        return result
    raise AssertionError("a blocking call was suspended")
