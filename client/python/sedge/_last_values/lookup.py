"""The request get_key."""

from typing import NamedTuple

from .._net.router import Router
from .._wire.fields import Fields
from ..errors import ProtocolError
from ..records import Origin, Record


class Version(int):
    """The offset of a key's value. It knows the record's epoch too, since a log that loses records reuses offsets."""

    epoch = 0

    @classmethod
    def of(cls, offset: int, epoch: int) -> Version:
        version = cls(offset)
        version.epoch = epoch
        return version


class Found(NamedTuple):
    record: Record | None
    """The key's last record, which may be a tombstone."""
    value_offsets: dict[int, int]
    """By partition, where the key's last record there has a value. Several only after the topic has grown."""
    partitions: int


async def look_up(router: Router, topic: str, key: bytes) -> Found:
    return decode_found(topic, (await router.call("get_key", {"topic": topic, "key": key}, expects_topic=True)).fields)


def decode_found(topic: str, fields: Fields) -> Found:
    record = None if fields.optional("record", dict) is None else _decode_record(topic, fields.child("record"))
    offsets = {each.get("partition", int): each.get("offset", int) for each in fields.children("values")}
    if (partitions := fields.get("partitions", int)) == 0:
        raise ProtocolError("the node's response describes a topic without partitions")
    return Found(record, offsets, partitions)


def _decode_record(topic: str, fields: Fields) -> Record:
    return Record(
        topic=topic,
        partition=fields.get("partition", int),
        offset=Version.of(fields.get("offset", int), fields.get("epoch", int, 0)),
        key=fields.get("key", bytes),
        value=fields.optional("value", bytes),
        headers=_decode_headers(fields),
        timestamp_ms=fields.get("timestamp_ms", int),
        origin=None if fields.optional("origin", dict) is None else _decode_origin(fields.child("origin")),
    )


def _decode_headers(record: Fields) -> tuple[tuple[str, bytes | None], ...]:
    return tuple((name, value) for name, value in record.rows("headers", str, bytes, nullable_from=1))


def _decode_origin(fields: Fields) -> Origin:
    mesh, topic = fields.get("mesh_id", str), fields.get("topic", str)
    return Origin(mesh, topic, fields.get("partition", int), fields.get("offset", int))
