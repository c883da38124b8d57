"""The thread on which a client talks to the mesh.

Each client has a private event loop on a daemon thread. Heartbeats and retries therefore continue while the
application's thread, or its own event loop, is busy.
"""

from __future__ import annotations

import asyncio
import math
import os
from collections.abc import Callable, Coroutine
from time import monotonic
from typing import Any, Protocol

from ..errors import ClosedError
from .event_loop import new_event_loop
from .lock import SignalSafeLock
from .logs import echo_thread_ids, log_relay
from .pacing import Signal, spawn
from .promise import Job, Promise
from .threads import (
    io_thread_ids,
    is_io_thread,
    note_application_thread,
    note_thread_ending,
    start_native_thread,
    thread_id,
)

_running: set[IoThread] = set()


class Service(Protocol):
    """What a client runs on its I/O thread."""

    async def finish(self) -> None:
        """Completes outstanding work before the thread ends. Cancelled when the time for closing is over."""

    def disable(self) -> None:
        """Makes the client's fast paths notice that it is closed. After a fork this must not wait for a lock."""


class NoBackgroundWork:
    """The service of a client that only sends requests and waits for them."""

    async def finish(self) -> None:
        pass

    def disable(self) -> None:
        pass


class IoThread:
    def __init__(self, name: str) -> None:
        self._name = name
        self._make_lock()
        self.id = 0
        self.flush: Callable[[float], Coroutine[Any, Any, None]] | None = None
        """A producer's, for the end of the process."""
        self._is_stopped = False
        self._is_closing = False
        self._close_by = math.inf
        self._changed = Signal()
        self.is_forked = False
        self.ended: Promise[None] = Promise()

    def _make_lock(self) -> None:
        self.lock = SignalSafeLock()
        """Guards what the application shares with this thread. Reentrant for signal handlers and finalizers."""
        self.is_locked_by_caller: Callable[[], bool] = self.lock._is_owned  # type: ignore[attr-defined]

    def start(self, service: Service, cleanups: list[Callable[[], None]]) -> None:
        """The cleanups run last on the thread, and free the sockets."""
        self._service, self._cleanups = service, cleanups
        self._loop = new_event_loop()
        self._is_echo = log_relay.is_caller()
        note_application_thread()
        start_native_thread(f"sedge-{self._name}", self._run)
        _running.add(self)

    @property
    def is_open(self) -> bool:
        return not self._is_closing

    def would_deadlock(self) -> bool:
        """Whether the caller is a callback on an I/O thread, or a signal handler that interrupted the lock's holder."""
        return self.is_locked_by_caller() or is_io_thread()

    def check_open(self) -> None:
        if self._is_closing:
            raise self.closed_error()

    def closed_error(self) -> ClosedError:
        if self.is_forked:
            return ClosedError(f"this {self._name} was created before fork(); create a new one in the child process")
        return ClosedError(f"the {self._name} is closed")

    def submit[T](self, work: Coroutine[Any, Any, T]) -> Job[T]:
        """Runs a coroutine on the thread. The job is cancelled if the thread ends first."""
        with self.lock:
            if self._is_closing:
                work.close()
                raise self.closed_error()
            job = Job(work)
            self._loop.call_soon_threadsafe(job.start)
            return job

    def result_of[T](self, job: Job[T]) -> T:
        """Requires a job that is done."""
        if job.value.cancelled():
            raise self.closed_error()
        return job.value.result()

    def post(self, function: Callable[..., object], *arguments: object) -> None:
        """Calls a function on the thread, unless the thread has ended."""
        with self.lock:
            if not self._is_stopped:
                self._loop.call_soon_threadsafe(function, *arguments)

    def close(self, grace: float) -> None:
        """Gives the service `grace` seconds to finish, and returns at once. A later call can shorten that time."""
        if self.is_forked:
            return
        with self.lock:
            self._is_closing = True
            self._close_by = min(self._close_by, monotonic() + grace)
        self._service.disable()
        self.post(self._changed.notify)

    def _run(self) -> None:
        self.id = thread_id()
        io_thread_ids.add(self.id)
        if self._is_echo:
            echo_thread_ids.add(self.id)
        try:
            self._loop.run_until_complete(self._serve())
        finally:
            self._loop.close()
            _running.discard(self)
            io_thread_ids.discard(self.id)
            echo_thread_ids.discard(self.id)
            note_thread_ending()
            self.ended.fulfil(None)

    async def _serve(self) -> None:
        while not self._is_closing:
            await self._changed.wait()
        finishing = spawn(self._service.finish())
        finishing.add_done_callback(self._changed.notify)
        await asyncio.sleep(0)  # a task that is cancelled before its first step skips its `finally` clauses
        while not finishing.done() and monotonic() < self._close_by:
            await self._changed.wait(self._close_by - monotonic())
        with self.lock:
            self._is_stopped = True
        await asyncio.sleep(0)  # runs what was posted until now
        while tasks := asyncio.all_tasks() - {asyncio.current_task()}:
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)
        for cleanup in self._cleanups:
            cleanup()

    def _disown(self) -> None:
        self._make_lock()
        self.is_forked = self._is_closing = self._is_stopped = True
        self._service.disable()


def running_threads() -> list[IoThread]:
    return [thread for thread in _running.copy() if not thread.is_forked]


def _disown_all() -> None:
    # They stay in _running, so that the child never finalizes the parent's sockets and tasks.
    for thread in _running:
        thread._disown()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_disown_all)
