"""The event loop of an I/O thread, which shares nothing with the application: no epoll, log handler or gevent hub."""

import _socket
import asyncio
import logging
import select
import selectors
import sys
from typing import Any

from .logs import log
from .threads import io_thread_ids, unpatched, uses_gevent

_SELECTOR_NAME = "SedgeSelector"

# asyncio logs the selector of each new loop. A log handler that creates its producer on first use would recurse.
logging.getLogger("asyncio").addFilter(lambda record: record.args != (_SELECTOR_NAME,))


class _UnpatchedLoop(asyncio.SelectorEventLoop):
    def _make_self_pipe(self: Any) -> None:
        """Replaces asyncio's method, whose sockets would belong to the gevent hub of the creating thread."""
        self._ssock, self._csock = _socket.socketpair()
        self._ssock.setblocking(False)
        self._csock.setblocking(False)
        self._internal_fds += 1
        self._add_reader(self._ssock.fileno(), self._read_from_self)


def new_event_loop() -> asyncio.AbstractEventLoop:
    eventlet = sys.modules.get("eventlet.patcher")
    if eventlet is not None and eventlet.is_monkey_patched("thread") and io_thread_ids:
        raise RuntimeError("under eventlet a process can have only one open client; use gevent or threads")
    # A forked child would share an epoll instance with its parent, and damage it when it drops the loop.
    base = getattr(selectors, "PollSelector", selectors.SelectSelector)
    members = {"_selector_cls": unpatched(select, "poll")} if uses_gevent() else {}
    selector = type(_SELECTOR_NAME, (base,), members)()
    loop = _UnpatchedLoop(selector) if uses_gevent() else asyncio.SelectorEventLoop(selector)
    loop.set_debug(False)  # `python -X dev` would record a stack trace for every callback
    loop.set_exception_handler(_log_failure)
    return loop


def _log_failure(_: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
    log.error("a background task failed: %s", context["message"], cause=context.get("exception"))
