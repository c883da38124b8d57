"""Which of a key's records in two partitions is the later one. The nodes decide a get in the same way.

A topic only gains partitions, so a key that belongs into one partition only under higher counts than into the other was
written there later. Where the counts do not decide, or the records were first stored in two topics, the timestamps do.
"""

from collections.abc import Sequence
from typing import NamedTuple

from ..descriptions import TopicInfo
from ..partitioners import murmur2
from ..records import Record


class Sighting(NamedTuple):
    """The last record of a key in one partition."""

    partition: int
    timestamp_ms: int
    source: tuple[str, str] | None
    """The mesh and the topic that a link has copied it from."""


def sighting_of(record: Record) -> Sighting:
    return Sighting(record.partition, record.timestamp_ms, None if record.origin is None else record.origin[:2])


def partition_counts(topic: TopicInfo) -> list[int]:
    """The numbers of partitions that the topic is known to have had, with the present one."""
    present = len(topic.partitions)
    counts: list[int] = []
    for run in topic.config.get("grown_from", "").split(","):
        first, _, last = run.partition("-")
        if first.isdecimal():
            counts += range(int(first), min(int(last or first) + 1, present))
    return [*counts, present]


def is_later(key: bytes, one: Sighting, other: Sighting, counts: Sequence[int]) -> bool:
    key_hash = murmur2(key) & 0x7FFFFFFF  # as in partition_for_key
    least, greatest = _counts_for(key_hash, one.partition, counts)
    other_least, other_greatest = _counts_for(key_hash, other.partition, counts)
    if one.source == other.source and (least > other_greatest > 0 or other_least > greatest > 0):
        return least > other_greatest
    return (one.timestamp_ms, greatest, one.partition) > (other.timestamp_ms, other_greatest, other.partition)


def is_stray(record: Record, counts: Sequence[int]) -> bool:
    """Whether none of the counts puts the key into its partition."""
    return _counts_for(murmur2(record.key) & 0x7FFFFFFF, record.partition, counts) == (0, 0)


def _counts_for(key_hash: int, partition: int, counts: Sequence[int]) -> tuple[int, int]:
    """The least and the greatest number of partitions under which the key belongs into this one; 0 if there is none."""
    fitting = [each for each in counts if key_hash % each == partition]
    return (fitting[0], fitting[-1]) if fitting else (0, 0)
