"""How a caller waits for the I/O thread. This is the only difference between the blocking and the asyncio API.

The caller's side of each operation is one coroutine that waits through a Waiter. With BlockingWaiter that coroutine
never suspends, so run_blocking() can run it without an event loop.
"""

import asyncio
import contextlib
import functools
import inspect
import math
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Coroutine
from time import monotonic
from typing import Any, TypeVar

from .io_thread import IoThread, is_io_thread
from .pacing import resolve, wait_for_future
from .promise import Promise

T = TypeVar("T")

_TIME_SLICE_S = 0.005
_CHECK_SIGNALS_S = 0.5  # a signal that arrives just before a wait begins does not interrupt it


class Waiter(ABC):
    @abstractmethod
    async def wait(self, promise: Promise[Any], timeout: float = math.inf) -> bool:
        """Returns whether the promise is done."""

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
        job = io.submit(work)
        try:
            await self.wait(job)
        except BaseException:
            io.post(job.cancel)
            raise
        return io.result_of(job)


class BlockingWaiter(Waiter):
    async def wait(self, promise: Promise[Any], timeout: float = math.inf) -> bool:
        return block_on(promise, timeout)

    async def share_loop(self) -> None:
        pass

    async def call_back(self, callback: Callable[[T], object], argument: T) -> None:
        callback(argument)


class AsyncioWaiter(Waiter):
    def __init__(self) -> None:
        self._share_at = 0.0

    async def wait(self, promise: Promise[Any], timeout: float = math.inf) -> bool:
        return await suspend_on(promise, timeout)

    async def share_loop(self) -> None:
        if monotonic() >= self._share_at:
            await asyncio.sleep(0)
            self._share_at = monotonic() + _TIME_SLICE_S

    async def call_back(self, callback: Callable[[T], object], argument: T) -> None:
        result = callback(argument)
        if inspect.isawaitable(result):
            await result


def block_on(promise: Promise[Any], timeout: float) -> bool:
    if promise.is_done:
        return True
    if is_io_thread():
        raise RuntimeError("a delivery callback must not wait for the mesh, because it runs on the I/O thread")
    deadline, gate = monotonic() + timeout, threading.Lock()
    gate.acquire()
    promise.when_done(gate.release)
    try:
        while not promise.is_done and (remaining := deadline - monotonic()) > 0:
            gate.acquire(timeout=min(remaining, _CHECK_SIGNALS_S))
    finally:
        promise.forget(gate.release)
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
