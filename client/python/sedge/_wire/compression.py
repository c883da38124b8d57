"""The codecs of batch bodies."""

import lz4.frame
import zstandard

from ..errors import CorruptBatchError
from . import limits

NONE, ZSTD, LZ4 = 0, 1, 2
CODECS = {None: NONE, "none": NONE, "zstd": ZSTD, "lz4": LZ4}
_ZSTD_LEVEL = 1


def compress(codec: int, body: bytes | memoryview) -> tuple[int, bytes | memoryview]:
    """Returns the codec used and the result. A body that does not shrink stays as it is, so it still fits its topic."""
    if codec == NONE:
        return NONE, body
    compressed: bytes = zstandard.compress(body, _ZSTD_LEVEL) if codec == ZSTD else lz4.frame.compress(body)
    return (codec, compressed) if len(compressed) < len(body) else (NONE, body)


def decompress(codec: int, body: memoryview) -> bytes | memoryview:
    """Never produces more than the protocol's limit. Raises CorruptBatchError."""
    if codec == NONE:
        return body
    if codec not in (ZSTD, LZ4):
        raise CorruptBatchError(f"a batch has the unknown codec {codec}")
    try:
        expanded = _expand_zstd(body) if codec == ZSTD else _expand_lz4(body)
    except (zstandard.ZstdError, RuntimeError) as error:
        raise CorruptBatchError(f"a batch does not decompress: {error}") from error
    if expanded is None:
        raise CorruptBatchError(f"a batch is incomplete, or expands to more than {limits.DECOMPRESSED_BYTES} bytes")
    return expanded


def _expand_zstd(body: memoryview) -> bytes | None:
    # max_output_size applies only to frames that do not declare their size.
    if zstandard.frame_content_size(body) > limits.DECOMPRESSED_BYTES:
        return None
    return zstandard.ZstdDecompressor().decompress(body, max_output_size=limits.DECOMPRESSED_BYTES)


def _expand_lz4(body: memoryview) -> bytes | None:
    decompressor = lz4.frame.LZ4FrameDecompressor()
    expanded: bytes = decompressor.decompress(bytes(body), max_length=limits.DECOMPRESSED_BYTES)
    return expanded if decompressor.eof else None
