"""Sends the batches of one partition in order, and retries them.

These rules make retries safe:
- The unacknowledged batches have consecutive sequence numbers of one producer epoch. The newest is fewer than five
  batches ahead of the oldest, because a node recognises only a producer's last five.
- All batches in flight use one channel, so none overtakes another.
- After a failure nothing is sent until all responses are in. Then the unacknowledged batches go again, unchanged.
- A batch that is given up leaves a gap in the sequence. The later ones continue from 0 in a new epoch, unless they may
  be stored under their old numbers. Those are given up too, because they could otherwise be stored twice.
  In a transaction all later batches are given up, because only the coordinator can raise the epoch.
"""

import asyncio
import math
from collections import deque
from collections.abc import Awaitable, Callable
from time import monotonic
from typing import Any

from .._net.channel import Channel
from .._net.router import NEW_TOPIC_GRACE_S, REQUEST_TIMEOUT_S, Router
from .._runtime.logs import log
from .._runtime.pacing import Backoff, Signal, spawn
from .._wire import limits
from .._wire.batches import SEQUENCE_MODULUS, Numbering, encode_batch
from .._wire.compression import compress
from .._wire.messages import Outcome, restate
from ..errors import (
    OutOfOrderSequenceError,
    ProtocolError,
    RetriableError,
    SedgeError,
    TimedOutError,
    UnknownPartitionError,
    UnknownProducerError,
    UnknownTopicError,
    UnreachableError,
)
from .accumulator import Accumulator
from .batch import OutgoingBatch, Stored
from .options import ProducerOptions
from .queues import PartitionQueue

_AVOID_AFTER_FAILURE_S = 5.0


