"""Runs the application's code for an I/O thread, which must not wait for the application's locks."""

import _thread
import os
import threading
from collections import deque
from collections.abc import Callable

from .promise import Promise
from .threads import start_application_thread, unpatched


class Relay:
    """Makes calls in order, on a thread that exists while there are any. A relay lives as long as its process."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._reset()
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._reset)

    def _reset(self) -> None:
        self._calls: deque[Callable[[], object]] = deque()
        self._has_runner = unpatched(_thread, "allocate_lock")()
        self._runner: int | None = None

    @property
    def backlog(self) -> int:
        return len(self._calls)

    def is_caller(self) -> bool:
        return self._runner is not None and self._runner == threading.get_ident()

    def post(self, call: Callable[[], object]) -> None:
        """Never waits. The call must not raise."""
        self._calls.append(call)
        if self._has_runner.acquire(False):
            try:
                start_application_thread(self._name, self._run)
            except RuntimeError:  # Python 3.12 starts no thread at exit; caught_up() then makes the calls
                self._has_runner.release()

    def caught_up(self) -> Promise[None]:
        """Done after the calls posted until now. They may need a lock of the caller's, so wait with a timeout."""
        promise: Promise[None] = Promise()
        if not self._calls or self.is_caller():
            promise.fulfil(None)
        else:
            self.post(lambda: promise.fulfil(None))
            if self._has_runner.acquire(False):
                self._run()
        return promise

    def _run(self) -> None:
        calls, has_runner = self._calls, self._has_runner
        while True:
            self._runner = threading.get_ident()
            try:
                while calls:
                    try:
                        calls[0]()
                    finally:
                        calls.popleft()
            finally:
                self._runner = None
                has_runner.release()
            if not calls or not has_runner.acquire(False):
                return


callback_relay = Relay("sedge-callbacks")
"""For delivery callbacks under gevent."""
