"""The package's messages to the logger "sedge".

A log handler may itself use a client, and holds its lock while it waits for that client's I/O thread. An I/O thread
therefore takes no lock of the logging module: a relay calls the handlers. A warning that cannot reach them goes to
stderr. So does an *echo*: a warning about what a handler did with an earlier message, which could go on without end.
"""

import contextlib
import logging
import os
import sys
import traceback
from dataclasses import dataclass

from .relay import Relay
from .threads import is_io_thread, thread_id

_MAX_BACKLOG = 10_000

log_relay = Relay("sedge-log")
echo_thread_ids: set[int] = set()
"""The I/O threads of the clients that a handler has created for one of these messages."""

_logger = logging.getLogger("sedge")


@dataclass(eq=False)
class _Message:
    level: int
    text: str
    arguments: tuple[object, ...]
    cause: BaseException | None
    file: str
    line: int
    function: str

    def handle(self) -> None:
        if _logger.isEnabledFor(self.level):
            cause = None if self.cause is None else (type(self.cause), self.cause, self.cause.__traceback__)
            place = _logger.name, self.level, self.file, self.line
            _logger.handle(_logger.makeRecord(*place, self.text, self.arguments, cause, self.function))

    def print(self) -> None:
        if self.level >= logging.WARNING:
            trace = [] if self.cause is None else traceback.format_exception(self.cause)
            with contextlib.suppress(Exception):  # stderr may be closed, or missing
                sys.stderr.write("".join([self.text % self.arguments, "\n", *trace]))
                sys.stderr.flush()


class _Log:
    def __init__(self) -> None:
        self._pending_warnings: dict[_Message, None] = {}
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._pending_warnings.clear)
            os.register_at_fork(after_in_child=echo_thread_ids.clear)

    def debug(self, text: str, *arguments: object) -> None:
        self._log(logging.DEBUG, text, arguments, None)

    def warning(self, text: str, *arguments: object, cause: BaseException | None = None) -> None:
        self._log(logging.WARNING, text, arguments, cause)

    def error(self, text: str, *arguments: object, cause: BaseException | None = None, is_echo: bool = False) -> None:
        self._log(logging.ERROR, text, arguments, cause, is_echo)

    @property
    def has_pending_warnings(self) -> bool:
        return bool(self._pending_warnings)

    def print_pending_warnings(self) -> None:
        """For a process that ends while a handler is stuck."""
        for message in self._pending_warnings.copy():
            self._pending_warnings.pop(message, None)
            message.print()

    def _log(
        self, level: int, text: str, arguments: tuple[object, ...], cause: BaseException | None, is_echo: bool = False
    ) -> None:
        if level < _logger.getEffectiveLevel():  # isEnabledFor() takes a lock
            return
        caller = sys._getframe(2)
        code = caller.f_code
        message = _Message(level, text, arguments, cause, code.co_filename, caller.f_lineno, code.co_name)
        if not is_io_thread():
            message.handle()
        elif is_echo or thread_id() in echo_thread_ids or log_relay.backlog >= _MAX_BACKLOG:
            message.print()
        else:
            if level >= logging.WARNING:
                self._pending_warnings[message] = None
            log_relay.post(lambda: self._deliver(message))

    def _deliver(self, message: _Message) -> None:
        try:
            message.handle()
        except Exception, SystemExit:  # for example, the handler's producer is closed
            message.print()
        self._pending_warnings.pop(message, None)


log = _Log()


def waits_for_callers_handler(thread: int) -> bool:
    """Whether that thread is entering a log handler whose lock the caller holds."""
    frame = sys._current_frames().get(thread)
    if frame is None or frame.f_code not in (logging.Handler.acquire.__code__, logging.Handler.handle.__code__):
        return False
    is_owned = getattr(getattr(frame.f_locals.get("self"), "lock", None), "_is_owned", None)
    return is_owned is not None and bool(is_owned())
