"""Runs the parts of the release check, and prints a table of their results."""

import argparse
import subprocess
import sys
import time
from fnmatch import fnmatchcase
from pathlib import Path

from .parts import ROOT, Parts, all_parts


def matching(parts: Parts, patterns: list[str]) -> Parts:
    """A pattern is a part's name, the group before its dot, or has wildcards."""

    def matches(name: str, pattern: str) -> bool:
        return fnmatchcase(name, pattern) or name.startswith(f"{pattern}.")

    for pattern in patterns:
        if not any(matches(name, pattern) for name in parts):
            raise SystemExit(f"release_check: there is no part '{pattern}'; --list names them")
    return {name: command for name, command in parts.items() if any(matches(name, each) for each in patterns)}


def run(parts: Parts, logs: Path) -> bool:
    """Prints a row as each part ends. True if all have passed."""
    logs.mkdir(parents=True, exist_ok=True)
    width, have_passed = max(map(len, parts)), True
    for name, command in parts.items():
        began, log_path = time.monotonic(), logs / f"{name}.log"
        print(name.ljust(width), end="", flush=True)
        with log_path.open("wb") as log:
            code = subprocess.call(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        verdict = "passed" if code == 0 else f"FAILED: see {log_path}"
        print(f"  {(time.monotonic() - began) / 60:5.1f} min  {verdict}", flush=True)
        have_passed = have_passed and code == 0
    return have_passed


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="scripts/release_check",
        description="Runs all that CI leaves out. It needs root and a machine without other load, "
        "and exits with 0 only if every part has passed.",
        epilog="example: scripts/release_check sim 'interop.*_links'",
    )
    parser.add_argument("parts", nargs="*", default=["*"], metavar="PART", help="only these")
    parser.add_argument("--list", action="store_true", help="print each part's command, and run nothing")
    options = parser.parse_args()
    parts = matching(all_parts(), options.parts)
    if not options.list:
        return 0 if run(parts, ROOT / "build/release_check") else 1
    for name, command in parts.items():
        print(f"{name}: {' '.join(command)}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
