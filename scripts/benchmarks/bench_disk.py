"""The disk's rate into a file that did not exist before."""

import os
import tempfile
import time

PIECE_BYTES = 1 << 20


def new_file_mb_per_s(directory: str, total_bytes: int) -> float:
    """Appends pieces of 1 MB to a new file, each followed by fdatasync."""
    piece = os.urandom(PIECE_BYTES)
    pieces = max(1, total_bytes // PIECE_BYTES)
    with tempfile.TemporaryFile(dir=directory) as file:
        began = time.monotonic()
        for index in range(pieces):
            os.pwrite(file.fileno(), piece, index * PIECE_BYTES)
            os.fdatasync(file.fileno())
        return pieces * PIECE_BYTES / 1e6 / (time.monotonic() - began)
