"""The command line of scripts/release_check."""

import argparse
import sys

from .check import RESULTS, ReleaseCheck
from .parts import ROOT, all_parts


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="scripts/release_check",
        description="Runs the parts that have not passed with today's code, so it goes on where it was stopped. "
        "It needs root and a machine without other load. "
        f"Commit {RESULTS} to go on elsewhere. The logs are in build/release_check. "
        "It exits with 0 only if all have passed.",
        epilog="example: scripts/release_check sim 'interop.*_links'",
    )
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("parts", nargs="*", default=[], metavar="PART", help="run these, also if they have passed")
    choice.add_argument("--table", action="store_true", help="run nothing")
    options = parser.parse_args()
    check = ReleaseCheck(ROOT, all_parts())
    chosen = check.matching(options.parts) if options.parts else check.due()
    try:
        for name in [] if options.table else chosen:
            check.run(name)
    except KeyboardInterrupt:
        return 130
    finally:
        print(check.table())
    return 1 if check.due() else 0


sys.exit(main())
