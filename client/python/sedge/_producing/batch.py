"""A batch from its first record until its outcome is known."""

import math
from time import monotonic, time
from typing import NamedTuple, Protocol

from .._runtime.io_thread import IoThread
from .._runtime.logs import log_relay
from .._runtime.promise import Promise
from .._wire.batches import Body, Row
from ..errors import SedgeError
from ..records import TopicPartition


class Stored(NamedTuple):
    offset: int | None
    copies: int


class BatchOwner(Protocol):
    @property
    def io(self) -> IoThread: ...

    def on_awaited(self, batch: OutgoingBatch) -> None:
        """The application waits for one of the batch's records."""

    def on_failure_seen(self, batch: OutgoingBatch, index: int) -> None:
        """The application has learnt that this record failed."""


class OutgoingBatch:
    """The accumulator's lock guards it until it is sealed. After that only the I/O thread changes it."""

    def __init__(self, owner: BatchOwner, partition: TopicPartition, linger: float, delivery_timeout: float) -> None:
        now = monotonic()
        self.owner = owner
        self.partition = partition
        self.send_at = now + linger
        self.is_hurried = False
        self.deadline = now + delivery_timeout
        self.outcome: Promise[Stored | SedgeError] = Promise()
        self.is_echo = log_relay.is_caller()
        """Its first record is a message of this package, which a log handler has sent."""

        # While it fills:
        self.rows: list[Row] = []
        self.needs_version_2 = False
        self.base_timestamp_ms = int(time() * 1000)
        self.reserved_bytes = 0
        """The batch's share of the producer's buffer."""
        self.free_bytes = 0
        """The part of that share that no record uses yet."""

        # Once it is sealed:
        self.body: Body | None = None
        self.count = 0

        # Once it is sent:
        self.encoded = b""
        self.number = 0
        self.first_sent_at = math.inf
        self.maybe_stored = False
