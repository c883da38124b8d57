"""The blocking producer."""

from __future__ import annotations

from types import TracebackType

from ._producing.base import MUST_WAIT, ProducerBase
from ._producing.futures import DeliveryFuture
from ._producing.record_parts import Headers
from ._runtime.waiting import BlockingWaiter, run_blocking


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
