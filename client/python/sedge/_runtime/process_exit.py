"""Sends the pending records and closes the clients when a process ends, including a worker of multiprocessing."""

import atexit
import contextlib
import math
import os
import sys
import threading
from collections.abc import Iterable
from time import monotonic
from typing import Any

from ..errors import ClosedError
from .io_thread import IoThread, running_threads
from .logs import log, log_relay
from .promise import Promise
from .relay import callback_relay
from .termination import run_before_termination
from .threads import wait_for_ending_threads
from .waiting import block_on

_GRACE_S = 10.0  # for consumers, and for producers after a signal
_LAST_STEP_S = 2.0
_AFTER_OTHER_FINALIZERS = -1000


def _wait_for(promises: Iterable[Promise[Any]], seconds: float) -> None:
    deadline = monotonic() + seconds
    for promise in promises:
        block_on(promise, deadline - monotonic())


def _close(threads: list[IoThread], grace: float) -> None:
    for thread in threads:
        thread.close(grace)
    _wait_for([thread.ended for thread in threads], grace + _LAST_STEP_S)
    _wait_for([callback_relay.caught_up(), log_relay.caught_up()], _LAST_STEP_S)
    log.print_pending_warnings()


def _flush_all(seconds: float = math.inf) -> None:
    """Leaves the producers open, except those that run out of time. Closing them logs their records as failed.

    Without `seconds`, each record has its delivery timeout, as in close().
    """
    flushes: dict[IoThread, Promise[Any]] = {}
    for thread in running_threads():
        if thread.flush is not None:
            flushes[thread] = thread.ended
            with contextlib.suppress(ClosedError):
                flushes[thread] = thread.submit(thread.flush(math.inf))
    try:
        _wait_for(flushes.values(), seconds)
    finally:  # also after Ctrl-C
        _close([thread for thread, flush in flushes.items() if not flush.is_done], 0)


def _flush_and_close_all(flush_seconds: float = math.inf) -> None:
    _flush_all(flush_seconds)
    _close(running_threads(), _GRACE_S)


class _InterpreterExit:
    """Exit handlers that run after this one may still use clients; logging's own flushes the log handlers.

    The handler therefore only flushes. CPython drops all handlers once the last has run, and that closes the clients.
    """

    _flush_seconds: float | None = None

    def __call__(self) -> None:
        is_interrupted = isinstance(getattr(sys, "last_value", None), KeyboardInterrupt)
        self._flush_seconds = _GRACE_S if is_interrupted else math.inf
        _flush_all(self._flush_seconds)
        if sys.implementation.name != "cpython":
            self.__del__()

    def __del__(self) -> None:
        if self._flush_seconds is not None:
            _flush_and_close_all(self._flush_seconds)
            wait_for_ending_threads(_LAST_STEP_S)


atexit.register(_InterpreterExit())


class _WorkerExit:
    """A forked worker of multiprocessing skips the exit handlers, but runs that module's finalizers."""

    def __init__(self) -> None:
        self._watched_pid = 0

    def watch(self, is_producer: bool) -> None:
        util = sys.modules.get("multiprocessing.util")
        if util is None:
            return
        process = util.process.current_process()
        is_importing_main = getattr(process, "_inheriting", False)
        if util.process.parent_process() is None and not is_importing_main:
            return
        if is_producer and (process.daemon or is_importing_main):  # it is not yet known whether this is a daemon
            run_before_termination(lambda: _flush_all(_GRACE_S))
        if self._watched_pid != os.getpid() and sys.modules["multiprocessing"].get_start_method(True) != "spawn":
            self._watched_pid = os.getpid()
            if is_importing_main:  # the worker is about to clear its finalizers
                util.register_after_fork(self, _WorkerExit._add_finalizer)
            else:
                self._add_finalizer()

    def _add_finalizer(self) -> None:
        util = sys.modules["multiprocessing.util"]
        util.Finalize(None, self._on_return, exitpriority=_AFTER_OTHER_FINALIZERS)
        if util.is_exiting() and threading.current_thread() is not threading.main_thread():
            self._on_return()

    def _on_return(self) -> None:
        if self._application_threads():  # they may still use clients, and some end only after the main thread
            with contextlib.suppress(RuntimeError):
                threading.Thread(target=self._close_after_threads, name="sedge-exit", daemon=False).start()
                return
        _flush_and_close_all()

    def _close_after_threads(self) -> None:
        while threads := self._application_threads():
            threads[0].join()
        _flush_and_close_all()

    @staticmethod
    def _application_threads() -> list[threading.Thread]:
        others = (each for each in threading.enumerate() if each is not threading.main_thread())
        return [each for each in others if not each.daemon and each.name != "sedge-exit" and each.is_alive()]


watch_worker_exit = _WorkerExit().watch
"""Call it for each new client."""
