"""Real text for tests that need a lot of it."""

import itertools
import pathlib

SOURCES = pathlib.Path("/usr/include")


def lines_of_this_machine():
    """(file, line) of headers that are installed here, over again if they are few."""
    files = sorted(path for path in SOURCES.rglob("*.h") if path.is_file())
    assert files, "no headers to read"
    for path in itertools.cycle(files):
        name = str(path.relative_to(SOURCES)).encode()
        for line in path.read_bytes().splitlines():
            yield name, line.replace(b"\r", b"").replace(b"\n", b"")
