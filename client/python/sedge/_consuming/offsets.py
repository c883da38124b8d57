"""Places in a partition: checking them, and asking the mesh for their offsets."""

import asyncio
from collections.abc import Iterable, Mapping
from datetime import datetime

from .._arguments import check_int, check_text, check_topic, wrong_type
from .._net.router import Router
from .._wire import limits
from ..records import ByPartition, Isolation, Start, TopicPartition

_LOOKUPS_AT_ONCE = 256

Metadata = str | ByPartition[str]
"""The text that a group stores with its offsets: one for all, or one for each partition."""


def check_start(name: str, start: Start) -> Start:
    if isinstance(start, str):
        spellings: dict[str, Start] = {"beginning": "beginning", "earliest": "beginning", "end": "end", "latest": "end"}
        if start not in spellings:
            raise ValueError(f"{name} must be 'beginning', 'end', an int or a datetime, not {start!r}")
        return spellings[start]
    if not isinstance(start, int | datetime):
        raise wrong_type(name, "'beginning', 'end', an int or a datetime", start)
    return start if isinstance(start, datetime) else check_int(name, start, -(2**63))


def check_partition(pair: object) -> TopicPartition:
    if not isinstance(pair, tuple | list) or len(pair) != 2:
        raise wrong_type("a partition", "a (topic, partition) pair", pair)
    return TopicPartition(check_topic(pair[0]), check_int("a partition number", pair[1], 0, 2**32 - 1))


def check_metadata(metadata: Metadata | None, partitions: Iterable[TopicPartition]) -> dict[TopicPartition, str]:
    if metadata is None:
        return {}
    if isinstance(metadata, Mapping):
        texts = {check_partition(pair): check_text("a partition's metadata", text) for pair, text in metadata.items()}
    elif isinstance(metadata, str):
        texts = dict.fromkeys(partitions, metadata)
    else:
        raise wrong_type("metadata", "a str, or a dict from (topic, partition) to a str", metadata)
    if (size := max((len(text.encode()) for text in texts.values()), default=0)) > limits.COMMIT_METADATA_BYTES:
        raise ValueError(f"metadata can have {limits.COMMIT_METADATA_BYTES} bytes, not {size}")
    return texts


async def resolve_start(
    router: Router, partition: TopicPartition, start: Start, isolation: Isolation = "committed"
) -> int:
    async def list_offset(at: str | int) -> int:
        fields = {"topic": partition.topic, "partition": partition.partition, "at": at, "isolation": isolation}
        response = await router.call("list_offsets", fields, partition=partition, expects_topic=True)
        return response.fields.get("offset", int)

    if isinstance(start, datetime):
        return await list_offset(max(0, round(start.timestamp() * 1000)))
    if isinstance(start, str):
        return await list_offset("start" if start == "beginning" else "end")
    if start >= 0:
        return start
    return max(await list_offset("start"), await list_offset("end") + start)


async def resolve_all(
    router: Router, partitions: list[TopicPartition], start: Start, isolation: Isolation = "committed"
) -> dict[TopicPartition, int]:
    offsets: dict[TopicPartition, int] = {}
    for first in range(0, len(partitions), _LOOKUPS_AT_ONCE):
        part = partitions[first : first + _LOOKUPS_AT_ONCE]
        found = await asyncio.gather(*(resolve_start(router, each, start, isolation) for each in part))
        offsets.update(zip(part, found, strict=True))
    return offsets
