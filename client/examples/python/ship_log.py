"""Ships each line of a growing log file, at least once, until SIGINT or SIGTERM.

It also reads the rotated files, such as app.log.1 or app.log-20250301, so it loses nothing if the log is renamed or
copied and truncated, even while this program is down. It does not read compressed files.

Example: python3 ship_log.py logs /var/log/app.log app.state
"""

import argparse
import json
import os
import re
import signal
import socket
import sys
import time
import zlib
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import NamedTuple

import sedge

CHUNK_BYTES = 256 << 10  # A longer line becomes several records.
CHECKED_BYTES = 1024
FORMER_POSITIONS = 16
IDLE_S = 2  # A rotated file that has not changed for this long is complete.


class Position(NamedTuple):
    """How far a file is shipped. The checksum of the bytes before `offset` reveals a truncation or a reused inode."""

    inode: int
    offset: int = 0
    checksum: int = 0


def read_at(fd: int, offset: int) -> tuple[bytes, bytes]:
    """Returns the bytes before and after `offset`, from one read, so that no truncation can fall between them."""
    before = min(offset, CHECKED_BYTES)
    data = os.pread(fd, before + CHUNK_BYTES, offset - before)
    return data[:before], data[before:]


def next_chunk(fd: int, candidates: list[Position], is_complete: bool) -> tuple[Position, bytes, Position]:
    """Continues at the first candidate that fits the file. Returns that position, the new lines, and their end."""
    inode = os.fstat(fd).st_ino
    for _, offset, checksum in [*candidates, Position(inode)]:
        before, chunk = read_at(fd, offset)
        if zlib.crc32(before) == checksum:
            break
    if b"\n" in chunk or not (is_complete or len(chunk) == CHUNK_BYTES):
        chunk = chunk[: chunk.rfind(b"\n") + 1]  # The writer may still finish the last line.
    end = Position(inode, offset + len(chunk), zlib.crc32((before + chunk)[-CHECKED_BYTES:]))
    return Position(inode, offset, checksum), chunk, end


def list_files(log: Path) -> dict[Path, int]:
    """Returns the log and its rotated files, with their inodes."""
    names = re.compile(re.escape(log.name) + r"([.-][0-9][0-9._-]*)?")
    return {Path(entry.path): entry.inode() for entry in os.scandir(log.parent) if names.fullmatch(entry.name)}


def read_lines(log: Path, known: list[Position]) -> tuple[list[bytes], list[Position]]:
    """Returns the oldest lines that are not shipped yet, and the positions to store once they are."""
    listing = list_files(log)
    lines: list[bytes] = []
    positions = []
    with ExitStack() as stack:
        files = []
        for path in listing:
            with suppress(FileNotFoundError):
                fd = stack.enter_context(path.open("rb")).fileno()
                files.append((path == log, os.fstat(fd).st_mtime, fd))
        for is_live, modified, fd in sorted(files):
            is_complete = not is_live and abs(time.time() - modified) > IDLE_S
            candidates = [position for position in known if position.inode == os.fstat(fd).st_ino][:1]
            if not is_live:
                if not candidates and not is_complete:
                    return [], known  # It may be a copy of the log that is still being written.
                # A copy has a new inode, and continues where its original was.
                candidates += sorted(known, key=lambda position: -position.offset)
            start, chunk, end = next_chunk(fd, candidates, is_complete)
            if chunk and not lines:
                lines, start = chunk.removesuffix(b"\n").split(b"\n"), end
            positions.append(start)
    if list_files(log) != listing:
        return [], known  # A rotation happened meanwhile.
    # The latest former positions stay, because a copy can be shorter than what was shipped from its original.
    return lines, positions + [position for position in known if position not in positions][:FORMER_POSITIONS]


def save(state: Path, positions: list[Position]) -> None:
    """Replaces the file atomically. If a power cut undoes that, some lines are only shipped again."""
    temporary = state.with_name(state.name + ".new")
    with temporary.open("w") as file:
        json.dump(positions, file)
        file.flush()
        os.fsync(file.fileno())
    temporary.replace(state)


def ship(producer: sedge.Producer, topic: str, log: Path, state: Path) -> None:
    key = f"{socket.gethostname()}:{log.absolute()}"  # One key means one partition, which keeps the lines in order.
    known = [Position(*fields) for fields in json.loads(state.read_text())] if state.exists() else []
    while True:
        lines, positions = read_lines(log, known)
        for line in lines:
            producer.send(topic, line, key=key)
        producer.flush()  # The positions advance only after the mesh has acknowledged every line.
        if positions != known:
            save(state, known := positions)
        if not lines:
            time.sleep(0.2)


def main(topic: str, log: Path, state: Path) -> None:
    while True:
        try:
            with sedge.Producer(compression="zstd") as producer:
                ship(producer, topic, log, state)
        except sedge.RetriableError as error:
            print(f"{error}; trying again", file=sys.stderr)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("topic")
    parser.add_argument("log", type=Path)
    parser.add_argument("state", type=Path, help="the file that stores how far the log is shipped")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # raises KeyboardInterrupt, as SIGINT does
    try:
        main(**vars(parser.parse_args()))
    except KeyboardInterrupt:
        pass
    except (sedge.SedgeError, OSError) as error:
        sys.exit(str(error))