class PartitionSender:
    def __init__(
        self,
        router: Router,
        source: Accumulator[Any],
        queue: PartitionQueue,
        options: ProducerOptions,
        numbering: Numbering,
        describe_again: Callable[[str], Awaitable[None]],
    ) -> None:
        self.last_error: SedgeError | None = None
        self._router, self._source, self._queue, self._options = router, source, queue, options
        self._partition = queue.partition
        self._numbering, self._describe_again = numbering, describe_again
        self._window = limits.BATCHES_IN_FLIGHT if numbering.producer_id else 1
        self._next_sequence = self._next_number = 0
        self._unacknowledged: deque[OutgoingBatch] = deque()
        self._backoff = Backoff()
        self._changed = Signal()
        self._task: asyncio.Task[None] | None = None

    def wake(self) -> None:
        self._changed.notify()
        if self._task is None or self._task.done():
            self._task = spawn(self._run())

    def stop(self) -> None:
        if self._task is not None:
            self._task.cancel()

    async def _run(self) -> None:
        while oldest := self._oldest():
            try:
                channel = await self._router.channel(self._partition, min(oldest.deadline - monotonic(), 1.0))
            except SedgeError as unreachable:
                await self._recover(unreachable, is_about_all=True)
                continue
            if error := await self._pipeline(channel):
                await self._recover(error, is_about_all=False)

    def _oldest(self) -> OutgoingBatch | None:
        filling = self._queue.filling  # read first, because an application thread may seal it meanwhile
        waiting = self._unacknowledged or self._queue.sealed
        return waiting[0] if waiting else filling

    async def _pipeline(self, channel: Channel) -> SedgeError | None:
        """Sends until the queue is empty, another channel is better, or a batch fails. Returns that batch's error."""
        in_flight = deque((batch, self._transmit(channel, batch)) for batch in self._unacknowledged)
        while True:
            may_send = self._router.best_channel(self._partition) is channel
            while may_send and self._has_capacity() and (batch := self._source.take(self._queue)):
                if self._admit(batch):
                    in_flight.append((batch, self._transmit(channel, batch)))
            filling = self._queue.filling if may_send and self._has_capacity() else None
            if not in_flight and filling is None:
                return None
            await self._changed.wait(math.inf if filling is None else filling.send_at - monotonic())
            while in_flight and in_flight[0][1].done():
                batch, response = in_flight.popleft()
                if error := self._settle(batch, response.result()):
                    for batch, response in in_flight:
                        self._settle(batch, await response)
                    return error

    def _has_capacity(self) -> bool:
        return not self._unacknowledged or self._next_number - self._unacknowledged[0].number < self._window

    def _admit(self, batch: OutgoingBatch) -> bool:
        if batch.body is None:
            self._source.finish(batch, Stored(None, 0))
            return False
        codec, data = compress(self._options.codec, batch.body.data)
        batch.body = batch.body._replace(codec=codec, data=data)
        batch.first_sent_at = monotonic()
        self._assign_sequence(batch)
        self._unacknowledged.append(batch)
        return True

    def _assign_sequence(self, batch: OutgoingBatch) -> None:
        assert batch.body is not None
        numbering = (self._numbering, self._next_sequence) if self._numbering.producer_id else (Numbering(), 0)
        batch.encoded, batch.number = encode_batch(batch.body, *numbering), self._next_number
        self._next_sequence = (self._next_sequence + batch.count) % SEQUENCE_MODULUS
        self._next_number += 1

    def _transmit(self, channel: Channel, batch: OutgoingBatch) -> asyncio.Future[Outcome]:
        place = {"topic": self._partition.topic, "partition": self._partition.partition}
        timeout = min(REQUEST_TIMEOUT_S, self._options.delivery_timeout)
        if self._options.acks == 0:
            # The response to a request behind the batch shows that the node has read it, which gives back-pressure.
            channel.send("produce", {**place, "acks": 0}, batch.encoded)
            response = channel.request("list_offsets", {**place, "at": "start"}, timeout)
        else:
            response = channel.request("produce", {**place, "acks": self._options.acks}, timeout, batch.encoded)
        response.add_done_callback(self._changed.notify)
        return response

    def _settle(self, batch: OutgoingBatch, outcome: Outcome) -> SedgeError | None:
        result = self._interpret(outcome)
        if isinstance(result, SedgeError):
            batch.maybe_stored |= result.outcome_unknown
            return result
        self._unacknowledged.remove(batch)
        if self.last_error is not None:
            self.last_error = None
            self._backoff.reset()
            self._source.avoid(self._queue, 0)
        self._source.finish(batch, result)
        return None

    def _interpret(self, outcome: Outcome) -> Stored | SedgeError:
        if self._options.acks == 0 and not isinstance(outcome, UnreachableError | TimedOutError):
            return Stored(None, 0)
        if isinstance(outcome, SedgeError):
            return outcome
        try:
            return Stored(outcome.fields.get("offset", int), outcome.fields.get("copies", int, 0))
        except ProtocolError as error:
            error.outcome_unknown = True
            return error

    async def _recover(self, error: SedgeError, is_about_all: bool) -> None:
        """`error` is that of the oldest unacknowledged batch, or with `is_about_all`, that of the connection."""
        if (failed := self._oldest()) is None or not failed.is_echo:
            log.debug("producing to %s: %s", self._partition, error)
        self.last_error = error
        self._source.avoid(self._queue, _AVOID_AFTER_FAILURE_S)
        if not is_about_all:
            await self._on_rejected(error)
        elif not isinstance(error, RetriableError):
            self._give_up_older_than(math.inf, error)
        overdue = TimedOutError(f"not acknowledged within {self._options.delivery_timeout:g} s: {error}")
        self._give_up_older_than(monotonic(), overdue)
        await asyncio.sleep(0)  # a transaction that is doomed now stops this sender here
        if (oldest := self._oldest()) and (isinstance(error, RetriableError) or self._unacknowledged):
            await self._backoff.pause(error, at_most=oldest.deadline - monotonic())

    async def _on_rejected(self, error: SedgeError) -> None:
        oldest = self._unacknowledged[0]
        may_be_new = isinstance(error, UnknownTopicError | UnknownPartitionError)
        if isinstance(error, RetriableError) or (may_be_new and monotonic() < oldest.first_sent_at + NEW_TOPIC_GRACE_S):
            return
        await self._describe_again(self._partition.topic)  # it may have been altered, or created anew
        is_certain_gap = isinstance(error, OutOfOrderSequenceError) or (
            isinstance(error, UnknownProducerError) and not oldest.maybe_stored
        )
        if is_certain_gap and not self._numbering.is_transactional:
            self._start_new_epoch(gap_may_be_stored=False)
        else:
            self._source.finish(self._unacknowledged.popleft(), error)
            self._start_new_epoch(oldest.maybe_stored)

    def _give_up_older_than(self, now: float, error: SedgeError) -> None:
        overdue = []
        while self._unacknowledged and self._unacknowledged[0].deadline <= now:
            overdue.append(self._unacknowledged.popleft())
        for batch in overdue:
            self._source.finish(batch, restate(error))
        if overdue:
            self._start_new_epoch(gap_may_be_stored=all(batch.maybe_stored for batch in overdue))
        while unsent := self._source.take(self._queue, overdue_only=True, now=now):
            self._source.finish(unsent, restate(error))

    def _start_new_epoch(self, gap_may_be_stored: bool) -> None:
        """If the gap is certain, the node has rejected every later batch as out of order."""
        if self._numbering.is_transactional:
            return  # the failure has doomed the transaction, which stops this sender and withdraws its batches
        self._numbering, self._next_sequence = self._numbering._replace(epoch=self._numbering.epoch + 1), 0
        later, self._unacknowledged = self._unacknowledged, deque()
        for batch in later:
            if gap_may_be_stored and batch.maybe_stored:
                cause = f"it may be stored or not, because an earlier batch failed: {self.last_error}"
                self._source.finish(batch, TimedOutError(cause))
            else:
                batch.maybe_stored = False
                self._assign_sequence(batch)
                self._unacknowledged.append(batch)
