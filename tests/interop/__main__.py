"""Runs the chosen scenarios one after the other, each on a new mesh."""

import importlib
import shutil
import sys
import time
import traceback

from end_cleanly import end_cleanly

from . import OUTPUT
from .arguments import read_options
from .package_logs import TooFewLines, read_lines
from .site import Site


def passes(name: str, lines: list[str], link_lines: int) -> bool:
    print(f"\n== {name}", flush=True)
    began, folder = time.monotonic(), OUTPUT / "logs" / name
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    try:
        with Site(folder, lines, link_lines) as site:
            summary = importlib.import_module(f"interop.scenarios.{name}").run(site)
    except Exception:
        traceback.print_exc(file=sys.stdout)
        print(f"FAILED {name}: the logs are in {folder}", flush=True)
        return False
    print(f"PASSED {name} in {time.monotonic() - began:.0f} s: {summary}", flush=True)
    return True


def main() -> int:
    end_cleanly()
    options = read_options()
    names = options.names
    try:
        lines, sources = read_lines()
    except TooFewLines as error:
        sys.exit(f"interop: {error}")
    print(f"Input: {len(lines)} lines of {', '.join(map(str, sources))}")
    passed = sum(passes(name, lines, options.link_lines) for name in names)
    print(f"\n{passed} passed, {len(names) - passed} failed")
    return 0 if passed == len(names) else 1


try:
    sys.exit(main())
except KeyboardInterrupt:
    sys.exit(130)
