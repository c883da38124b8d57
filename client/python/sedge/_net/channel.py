"""A link to one node, and the requests that wait for a response on it."""

import asyncio
import itertools
from collections.abc import Callable, Mapping
from time import monotonic
from typing import NamedTuple, Protocol

from .._wire.messages import Outcome, decode_response, encode_request, restate
from .._wire.versions import lowest_version
from ..errors import (
    NotLeaderError,
    ProtocolError,
    SedgeError,
    TimedOutError,
    UnconfirmedError,
    UnreachableError,
)
from .link import Link

_QUIET_AFTER_S = 0.5
_CHECK_EVERY_S = 0.1
# The user's other connections share its quota. A timeout allows for so many busy ones, because a retry would only use
# the quota a second time.
_SHARING_CONNECTIONS = 32
_MAX_QUOTA_DELAY_S = 600.0
_USUAL_FETCH_RESPONSE_BYTES = 256 << 10  # a throttled fetch returns little more than one batch

Connect = Callable[[Callable[[list[bytes]], None], Callable[[SedgeError], None]], Link]


class ChannelListener(Protocol):
    def on_lost(self, channel: Channel, cause: SedgeError) -> None: ...

    def on_doubt(self) -> None:
        """A leader may have changed, or a node may be down."""


class _Pending(NamedTuple):
    outcome: asyncio.Future[Outcome]
    sent_at: float
    due_at: float
    timeout: float
    quota_delay: float


def _quota_delay(size: int, bytes_per_second: int) -> float:
    return min(_SHARING_CONNECTIONS * size / bytes_per_second, _MAX_QUOTA_DELAY_S) if bytes_per_second else 0.0


class Channel:
    def __init__(self, endpoint: str, connect: Connect, listener: ChannelListener) -> None:
        self.endpoint = endpoint
        self.node = ""
        self.is_quiet = False
        """A response is overdue, and nothing else has arrived either."""
        self.is_isolated = False
        """The node sees no majority of the voters."""
        self.is_closed = False
        self.used_at = monotonic()
        self._listener = listener
        self._loop = asyncio.get_running_loop()
        self._ids = itertools.count(1)
        self._pending: dict[int, _Pending] = {}
        self._bytes_in = self._bytes_out = 0
        self._unanswered_bytes = 0  # of bodies since the last request that gets a response
        self._heard_at = 0.0
        self._newest_answered_at = 0.0  # when the newest request that has its response was sent
        self._timer: asyncio.TimerHandle | None = None
        self._link = connect(self._on_message, self.close)

    def __str__(self) -> str:
        return self.endpoint.removeprefix("tcp://")

    @property
    def is_idle(self) -> bool:
        return not self._pending

    def set_quotas(self, bytes_in: int, bytes_out: int) -> None:
        """The user's rates, as `hello` names them; 0 is no limit."""
        self._bytes_in, self._bytes_out = bytes_in, bytes_out
        if bytes_in and not self.is_closed:
            self._link.tolerate_closed_window()

    def request(
        self, api: str, fields: Mapping[str, object], timeout: float, body: bytes = b"", hold: float = 0.0
    ) -> asyncio.Future[Outcome]:
        """Sends at once. An error is the future's result. `hold` is how long the node may delay its response."""
        outcome: asyncio.Future[Outcome] = self._loop.create_future()
        if self.is_closed:
            outcome.set_result(UnreachableError(f"{self}: the connection was lost"))
            return outcome
        correlation_id = self.send(api, fields, body)
        delay = _quota_delay(self._unanswered_bytes, self._bytes_in)
        if api in ("fetch", "fetch_filtered"):
            delay = _quota_delay(_USUAL_FETCH_RESPONSE_BYTES, self._bytes_out)
        self._unanswered_bytes = 0
        sent_at = self.used_at
        self._pending[correlation_id] = _Pending(outcome, sent_at, sent_at + hold, timeout + hold, delay)
        if self._timer is None:
            self._timer = self._loop.call_later(_CHECK_EVERY_S, self._check_deadlines)
        return outcome

    def send(self, api: str, fields: Mapping[str, object], body: bytes = b"") -> int:
        """Sends without expecting a response. Returns the correlation id."""
        correlation_id = next(self._ids)
        self.used_at = monotonic()
        self._unanswered_bytes += len(body)
        if not self.is_closed:
            self._link.send(encode_request(lowest_version(api, fields, body), api, correlation_id, fields), body)
        return correlation_id

    def close(self, cause: SedgeError) -> None:
        """Fails the pending requests with `cause`, in the order in which they were sent."""
        if self.is_closed:
            return
        self.is_closed = True
        self._link.close()
        if self._timer is not None:
            self._timer.cancel()
        for correlation_id in list(self._pending):
            self._fail(correlation_id, restate(cause))
        self._listener.on_lost(self, cause)

    def _on_message(self, frames: list[bytes]) -> None:
        try:
            correlation_id, outcome = decode_response(frames)
        except ProtocolError as error:
            self.close(UnreachableError(f"{self}: {error}"))
            return
        self._heard_at, self.is_quiet = monotonic(), False
        if isinstance(outcome, NotLeaderError | UnconfirmedError):
            self._listener.on_doubt()
        if pending := self._pending.pop(correlation_id, None):
            self._newest_answered_at = max(self._newest_answered_at, pending.sent_at)
            if not pending.outcome.done():
                pending.outcome.set_result(outcome)

    def _fail(self, correlation_id: int, error: SedgeError) -> None:
        outcome = self._pending.pop(correlation_id).outcome
        error.outcome_unknown = True
        if not outcome.done():
            outcome.set_result(error)

    def _check_deadlines(self) -> None:
        now = monotonic()
        self._link.read()  # if this process was suspended, responses may be waiting
        delay = max((pending.quota_delay for pending in self._pending.values()), default=0.0)
        for correlation_id, pending in list(self._pending.items()):
            if self._is_lost(pending, now, delay):
                if self._heard_at < pending.sent_at:
                    self.close(UnreachableError(f"{self}: it does not respond"))
                    return
                self._fail(correlation_id, TimedOutError(f"{self}: no response in {pending.timeout:g} s"))
            elif now >= max(pending.due_at, self._heard_at) + _QUIET_AFTER_S:
                self.is_quiet = True
        if self.is_quiet:
            self._listener.on_doubt()
        self._timer = self._loop.call_later(_CHECK_EVERY_S, self._check_deadlines) if self._pending else None

    def _is_lost(self, pending: _Pending, now: float, quota_delay: float) -> bool:
        # On a slow link a request can queue for longer than its timeout, and a retry would only lengthen the queue.
        # It is lost if nothing arrives any more, or if a much later request already has its response.
        timeout = pending.timeout + quota_delay
        deadline = pending.sent_at + timeout
        overtaken_at = deadline + (_MAX_QUOTA_DELAY_S if self._bytes_out else 0.0)  # throttled fetches wait their turn
        return now >= deadline and (now >= self._heard_at + timeout or self._newest_answered_at >= overtaken_at)
