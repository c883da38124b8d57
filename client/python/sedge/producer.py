"""The blocking producer."""

from __future__ import annotations

from collections.abc import Sequence
from types import TracebackType

from ._consuming.offsets import Metadata
from ._producing.base import MUST_WAIT, ProducerBase
from ._producing.futures import DeliveryFuture
from ._producing.record_parts import Headers
from ._runtime.waiting import BlockingWaiter, run_blocking
from ._transactions.base import TransactionBase
from .consumer import Consumer


class Producer(ProducerBase[DeliveryFuture]):
    """Publishes records in batches. Each partition stores them once and in order, also across failovers. Thread-safe.

    with sedge.Producer("127.0.0.1:7701") as producer:
        delivery = producer.send("readings", b"71.5", key=b"boiler").result()
    """

    _waiter_type = BlockingWaiter
    _future_type = DeliveryFuture

    def send(
        self,
        topic: str,
        value: object = None,
        key: object = None,
        headers: Headers | None = None,
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> DeliveryFuture:
        """Accepts a record for sending. If this raises a SedgeError, the record was not accepted.

        Without a serializer, `value` and `key` are bytes-like, str (sent as UTF-8) or None. The call waits only for
        a topic's first description, and while the buffer is full.
        """
        if self._value_serializer is not None and value is not None:
            value = self._value_serializer(value)
        if self._key_serializer is not None and key is not None:
            key = self._key_serializer(key)
        try:
            return self._accumulator.append(topic, value, key, headers, partition, timestamp_ms)
        except MUST_WAIT:
            pass
        return run_blocking(self._append_waiting(topic, value, key, headers, partition, timestamp_ms))

    def transaction(self, *consumers: Consumer) -> Transaction:
        """For a `with` block, whose records take effect together with the consumers' offsets, or not at all.

        The producer needs `transactional_id`, and each consumer a `group` and `auto_commit=False`.
        """
        return Transaction(self, consumers)

    def flush(self, timeout: float | None = None) -> None:
        """Waits for all records sent until now.

        Raises TimedOutError if some are still pending after `timeout` seconds; the producer keeps trying. Otherwise
        raises the error of the first failed record whose future the application has not looked at.
        """
        run_blocking(self._flush(timeout))

    def close(self, timeout: float | None = None) -> None:
        """Flushes, fails the records that are still pending after `timeout` seconds, and raises as flush() does."""
        run_blocking(self._close(timeout))

    def __enter__(self) -> Producer:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        run_blocking(self._exit(error))


class Transaction(TransactionBase):
    """Commits at the end of its `with` block, and aborts if an exception ends the block.

        with producer.transaction(consumer) as transaction:
            for record in consumer.poll(timeout=1):
                transaction.send("alarms", record.value, key=record.key)

    A commit covers all records that the consumers have returned. An abort takes them back to their committed offsets.
    """

    def __init__(self, producer: Producer, consumers: Sequence[Consumer]) -> None:
        super().__init__(producer, consumers)
        self._producer = producer

    def send(
        self,
        topic: str,
        value: object = None,
        key: object = None,
        headers: Headers | None = None,
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> DeliveryFuture:
        """See Producer.send. The future says that the record is stored, not that it is committed."""
        self._check_open()
        return self._producer.send(topic, value, key, headers, partition, timestamp_ms)

    def commit(self, *, metadata: Metadata | None = None) -> None:
        """Waits for the records, and commits before the block ends. `metadata` is that of Consumer.commit.

        Raises:
            TransactionAbortedError: Nothing took effect. Go on with the next transaction.
            FencedError: A newer producer has the transactional id. Stop.
            CommitUnknownError: The mesh did not respond. Call this again, or stop.
            SedgeError: Nothing took effect, and the same records would fail again.
        """
        run_blocking(self._commit(metadata))

    def abort(self) -> None:
        """Aborts without an exception."""
        run_blocking(self._abort())

    def __enter__(self) -> Transaction:
        run_blocking(self._begin())
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        run_blocking(self._exit(error))
