"""The lock that an application shares with an I/O thread."""

import _thread


class SignalSafeLock(_thread.RLock):  # type: ignore[misc]  # gevent replaces threading.RLock, but not this
    """A reentrant lock that an exception from a signal handler, such as KeyboardInterrupt, does not leave held.

    Python 3.14 runs signal handlers after a native `__enter__`, before the `with` block protects anything. It does not
    after one in Python. `__exit__` stays native, because a function in Python can be interrupted before its first line.
    """

    def __enter__(self) -> None:  # type: ignore[override]
        try:
            self.acquire()
        except BaseException:
            try:  # contextlib.suppress() could be interrupted too
                self.release()
            except RuntimeError:  # the signal came during the wait
                pass
            raise
