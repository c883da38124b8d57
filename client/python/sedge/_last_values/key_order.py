"""Which of a key's records in two partitions is the later one. The nodes decide a get in the same way.

A topic only gains partitions, so a key that belongs into one partition only under higher counts than into the other was
written there later. Where the counts do not decide, the timestamps do.
"""

from collections.abc import Sequence

from ..descriptions import TopicInfo
from ..partitioners import murmur2
from ..records import Record


def partition_counts(topic: TopicInfo) -> list[int]:
    """The numbers of partitions that the topic is known to have had, with the present one."""
    present = len(topic.partitions)
    counts: list[int] = []
    for run in topic.config.get("grown_from", "").split(","):
        first, _, last = run.partition("-")
        if first.isdecimal():
            counts += range(int(first), min(int(last or first) + 1, present))
    return [*counts, present]


def is_later(one: Record, other: Record, counts: Sequence[int]) -> bool:
    key_hash = murmur2(one.key) & 0x7FFFFFFF  # as in partition_for_key
    if not {one.partition, other.partition} <= {key_hash % each for each in counts}:
        counts = range(1, counts[-1] + 1)
    least, greatest = _counts_for(key_hash, one.partition, counts)
    other_least, other_greatest = _counts_for(key_hash, other.partition, counts)
    if least > other_greatest > 0 or other_least > greatest > 0:
        return least > other_greatest
    return (one.timestamp_ms, greatest, one.partition) > (other.timestamp_ms, other_greatest, other.partition)


def _counts_for(key_hash: int, partition: int, counts: Sequence[int]) -> tuple[int, int]:
    """The least and the greatest number of partitions under which the key belongs into this one; 0 if there is none."""
    fitting = [each for each in counts if key_hash % each == partition]
    return (fitting[0], fitting[-1]) if fitting else (0, 0)
