"""Places in a partition: checking them, and asking the mesh for their offsets."""

import asyncio
from datetime import datetime

from .._arguments import check_int, check_topic, wrong_type
from .._net.router import Router
from ..records import Start, TopicPartition

_LOOKUPS_AT_ONCE = 256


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


async def resolve_start(router: Router, partition: TopicPartition, start: Start) -> int:
    if isinstance(start, datetime):
        return await _list_offset(router, partition, max(0, round(start.timestamp() * 1000)))
    if isinstance(start, str):
        return await _list_offset(router, partition, "start" if start == "beginning" else "end")
    if start >= 0:
        return start
    return max(await _list_offset(router, partition, "start"), await _list_offset(router, partition, "end") + start)


async def resolve_all(router: Router, partitions: list[TopicPartition], start: Start) -> dict[TopicPartition, int]:
    offsets: dict[TopicPartition, int] = {}
    for first in range(0, len(partitions), _LOOKUPS_AT_ONCE):
        part = partitions[first : first + _LOOKUPS_AT_ONCE]
        offsets.update(
            zip(part, await asyncio.gather(*(resolve_start(router, each, start) for each in part)), strict=True)
        )
    return offsets


async def _list_offset(router: Router, partition: TopicPartition, at: str | int) -> int:
    fields = {"topic": partition.topic, "partition": partition.partition, "at": at}
    return (await router.call("list_offsets", fields, partition=partition, expects_topic=True)).fields.get(
        "offset", int
    )
