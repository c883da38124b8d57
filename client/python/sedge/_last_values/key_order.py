"""Which of a key's records in two partitions is the later one. The nodes decide a get in the same way.

A topic only gains partitions, so a key that belongs into one partition only under higher counts than into the other was
written there later. Where the counts do not decide, the timestamps do.
"""

from ..partitioners import murmur2
from ..records import Record


def is_later(one: Record, other: Record, partitions: int) -> bool:
    key_hash = murmur2(one.key) & 0x7FFFFFFF  # as in partition_for_key
    least, greatest = _counts_for(key_hash, one.partition, partitions)
    other_least, other_greatest = _counts_for(key_hash, other.partition, partitions)
    if least > other_greatest > 0 or other_least > greatest > 0:
        return least > other_greatest
    return (one.timestamp_ms, greatest, one.partition) > (other.timestamp_ms, other_greatest, other.partition)


def _counts_for(key_hash: int, partition: int, partitions: int) -> tuple[int, int]:
    """The least and the greatest number of partitions under which the key belongs into this one; 0 if there is none."""
    counts = [each for each in range(partition + 1, partitions + 1) if key_hash % each == partition]
    return (counts[0], counts[-1]) if counts else (0, 0)
