"""The producer on its I/O thread."""

import contextlib
import secrets
from time import monotonic

from .._admin.decoding import decode_topic
from .._net.router import Router
from .._runtime.io_thread import IoThread
from .._runtime.pacing import Signal, spawn
from .._wire.batches import Numbering
from .._wire.messages import restate
from ..errors import ClosedError, SedgeError, TimedOutError
from ..records import TopicPartition
from .accumulator import Accumulator
from .batch import OutgoingBatch
from .failures import count_records
from .futures import BaseDeliveryFuture
from .options import ProducerOptions
from .queues import PartitionQueue
from .sender import PartitionSender

_DESCRIBE_AGAIN_S = 2.0


class ProducerService[FutureT: BaseDeliveryFuture]:
    def __init__(self, io: IoThread, router: Router, options: ProducerOptions, future_type: type[FutureT]) -> None:
        self.accumulator = Accumulator(io, options, future_type, self._wake)
        self._router, self._options = router, options
        self._numbering = Numbering(1 + secrets.randbelow(2**64 - 1) if options.idempotent else 0)
        self._senders: dict[TopicPartition, PartitionSender] = {}

    async def describe(self, topic: str) -> None:
        response = await self._router.call("describe_topic", {"topic": topic, "operation": "write"}, expects_topic=True)
        self.accumulator.learn_topic(decode_topic(response.fields.child("topic")))
        self._router.watch(topic, self._on_shape)

    def _on_shape(self, topic: str, topic_id: bytes, partitions: int) -> None:
        if 0 < self.accumulator.partition_count(topic, topic_id) < partitions:
            spawn(self._describe_again(topic))

    async def _describe_again(self, topic: str) -> None:
        """The old description stays in use meanwhile, and if this fails."""
        with contextlib.suppress(SedgeError):
            response = await self._router.call("describe_topic", {"topic": topic}, timeout=_DESCRIBE_AGAIN_S)
            self.accumulator.learn_topic(decode_topic(response.fields.child("topic")))

    async def flush(self, timeout: float) -> None:
        """Waits for the records accepted until now, and for their callbacks."""
        deadline, finished = monotonic() + timeout, Signal()
        batches = self.accumulator.hurry_all()
        for batch in batches:
            batch.outcome.when_done(finished.notify)
            while not batch.outcome.is_done:
                if monotonic() >= deadline:
                    count = sum(each.count or len(each.rows) for each in batches if not each.outcome.is_done)
                    error = TimedOutError(f"{count_records(count)} still pending after {timeout:g} s{self._why(batch)}")
                    error.outcome_unknown = True
                    raise error
                await finished.wait(deadline - monotonic())

    def renumber(self, numbering: Numbering) -> None:
        """Later batches start at sequence 0. Requires that no batch is unfinished."""
        self._stop_senders()
        self._numbering = numbering

    def withdraw(self, error: SedgeError) -> None:
        """Fails all unfinished batches without waiting for their responses."""
        self._stop_senders()
        for batch in self.accumulator.seal_all():
            self.accumulator.finish(batch, restate(error), is_withdrawn=True)

    def _stop_senders(self) -> None:
        for sender in self._senders.values():
            sender.stop()
        self._senders.clear()

    async def finish(self) -> None:
        try:
            await self.flush(float("inf"))
        finally:
            for sender in self._senders.values():
                sender.stop()
            for batch in self.accumulator.seal_all():
                batch.maybe_stored |= bool(batch.encoded)
                error = ClosedError(f"the producer was closed before the acknowledgement{self._why(batch)}")
                self.accumulator.finish(batch, error)

    def disable(self) -> None:
        self.accumulator.disable()

    def _why(self, batch: OutgoingBatch) -> str:
        sender = self._senders.get(batch.partition)
        return f"; the last error was: {sender.last_error}" if sender and sender.last_error else ""

    def _wake(self, queue: PartitionQueue) -> None:
        if queue.partition not in self._senders:
            sender = PartitionSender(
                self._router, self.accumulator, queue, self._options, self._numbering, self._describe_again
            )
            self._senders[queue.partition] = sender
        self._senders[queue.partition].wake()
