"""The producer on the application's side."""

import math
from collections.abc import Callable
from time import monotonic
from typing import Any, Literal

from .._arguments import check_callables, check_choice, check_free_name, check_int, check_seconds, check_topic
from .._net.keys import KeyPath
from .._net.router import Router
from .._net.target import Nodes
from .._runtime.client import DEFAULT_TIMEOUT_S, Client
from .._transactions.transactor import Transactor
from .._wire import limits
from .._wire.compression import CODECS
from ..errors import BufferFullError, InvalidRecordError, RecordTooLargeError, UnknownPartitionError
from ..partitioners import Partitioner
from .accumulator import BufferFull, TopicNotDescribed
from .futures import BaseDeliveryFuture
from .options import ProducerOptions
from .record_parts import Data, Headers
from .service import ProducerService

MUST_WAIT = (TopicNotDescribed, BufferFull, RecordTooLargeError, UnknownPartitionError, InvalidRecordError)
"""After these, send() continues with _append_waiting(). The last three may come from an outdated description."""

_DESCRIBE_AGAIN_AFTER_S = 1.0
_INTERRUPTED_CLOSE_S = 2.0


class ProducerBase[FutureT: BaseDeliveryFuture](Client):
    _future_type: type[FutureT]

    def __init__(
        self,
        nodes: Nodes = None,
        *,
        acks: Literal["all", 1, 0] = "all",
        idempotent: bool = True,
        transactional_id: str | None = None,
        transaction_timeout_ms: int = 60_000,
        compression: Literal["zstd", "lz4", "none"] | None = None,
        linger_ms: int = 5,
        batch_bytes: int = 256 << 10,
        buffer_bytes: int = 32 << 20,
        when_full: Literal["block", "raise"] = "block",
        delivery_timeout_ms: int = 120_000,
        partitioner: Partitioner | None = None,
        key_serializer: Callable[[Any], Data] | None = None,
        value_serializer: Callable[[Any], Data] | None = None,
        mesh_key: KeyPath | None = None,
        identity: KeyPath | None = None,
        direct: bool = True,
        timeout: float = DEFAULT_TIMEOUT_S,
    ) -> None:
        """Returns at once; the first send() connects.

        Args:
            nodes: "host:port", several separated by commas, or a list. One reachable node is enough. Without it,
                the client reads SEDGE_NODES (or uses 127.0.0.1:7701), SEDGE_MESH_KEY and SEDGE_IDENTITY.
            acks: Wait for "all" in-sync replicas, for the leader (1), or only until the node has read the batch (0).
            idempotent: Store each record once despite retries. Ignored with acks=0.
            transactional_id: Send records in transactions. The first one fences the id's earlier producer.
            transaction_timeout_ms: The mesh aborts a transaction this long after its first batch.
            compression: The codec of the batches.
            linger_ms: How long a batch waits for more records. Waiting for a record's future ends that time.
            batch_bytes: A batch is sent when it has this size, or the topic's max_batch_bytes if that is less.
            buffer_bytes: The limit for unacknowledged records.
            when_full: At that limit, send() waits for up to delivery_timeout_ms, or raises BufferFullError.
            delivery_timeout_ms: A record that keeps failing is given up this long after send(). The requests
                that begin and commit a transaction are retried for as long.
            partitioner: Replaces the default, which hashes keys and spreads other records batch by batch.
            key_serializer: Converts a key that is not None to bytes.
            value_serializer: Converts a value that is not None to bytes.
            mesh_key: The path of the mesh's public key file.
            identity: The path of the user's secret key file.
            direct: Connect to the partitions' leaders. If false, one node forwards everything.
            timeout: The seconds that the first send() to a topic waits for its description.
        """
        super().__init__("producer", nodes, mesh_key, identity, timeout)
        check_choice("acks", acks, ("all", 1, 0))
        check_choice("compression", compression, CODECS)
        check_choice("when_full", when_full, ("block", "raise"))
        check_callables(partitioner=partitioner, key_serializer=key_serializer, value_serializer=value_serializer)
        self._options = ProducerOptions(
            acks=acks if acks == "all" else int(acks),
            idempotent=idempotent and acks != 0,
            codec=CODECS[compression],
            linger=check_int("linger_ms", linger_ms) / 1000,
            batch_bytes=min(check_int("batch_bytes", batch_bytes, 1), limits.BATCH_BYTES),
            buffer_bytes=check_int("buffer_bytes", buffer_bytes, 1),
            blocks_when_full=when_full == "block",
            delivery_timeout=check_int("delivery_timeout_ms", delivery_timeout_ms, linger_ms + 1) / 1000,
            partitioner=partitioner,
        )
        self._key_serializer, self._value_serializer = key_serializer, value_serializer
        router = self._new_router(direct)
        self._service = ProducerService(self._io, router, self._options, self._future_type)
        self._accumulator = self._service.accumulator
        self._transactor: Transactor | None = None
        if transactional_id is not None:
            self._transactor = self._new_transactor(router, transactional_id, transaction_timeout_ms)
        self._io.flush = self._service.flush
        self._start_io(self._transactor or self._service)

    def _new_transactor(self, router: Router, name: str, timeout_ms: int) -> Transactor:
        if self._options.acks != "all" or not self._options.idempotent:
            raise ValueError('transactional_id= needs acks="all" and idempotent=True')
        check_free_name("transactional_id", name)
        bounds = limits.MIN_TRANSACTION_TIMEOUT_MS, limits.MAX_TRANSACTION_TIMEOUT_MS
        check_int("transaction_timeout_ms", timeout_ms, *bounds)
        return Transactor(self._io, router, self._service, name, timeout_ms, self._options.delivery_timeout)

    async def _append_waiting(
        self,
        topic: str,
        value: object,
        key: object,
        headers: Headers | None,
        partition: int | None,
        timestamp_ms: int | None,
    ) -> FutureT:
        deadline = monotonic() + (self._options.delivery_timeout if self._options.blocks_when_full else 0)
        has_described = False
        while True:
            try:
                return self._accumulator.append(topic, value, key, headers, partition, timestamp_ms)
            except TopicNotDescribed:
                space_freed = None
            except BufferFull as full:
                space_freed = full.space_freed
            except (RecordTooLargeError, UnknownPartitionError, InvalidRecordError) as error:
                # The topic may have grown a moment ago, so a missing partition is always worth one look.
                is_first_look = isinstance(error, UnknownPartitionError) and not has_described
                is_recent = self._accumulator.description_age(topic) < _DESCRIBE_AGAIN_AFTER_S
                if (is_recent and not is_first_look) or self._io.would_deadlock():
                    raise
                space_freed = None
            if space_freed is None:
                await self._run(self._service.describe(check_topic(topic)))
                has_described = True
            elif monotonic() >= deadline or not await self._waiter.wait(space_freed, deadline - monotonic()):
                raise BufferFullError(f"the producer's buffer of {self._options.buffer_bytes} bytes is full")

    async def _flush(self, timeout: float | None) -> None:
        await self._run(self._service.flush(check_seconds("timeout", timeout)))
        await self._wait_for_relays()
        self._accumulator.failures.raise_and_forget()

    async def _close(self, timeout: float | None) -> None:
        grace = check_seconds("timeout", timeout)
        try:
            await self._stop_io(grace)
        except BaseException:
            self._io.close(_INTERRUPTED_CLOSE_S)
            raise
        if not self._io.is_forked:
            self._accumulator.failures.raise_and_forget()

    async def _exit(self, error: BaseException | None) -> None:
        if error is None or (isinstance(error, SystemExit) and not error.code):
            await self._close(None)
        else:  # Failed records are logged. Raising for them would hide the application's own exception.
            await self._stop_io(math.inf if isinstance(error, Exception | SystemExit) else _INTERRUPTED_CLOSE_S)
