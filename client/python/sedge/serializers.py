"""Serializers and deserializers that match libsedge's. Any other function to or from bytes works too.

Producers and consumers never call them with None, which stays a missing key or a tombstone.
"""

import json
from typing import Any

import msgpack

__all__ = ["from_json", "from_msgpack", "from_text", "to_json", "to_msgpack", "to_text"]


def to_text(text: str) -> bytes:
    return text.encode()


def from_text(data: bytes) -> str:
    return data.decode()


def to_json(value: object) -> bytes:
    """Compact UTF-8. NaN and infinity raise ValueError, because other languages' parsers reject them."""
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False, allow_nan=False).encode()


def from_json(data: bytes) -> Any:
    return json.loads(data)


def to_msgpack(value: object) -> bytes:
    packed: bytes = msgpack.packb(value)
    return packed


def from_msgpack(data: bytes) -> Any:
    return msgpack.unpackb(data, strict_map_key=False)
