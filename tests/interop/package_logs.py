"""The input of all scenarios: the logs of this machine's package manager."""

import gzip
from pathlib import Path

MIN_LINES = 2_000
MAX_LINES = 10_000
# In order of preference. Containers often have no logs, but every Debian system has the list of its packages.
SOURCES = ("log/dpkg.log*", "log/apt/history.log*", "lib/dpkg/status")


class TooFewLines(Exception):
    pass


def lines_of(path: Path) -> list[str]:
    """The lines that have a word, with single spaces between the words. An unreadable file has none."""
    try:
        content = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
    except OSError, EOFError:
        return []
    return [" ".join(words) for line in content.decode(errors="replace").splitlines() if (words := line.split())]


def read_lines(var: Path = Path("/var")) -> tuple[list[str], list[Path]]:
    """Returns the lines, and the files that they come from."""
    lines: list[str] = []
    used = []
    for path in (path for pattern in SOURCES for path in sorted(var.glob(pattern))):
        if path.suffix not in (".xz", ".bz2", ".zst") and (found := lines_of(path)):
            lines += found
            used.append(path)
        if len(lines) >= MIN_LINES:
            return lines[:MAX_LINES], used
    places = ", ".join(str(var / pattern) for pattern in SOURCES)
    raise TooFewLines(f"the scenarios need {MIN_LINES} lines of input, and found {len(lines)} in {places}")
