"""Record batches: section 5 of the protocol."""

import struct
from collections.abc import Callable, Iterator, Sequence
from itertools import islice, repeat
from operator import add, itemgetter
from typing import Any, NamedTuple

import msgpack
from crc32c import crc32c

from ..errors import CorruptBatchError
from ..records import Record
from . import limits
from .compression import decompress

_LEADER_PART = struct.Struct("<IIQQII")  # size, crc, base_offset, append_time_ms, epoch, leader_crc
_PRODUCER_PART = struct.Struct("<BBHIQIIQQ")  # version to max_timestamp_ms
_LEADER_CRC_RANGE = slice(8, 28)
_VERSION = 1
# Few enough that decoding a piece does not trigger the garbage collector, which starts at 700 new objects.
_RECORDS_PER_PIECE = 300
_BYTES_OR_NONE = {bytes, type(None)}
_new_tuple: Callable[..., Record] = tuple.__new__  # skips the Python code of a NamedTuple's constructor

HEADER_BYTES = _LEADER_PART.size + _PRODUCER_PART.size
SEQUENCE_MODULUS = 1 << 31

Row = tuple[Any, ...]
"""A record as the protocol has it: (timestamp_delta, key, value) or (timestamp_delta, key, value, headers)."""


class Body(NamedTuple):
    """The records of a batch that is being sent."""

    data: bytes | memoryview
    codec: int
    records: int
    base_timestamp_ms: int
    max_timestamp_ms: int


class Batch(NamedTuple):
    """A fetched batch whose checksums are verified."""

    base_offset: int
    end_offset: int
    epoch: int
    codec: int
    base_timestamp_ms: int
    body: memoryview


def encode_rows(packer: msgpack.Packer, rows: Sequence[Row], base_timestamp_ms: int) -> Body:
    # One call packs all rows as an array, whose own header is not part of the body.
    data = memoryview(packer.pack(rows))[len(packer.pack_array_header(len(rows))) :]
    return Body(data, 0, len(rows), base_timestamp_ms, base_timestamp_ms + max(map(itemgetter(0), rows)))


def encode_batch(body: Body, producer_id: int, producer_epoch: int, sequence: int) -> bytes:
    timestamps = body.base_timestamp_ms, body.max_timestamp_ms
    part = _PRODUCER_PART.pack(
        _VERSION, body.codec, 0, body.records, producer_id, producer_epoch, sequence, *timestamps
    )
    crc = crc32c(body.data, crc32c(part))
    return b"".join((_LEADER_PART.pack(HEADER_BYTES + len(body.data), crc, 0, 0, 0, 0), part, body.data))


def split_batches(frame: bytes) -> Iterator[Batch]:
    """The batches in a body frame of a fetch response. Raises CorruptBatchError."""
    rest = memoryview(frame)
    while rest:
        if len(rest) < HEADER_BYTES:
            raise CorruptBatchError("a batch header is incomplete")
        size, crc, base_offset, _, epoch, leader_crc = _LEADER_PART.unpack_from(rest)
        version, codec, _, count, _, _, _, base_timestamp_ms, _ = _PRODUCER_PART.unpack_from(rest, _LEADER_PART.size)
        if not HEADER_BYTES <= size <= len(rest):
            raise CorruptBatchError(f"a batch claims {size} bytes, and {len(rest)} remain")
        if crc32c(rest[_LEADER_CRC_RANGE]) != leader_crc or crc32c(rest[_LEADER_PART.size : size]) != crc:
            raise CorruptBatchError("a batch has a wrong checksum")
        if version != _VERSION or not 1 <= count <= limits.RECORDS_PER_BATCH:
            raise CorruptBatchError(f"a batch has version {version} and {count} records")
        yield Batch(base_offset, base_offset + count, epoch, codec, base_timestamp_ms, rest[HEADER_BYTES:size])
        rest = rest[size:]


def decode_records(batch: Batch, topic: str, partition: int, from_offset: int) -> Iterator[list[Record]]:
    """Yields the records from that offset on, in pieces that are not empty. Raises CorruptBatchError."""
    data = decompress(batch.codec, batch.body)
    # raw=True, because a key or a value may be a msgpack str that is not UTF-8.
    unpacker = msgpack.Unpacker(
        raw=True, use_list=False, max_buffer_size=len(data) + 1, max_array_len=limits.RECORD_HEADERS, max_map_len=0
    )
    unpacker.feed(data)
    for first in range(batch.base_offset, batch.end_offset, _RECORDS_PER_PIECE):
        offsets = range(first, min(first + _RECORDS_PER_PIECE, batch.end_offset))
        try:
            records = _to_records(list(islice(unpacker, len(offsets))), batch, topic, partition, offsets)
            if len(records) < len(offsets) or (offsets.stop == batch.end_offset and unpacker.tell() != len(data)):
                raise ValueError("it has more or fewer records than its header says")
        except (TypeError, ValueError, LookupError, OverflowError, msgpack.UnpackException) as error:
            raise CorruptBatchError(f"the batch at offset {batch.base_offset} is invalid: {error}") from error
        if from_offset < offsets.stop:
            del records[: max(0, from_offset - first)]
            yield records


def _to_records(rows: list[Row], batch: Batch, topic: str, partition: int, offsets: range) -> list[Record]:
    """Works on whole columns, which keeps the loop over the records out of Python."""
    widths = set(map(len, rows))
    if not widths <= {3, 4}:
        raise ValueError("a record has the wrong number of elements")
    deltas, keys, values = (list(map(itemgetter(column), rows)) for column in range(3))
    if set(map(type, deltas)) != {int} or not {*map(type, keys), *map(type, values)} <= _BYTES_OR_NONE:
        raise ValueError("a record has an element of the wrong type")
    headers = map(_decode_headers, rows) if 4 in widths else repeat(())
    timestamps = map(add, deltas, repeat(batch.base_timestamp_ms))
    columns = zip(repeat(topic), repeat(partition), offsets, keys, values, headers, timestamps)
    return list(map(_new_tuple, repeat(Record), columns))


def _decode_headers(row: Row) -> tuple[tuple[str, bytes], ...]:
    if len(row) == 3:
        return ()
    headers = tuple([(str(name, "utf-8"), value) for name, value in row[3]])
    for _, value in headers:
        if type(value) is not bytes:
            raise ValueError("a header value is not bytes")
    return headers
