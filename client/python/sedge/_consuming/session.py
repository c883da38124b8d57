"""A member's heartbeats, and the assignment that they bring: section 10 of the protocol."""

import asyncio
import contextlib
import functools
import math
import re
import secrets
import socket
import time
from collections.abc import Callable
from typing import NamedTuple

from .._filters import RecordFilter
from .._net.router import Router
from .._runtime.logs import log
from .._runtime.pacing import Signal
from .._wire.fields import Fields
from ..errors import FencedError, RetriableError, SedgeError, UnknownMemberError
from ..records import TopicPartition
from .progress import Position

_HEARTBEATS_PER_SESSION = 5  # a heartbeat may wait for one share and be late by another, and two more still fit
_USABLE_SHARE = 0.95  # of the session timeout, because clocks drift
_RETRY_S = 0.2
_RETRY_REFUSED_S = 1.0
_PATIENCE_S = 5.0
_PATIENCE_AFTER_FAILURE_S = 1.5

# A session also expires while the machine sleeps.
session_clock: Callable[[], float] = time.monotonic
if hasattr(time, "CLOCK_BOOTTIME"):
    session_clock = functools.partial(time.clock_gettime, time.CLOCK_BOOTTIME)


class GroupOptions(NamedTuple):
    name: str
    topics: list[str]
    """Names and patterns."""
    instance: str | None
    session_ms: int
    commit_interval: float | None
    """In seconds. None without automatic commits."""
    filter: RecordFilter

    def identify(self, member: str, epoch: int) -> dict[str, object]:
        """The fields with which a request names its member."""
        static = {} if self.instance is None else {"instance": self.instance}
        return {"group": self.name, "member": member, "epoch": epoch, **static}


class Assignment(NamedTuple):
    member: str
    epoch: int
    """0 until the coordinator has responded to this member."""
    committed: dict[TopicPartition, Position | None]
    metadata: dict[TopicPartition, str]


def decode_assignment(member: str, fields: Fields) -> Assignment:
    rows = fields.rows("partitions", str, int, int, int, str, nullable_from=2)
    committed = {
        TopicPartition(topic, index): None if offset is None else Position(offset, epoch or 0)
        for topic, index, offset, epoch, _ in rows
    }
    metadata = {TopicPartition(topic, index): text for topic, index, _, _, text in rows if text}
    return Assignment(member, fields.get("epoch", int), committed, metadata)


def _new_member() -> Assignment:
    host = re.sub(r"[^!-~]", "?", socket.gethostname())[:64]
    return Assignment(f"{host}-{secrets.token_hex(8)}", 0, {}, {})


class Session:
    def __init__(self, router: Router, options: GroupOptions, on_change: Callable[[], None]) -> None:
        """`on_change` is called when the assignment, its validity or `refusal` changes."""
        self.offered = _new_member()
        """The coordinator's latest assignment."""
        self.applied = self.offered
        """The assignment that the consumer reads."""
        self.refusal: SedgeError | None = None
        """An error that retries cannot resolve. The application takes it from here, but FencedError stays."""
        self.changed = Signal()
        self._router, self._options = router, options
        self._group, self._session_ms = options.name, options.session_ms
        self._on_change = on_change
        self._interval = options.session_ms / 1000 / _HEARTBEATS_PER_SESSION
        self._valid_until = -math.inf
        self._expiry: asyncio.TimerHandle | None = None
        self._failure: SedgeError | None = None

    @property
    def has_new_assignment(self) -> bool:
        return self.offered is not self.applied

    @property
    def is_valid(self) -> bool:
        """Whether this member certainly still owns the partitions of `applied`."""
        return self.offered.member == self.applied.member and session_clock() < self._valid_until

    @property
    def patience(self) -> float:
        """The seconds for a request that the application waits for, but can do without."""
        return _PATIENCE_S if self._failure is None else _PATIENCE_AFTER_FAILURE_S

    def mark_applied(self, assignment: Assignment) -> None:
        self.applied = assignment
        self.changed.notify()

    async def wait_until_joined(self, timeout: float) -> None:
        deadline = time.monotonic() + timeout
        while self.offered.epoch == 0:
            if self.refusal is not None:
                raise self.refusal
            if time.monotonic() >= deadline:
                raise self._failure or self._router.describe_silence()
            await self.changed.wait(deadline - time.monotonic())

    async def keep_alive(self) -> None:
        while True:
            try:
                await self._heartbeat()
                if self.has_new_assignment:
                    await self.changed.wait(self._interval)  # the coordinator would repeat it at once
            except UnknownMemberError:
                log.warning("group %r has removed this member, which joins again", self._group)
                self._start_over()
                await asyncio.sleep(_RETRY_S)
            except FencedError as error:  # joining again would take the partitions from the newer process
                self._failure = self.refusal = error
                self._start_over()
                return
            except RetriableError as error:
                self._failure = error
                await asyncio.sleep(_RETRY_S)
            except SedgeError as error:
                self._failure = self.refusal = error
                self._notify()
                await asyncio.sleep(_RETRY_REFUSED_S)

    async def leave(self) -> None:
        """Call it after keep_alive() was cancelled, because a later heartbeat would join again."""
        member, has_failed_to_join = self.offered.member, self.offered.epoch == 0 and self._failure is not None
        self._start_over()
        if has_failed_to_join or self._options.instance is not None:
            return  # a static member's partitions wait for its restart
        with contextlib.suppress(SedgeError):  # the session then expires by itself
            fields = {"group": self._group, "member": member, "leave": True}
            await self._router.call("group_heartbeat", fields, timeout=self.patience)

    async def _heartbeat(self) -> None:
        member, sent_at = self.offered.member, session_clock()
        epoch = self.applied.epoch if self.applied.member == member else 0
        wait = 0.0 if self.has_new_assignment or self._failure or epoch == 0 else self._interval
        fields: dict[str, object] = {
            **self._options.identify(member, epoch),
            "topics": self._options.topics,  # every time: a member that may no longer read them loses its partitions
            "session_ms": self._session_ms,
            "max_wait_ms": int(wait * 1000),
        }
        if self._options.filter:  # a member commits past what it does not see, so all members must agree
            fields["filter"] = self._options.filter
        response = await self._router.request("group_heartbeat", fields, timeout=max(self._interval, 1.0), hold=wait)
        assignment = decode_assignment(member, response.fields)
        has_changed = assignment.epoch != self.offered.epoch or not self.is_valid
        if assignment.epoch != self.offered.epoch:
            self.offered = assignment
        self._failure = self.refusal = None
        self._extend(sent_at + self._session_ms / 1000 * _USABLE_SHARE)
        if has_changed:
            self._notify()

    def _extend(self, valid_until: float) -> None:
        self._valid_until = valid_until
        if self._expiry is not None:
            self._expiry.cancel()
        self._expiry = asyncio.get_running_loop().call_later(valid_until - session_clock(), self._on_expired)

    def _on_expired(self) -> None:
        self._valid_until = -math.inf
        log.warning("group %r does not respond, so reading pauses: %s", self._group, self._failure or "no response")
        self._notify()

    def _start_over(self) -> None:
        if self._expiry is not None:
            self._expiry.cancel()
        self.offered, self._valid_until = _new_member(), -math.inf
        self._notify()

    def _notify(self) -> None:
        self._on_change()
        self.changed.notify()
