"""The futures that send() returns. Each is only a place in a batch, because a producer creates one for every record."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Generator
from typing import Any

from .._arguments import check_callables, check_seconds
from .._runtime.logs import log
from .._runtime.relay import callback_relay
from .._runtime.threads import hold_hub, is_in_hub, is_patched
from .._runtime.waiting import block_on, post_to, suspend_on
from .._wire.messages import restate
from ..errors import SedgeError, TimedOutError
from ..records import Delivery
from .batch import OutgoingBatch

_MAX_RELAYED_CALLBACKS = 10_000
_CATCH_UP_S = 0.1


class BaseDeliveryFuture:
    __slots__ = ("_batch", "_index")
    _batch: OutgoingBatch
    _index: int

    def __repr__(self) -> str:
        return f"<{type(self).__name__} for {self._batch.partition}, {'done' if self.done() else 'pending'}>"

    def done(self) -> bool:
        return self._batch.outcome.is_done

    def _error(self) -> SedgeError | None:
        outcome = self._batch.outcome.value
        if not isinstance(outcome, SedgeError):
            return None
        self._batch.owner.on_failure_seen(self._batch, self._index)
        return restate(outcome)

    def _delivery(self) -> Delivery:
        outcome = self._batch.outcome.value
        if isinstance(outcome, SedgeError):
            self._batch.owner.on_failure_seen(self._batch, self._index)
            raise restate(outcome)
        offset = -1 if outcome.offset is None else outcome.offset + self._index
        return Delivery(*self._batch.partition, offset, outcome.copies)


class DeliveryFuture(BaseDeliveryFuture):
    """The outcome of one record. The methods are those of concurrent.futures.Future, but it cannot be cancelled."""

    __slots__ = ()

    def result(self, timeout: float | None = None) -> Delivery:
        """Waits for the acknowledgement, or raises the record's error. After a timeout the record is still pending."""
        self._wait(timeout)
        return self._delivery()

    def exception(self, timeout: float | None = None) -> SedgeError | None:
        self._wait(timeout)
        return self._error()

    def add_done_callback(self, callback: Callable[[DeliveryFuture], object]) -> None:
        """The callback runs on the producer's I/O thread, or at once if the future is done. It must not block.

        Under gevent it runs in a greenlet instead of the I/O thread.
        """
        check_callables(callback=callback)
        if is_patched("threading") and not self.done():
            self._relay_when_done(callback)
        else:
            self._batch.outcome.when_done(lambda: self._call(callback))

    def _relay_when_done(self, callback: Callable[[DeliveryFuture], object]) -> None:
        release = hold_hub()

        def call() -> None:
            self._call(callback)
            release()

        self._batch.outcome.when_done(lambda: callback_relay.post(call))
        if callback_relay.backlog > _MAX_RELAYED_CALLBACKS and not is_in_hub():
            block_on(callback_relay.caught_up(), _CATCH_UP_S)  # a loop of send() never yields to other greenlets

    def _call(self, callback: Callable[[DeliveryFuture], object]) -> None:
        try:
            callback(self)
        except (Exception, SystemExit) as error:  # SystemExit would end the I/O thread
            log.error("a delivery callback failed", cause=error, is_echo=self._batch.is_echo)

    def _wait(self, timeout: float | None) -> None:
        if self.done():
            return
        seconds = check_seconds("timeout", timeout)
        self._batch.owner.on_awaited(self._batch)
        if not block_on(self._batch.outcome, seconds, self._batch.owner.io):
            error = TimedOutError(f"the record is not acknowledged after {seconds:g} s; the producer keeps trying")
            error.outcome_unknown = True
            raise error


class AsyncDeliveryFuture(BaseDeliveryFuture):
    """The outcome of one record. Await it for the Delivery; cancelling that wait does not withdraw the record."""

    __slots__ = ()

    def __await__(self) -> Generator[Any, None, Delivery]:
        if not self.done():
            self._batch.owner.on_awaited(self._batch)
            yield from suspend_on(self._batch.outcome, math.inf).__await__()
        return self._delivery()

    def result(self) -> Delivery:
        self._check_done()
        return self._delivery()

    def exception(self) -> SedgeError | None:
        self._check_done()
        return self._error()

    def add_done_callback(self, callback: Callable[[AsyncDeliveryFuture], object]) -> None:
        """The callback runs on the caller's event loop."""
        check_callables(callback=callback)
        loop = asyncio.get_running_loop()
        self._batch.outcome.when_done(lambda: post_to(loop, callback, self))

    def _check_done(self) -> None:
        if not self.done():
            raise asyncio.InvalidStateError("the record is still pending; await this future first")
