"""Converts the parts of a record to what a batch holds."""

from collections.abc import Mapping, Sequence

from .._arguments import check_text, wrong_type
from .._wire import limits
from ..errors import RecordTooLargeError

Data = bytes | bytearray | memoryview | str
Headers = Mapping[str, Data] | Sequence[tuple[str, Data]]

# Upper bounds of msgpack's framing, which keep a batch within its topic's limit.
RECORD_FRAMING_BYTES = 20
_HEADER_FRAMING_BYTES = 14


def to_bytes(name: str, data: object, hint: str = "") -> bytes:
    """Copies mutable data, so the caller may reuse it."""
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, bytes | bytearray | memoryview):
        return bytes(data)
    raise TypeError(f"{wrong_type(name, 'bytes or str', data)}{hint}")


def to_header_pairs(headers: Headers) -> tuple[list[tuple[str, bytes]], int]:
    """Returns the pairs, and an upper bound of their encoded size."""
    entries = list(headers.items()) if isinstance(headers, Mapping) else headers
    if not isinstance(entries, list | tuple):
        raise wrong_type("headers", "a dict or a list of (name, value) pairs", headers)
    if len(entries) > limits.RECORD_HEADERS:
        raise RecordTooLargeError(f"a record has {len(entries)} headers; the limit is {limits.RECORD_HEADERS}")
    pairs, size = [], 0
    for entry in entries:
        if not isinstance(entry, list | tuple) or len(entry) != 2:
            raise wrong_type("each header", "a (name, value) pair", entry)
        name, value = check_text("a header's name", entry[0]), to_bytes("a header's value", entry[1])
        pairs.append((name, value))
        size += len(name.encode()) + len(value) + _HEADER_FRAMING_BYTES
    return pairs, size
