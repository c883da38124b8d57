"""The choice of a record's partition. Keys map to partitions as in libsedge and in Kafka's Java client."""

import itertools
import struct
from collections import defaultdict
from collections.abc import Callable, Iterator

__all__ = ["Partitioner", "RoundRobinPartitioner", "murmur2", "partition_for_key"]

Partitioner = Callable[[str, bytes | None, int], int]
"""Takes the topic, the serialized key and the number of partitions. Returns a partition."""

_SEED = 0x9747B28C
_MULTIPLIER = 0x5BD1E995
_MASK = 0xFFFFFFFF


def murmur2(data: bytes) -> int:
    words, tail = divmod(len(data), 4)
    state = _SEED ^ len(data)
    word: int
    for word in struct.unpack_from(f"<{words}I", data):
        word = word * _MULTIPLIER & _MASK
        state = (state * _MULTIPLIER ^ (word ^ word >> 24) * _MULTIPLIER) & _MASK
    if tail:
        state = (state ^ int.from_bytes(data[-tail:], "little")) * _MULTIPLIER & _MASK
    state = (state ^ state >> 13) * _MULTIPLIER & _MASK
    return state ^ state >> 15


def partition_for_key(key: bytes, partitions: int) -> int:
    return (murmur2(key) & 0x7FFFFFFF) % partitions


class RoundRobinPartitioner:
    """Sends each record without a key to the next partition. The default moves on only after each batch."""

    def __init__(self) -> None:
        self._counters: defaultdict[str, Iterator[int]] = defaultdict(itertools.count)

    def __call__(self, topic: str, key: bytes | None, partitions: int) -> int:
        return next(self._counters[topic]) % partitions if key is None else partition_for_key(key, partitions)
