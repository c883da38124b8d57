"""Threads, also in a program that gevent has patched.

gevent turns threads into greenlets. An I/O thread stays a native one, because a native thread runs only one event loop,
and because heartbeats must go on while a greenlet computes. It uses nothing of gevent's but the call that wakes a hub.
A program may patch after it has imported this package, so nothing is decided at import.
"""

import _thread
import contextlib
import functools
import importlib
import os
import sys
import threading
import time
from collections import deque
from collections.abc import Callable
from types import ModuleType
from typing import Any, NamedTuple

io_thread_ids: set[int] = set()
_hub: Any = None
_ending_native_ids: deque[int] = deque(maxlen=64)


def is_patched(module: str) -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.is_module_patched(module))


def uses_gevent() -> bool:
    return is_patched("socket") or is_patched("threading")


def unpatched(module: ModuleType, name: str) -> Any:
    if is_patched(module.__name__):
        return sys.modules["gevent.monkey"].get_original(module.__name__, name)
    return getattr(module, name)


def thread_id() -> int:
    """The same for all greenlets of a native thread."""
    return int(unpatched(_thread, "get_ident")())


def is_io_thread() -> bool:
    return thread_id() in io_thread_ids


def start_native_thread(name: str, run: Callable[[], None]) -> None:
    """The interpreter's exit does not wait for it. Raises RuntimeError if no thread can be started."""
    if is_patched("threading"):
        unpatched(_thread, "start_new_thread")(run, ())
    else:
        threading.Thread(target=run, name=name, daemon=True).start()


def note_thread_ending() -> None:
    if uses_gevent():
        _ending_native_ids.append(threading.get_native_id())


def wait_for_ending_threads(seconds: float) -> None:
    """greenlet cleans up after a thread's last Python code, and prints a warning if the interpreter is exiting then."""
    deadline = time.monotonic() + seconds
    while _ending_native_ids:
        task = f"/proc/self/task/{_ending_native_ids.pop()}"
        while os.path.exists(task) and time.monotonic() < deadline:
            unpatched(time, "sleep")(0.001)


def note_application_thread() -> None:
    """Finds the hub for start_application_thread(). The main thread's is preferred, because it lives longest."""
    global _hub
    if is_patched("threading") and (_hub is None or threading.get_native_id() == os.getpid()):
        _hub = sys.modules["gevent"].get_hub()


def start_application_thread(name: str, run: Callable[[], None]) -> None:
    """As start_native_thread(), for the application's code. Under gevent that needs a greenlet."""
    if _hub is None or _hub.loop is None:
        start_native_thread(name, run)
    else:
        _call_in_hub(_hub, sys.modules["gevent"].spawn, run)


def hold_hub() -> Callable[[], None]:
    """Until the result is called, gevent does not take a wait for a native thread for a deadlock (LoopExit)."""
    hub = sys.modules["gevent"].get_hub()
    watcher = hub.loop.timer(60, 60)
    watcher.start(lambda: None)
    return functools.partial(_call_in_hub, hub, watcher.close)


def _call_in_hub(hub: Any, function: Callable[..., object], *arguments: object) -> None:
    with contextlib.suppress(AttributeError, ValueError):  # the hub was destroyed
        hub.loop.run_callback_threadsafe(function, *arguments)


class Gate(NamedTuple):
    open: Callable[[], object]
    """Any thread may call it, once."""
    wait: Callable[[float], object]
    """For the gate's creator. Takes seconds, and lets other greenlets run."""


def is_in_hub() -> bool:
    """A signal handler may run in gevent's hub, which cannot switch to other greenlets."""
    return uses_gevent() and sys.modules["gevent"].getcurrent() is sys.modules["gevent"].get_hub()


def new_gate() -> Gate:
    if uses_gevent() and not is_in_hub():
        event = importlib.import_module("gevent.event").Event()
        return Gate(functools.partial(_call_in_hub, sys.modules["gevent"].get_hub(), event.set), event.wait)
    lock = unpatched(_thread, "allocate_lock")()
    lock.acquire()
    return Gate(lock.release, functools.partial(lock.acquire, True))


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=io_thread_ids.clear)  # the child's threads reuse the ids
