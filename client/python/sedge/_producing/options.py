"""A producer's checked options."""

from dataclasses import dataclass

from ..partitioners import Partitioner


@dataclass(frozen=True)
class ProducerOptions:
    """Times are in seconds."""

    acks: int | str
    idempotent: bool
    codec: int
    linger: float
    batch_bytes: int
    buffer_bytes: int
    blocks_when_full: bool
    delivery_timeout: float
    partitioner: Partitioner | None
