"""Which of a key's records in two partitions is the later one. The nodes decide a get in the same way.

A topic only gains partitions, so a key that belongs into one partition only under higher counts than into the other was
written there later. Where the counts do not decide, or the records were first stored in two topics, the timestamps do.
A repeat, which linked meshes store to settle a conflict, stands for the write that it repeats.
"""

import functools
import re
from collections.abc import Sequence
from typing import NamedTuple

from crc32c import crc32c

from ..descriptions import TopicInfo
from ..partitioners import murmur2
from ..records import Record

_RANK_HEADER = "sedge.version"
_RANK = re.compile(rb"\d{1,19}/(\d{1,20})/\d{1,20}/(\d{1,10})")


class Sighting(NamedTuple):
    """The last record of a key in one partition."""

    partition: int
    timestamp_ms: int
    mesh: int | None
    """The tag of the mesh that has stored it first, if it is a copy or a repeat."""
    topic: str | None
    """The topic that a link has copied it from. A repeat does not tell."""


class Past(NamedTuple):
    """What orders a topic's records in two partitions."""

    counts: Sequence[int]
    mesh_id: str


@functools.lru_cache(maxsize=1024)
def mesh_tag(mesh_id: str) -> int:
    """FNV-1a, but never 0."""
    tag = 0xCBF29CE484222325
    for byte in mesh_id.encode():
        tag = (tag ^ byte) * 0x100000001B3 % 2**64
    return max(tag, 1)


def sighting_of(record: Record) -> Sighting:
    if record.headers and (mesh := _repeated_mesh(record)) is not None:
        return Sighting(record.partition, record.timestamp_ms, mesh, None)
    if record.origin is None:
        return Sighting(record.partition, record.timestamp_ms, None, None)
    return Sighting(record.partition, record.timestamp_ms, mesh_tag(record.origin[0]), record.origin[1])


def _repeated_mesh(record: Record) -> int | None:
    """The header holds a checksum, so a program that copies it into its next write makes an ordinary record."""
    rank = _RANK.fullmatch(next((value or b"" for name, value in record.headers if name == _RANK_HEADER), b""))
    if rank is None:
        return None
    of_key = crc32c(record.key or b"")
    checksum = of_key ^ 0xFFFFFFFF if record.value is None else crc32c(record.value, of_key)
    return int(rank[1]) if int(rank[2]) == checksum else None


def partition_counts(topic: TopicInfo) -> list[int]:
    """The numbers of partitions that the topic is known to have had, with the present one."""
    present = len(topic.partitions)
    counts: list[int] = []
    for run in topic.config.get("grown_from", "").split(","):
        first, _, last = run.partition("-")
        if first.isdecimal():
            counts += range(int(first), min(int(last or first) + 1, present))
    return [*counts, present]


def is_later(key: bytes, one: Sighting, other: Sighting, past: Past) -> bool:
    key_hash = murmur2(key) & 0x7FFFFFFF  # as in partition_for_key
    least, greatest = _counts_for(key_hash, one.partition, past.counts)
    other_least, other_greatest = _counts_for(key_hash, other.partition, past.counts)
    if _have_same_source(one, other, mesh_tag(past.mesh_id)) and (
        least > other_greatest > 0 or other_least > greatest > 0
    ):
        return least > other_greatest
    return (one.timestamp_ms, greatest, one.partition) > (other.timestamp_ms, other_greatest, other.partition)


def last_of(key: bytes, sightings: Sequence[Sighting], past: Past) -> Sighting:
    """Three records can replace each other in a circle, so those that are proved earlier drop out first."""
    key_hash, own_mesh = murmur2(key) & 0x7FFFFFFF, mesh_tag(past.mesh_id)
    counts = {each: _counts_for(key_hash, each.partition, past.counts) for each in sightings}

    def is_followed(one: Sighting) -> bool:
        return any(
            counts[other][0] > counts[one][1] > 0 and _have_same_source(one, other, own_mesh) for other in sightings
        )

    return max(
        (each for each in sightings if not is_followed(each)),
        key=lambda each: (each.timestamp_ms, counts[each][1], each.partition),
    )


def _have_same_source(one: Sighting, other: Sighting, own_mesh: int) -> bool:
    has_same_topic = one.topic == other.topic or one.topic is None or other.topic is None
    return (one.mesh or own_mesh) == (other.mesh or own_mesh) and has_same_topic


def is_stray(record: Record, counts: Sequence[int]) -> bool:
    """Whether none of the counts puts the key into its partition."""
    return _counts_for(murmur2(record.key) & 0x7FFFFFFF, record.partition, counts) == (0, 0)


def _counts_for(key_hash: int, partition: int, counts: Sequence[int]) -> tuple[int, int]:
    """The least and the greatest number of partitions under which the key belongs into this one; 0 if there is none."""
    fitting = [each for each in counts if key_hash % each == partition]
    return (fitting[0], fitting[-1]) if fitting else (0, 0)
