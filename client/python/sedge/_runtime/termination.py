"""Lets a daemonic worker of multiprocessing do one last thing when it is terminated.

SIGTERM is such a worker's normal end: leaving `with Pool()` sends it, and so does the parent's exit. The parent then
waits for the worker, which must therefore still die. Python runs a signal handler only between two bytecodes of the
main thread, so a watchdog repeats the signal, and takes over if that thread stays in native code.
"""

import os
import signal
import time
from collections.abc import Callable

from .io_thread import running_threads
from .threads import start_native_thread, thread_id, unpatched

_REPEATS = 50
_REPEAT_EVERY_S = 0.02


def run_before_termination(action: Callable[[], None]) -> None:
    """Does nothing if SIGTERM has a handler already, or if the caller is not the main thread."""
    if os.name != "posix" or signal.getsignal(signal.SIGTERM) != signal.SIG_DFL:
        return
    try:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
    except ValueError:
        return
    signal.signal(signal.SIGTERM, _Handler(action))


class _Handler:
    def __init__(self, action: Callable[[], None]) -> None:
        self._action, self._has_begun = action, False
        self._main_thread = thread_id()
        self._signals, self._wakeup = os.pipe()
        os.set_blocking(self._wakeup, False)
        if (previous := signal.set_wakeup_fd(self._wakeup, warn_on_full_buffer=False)) != -1:
            signal.set_wakeup_fd(previous)
        os.register_at_fork(after_in_child=self._uninstall)
        start_native_thread("sedge-termination", self._watch)

    def __call__(self, *_: object) -> None:
        if self._has_begun or not self._is_installed():  # the application's handler may call the one that it replaced
            return
        if any(thread.is_locked_by_caller() for thread in running_threads()):
            os.write(self._wakeup, bytes([signal.SIGTERM]))  # send() has to finish first
            return
        self._has_begun = True
        try:
            self._action()
        finally:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            os.kill(os.getpid(), signal.SIGTERM)

    def _is_installed(self) -> bool:
        handler: object = signal.getsignal(signal.SIGTERM)
        return handler is self

    def _watch(self) -> None:
        while signal.SIGTERM not in os.read(self._signals, 256) or not self._is_installed():
            pass
        for _ in range(_REPEATS):
            unpatched(time, "sleep")(_REPEAT_EVERY_S)
            if self._has_begun:
                return
            signal.pthread_kill(self._main_thread, signal.SIGTERM)
        try:
            self._action()
        finally:
            os.kill(os.getpid(), signal.SIGKILL)  # only the main thread can restore SIGTERM's default

    def _uninstall(self) -> None:
        if self._is_installed():
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
        if (previous := signal.set_wakeup_fd(-1)) != self._wakeup:
            signal.set_wakeup_fd(previous)
