"""Converts the parts of a record to what a batch holds."""

from collections.abc import Mapping, Sequence

from .._arguments import check_text, wrong_type
from .._wire import limits
from ..errors import RecordTooLargeError

Data = bytes | bytearray | memoryview | str
Headers = Mapping[str, Data | None] | Sequence[tuple[str, Data | None]]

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


def to_header_pairs(headers: Headers) -> tuple[list[tuple[str, bytes | None]], int, bool]:
    """Returns the pairs, an upper bound of their encoded size, and whether they need a batch of version 2."""
    entries = list(headers.items()) if isinstance(headers, Mapping) else headers
    if not isinstance(entries, list | tuple):
        raise wrong_type("headers", "a dict or a list of (name, value) pairs", headers)
    if len(entries) > (most := limits.VERSION_2_RECORD_HEADERS):
        raise RecordTooLargeError(f"a record has {len(entries)} headers; the limit is {most}")
    pairs, size, needs_version_2 = [], 0, len(entries) > limits.RECORD_HEADERS
    for entry in entries:
        if not isinstance(entry, list | tuple) or len(entry) != 2:
            raise wrong_type("each header", "a (name, value) pair", entry)
        name = check_text("a header's name", entry[0])
        value = None if entry[1] is None else to_bytes("a header's value", entry[1])
        pairs.append((name, value))
        size += len(name.encode()) + len(value or b"") + _HEADER_FRAMING_BYTES
        needs_version_2 |= value is None
    return pairs, size, needs_version_2
