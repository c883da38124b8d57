"""The command line of scripts/soak: runs each piece of work and prints its figures beside their limits."""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from end_cleanly import end_cleanly
from harness import Keys, Nodes

from . import churned, compacted, crowded, distant, enrolled, failover, fleet, growth, refill, scaled, secured, semantics, shipped
from .site import year

WORK = {**failover.WORK, **secured.WORK, **refill.WORK, **growth.WORK, **scaled.WORK, **distant.WORK, **churned.WORK,
        **compacted.WORK, **semantics.WORK, **shipped.WORK, **enrolled.WORK, **fleet.WORK, **crowded.WORK, **year.WORK}


def parse_size(text):
    for unit, factor in (("KB", 10**3), ("MB", 10**6), ("GB", 10**9)):
        if text.upper().endswith(unit):
            return int(float(text[: -len(unit)]) * factor)
    return int(text)


def run(name, options):
    """Prints a line for each figure; true if all hold."""
    began = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="sedge-soak-", dir=options.dir) as folder:
        nodes = Nodes(folder, Keys(Path(folder) / "keys") if options.keys else None)
        done = False
        try:
            rows = WORK[name](nodes, options)
            done = True
        finally:
            nodes.clean_up(show_logs=not done)
    for row in rows:
        print(f"{'held  ' if row.held else 'MISSED'}  {row}", flush=True)
    print(f"        {name}: {time.monotonic() - began:.0f} s", flush=True)
    return all(row.held for row in rows)


def released_sedged():
    built = subprocess.run([Path(__file__).resolve().parents[3] / "scripts/build_release"], stdout=subprocess.PIPE, text=True)
    if built.returncode != 0:
        sys.exit("soak: `upgraded` needs the released commit's sedged: see above, or name one with --old")
    return Path(built.stdout.strip()) / "sedged"


def main():
    end_cleanly()
    parser = argparse.ArgumentParser(prog="scripts/soak", description="What a mesh must survive again and again, with real nodes.")
    parser.add_argument("work", nargs="*", metavar="WORK", help=f"some of: {', '.join(WORK)}; default: all")
    parser.add_argument("--rounds", type=int, default=100, help="how often the leader fails, or all nodes are restarted (100)")
    parser.add_argument("--size", type=parse_size, default="10GB", help="what a follower is refilled with, and what `compacted` writes (10GB)")
    parser.add_argument("--nodes", type=int, default=30, help="how far the mesh grows (30)")
    parser.add_argument("--minutes", type=float, default=10, help="how long `distant` works over long links (10)")
    parser.add_argument("--seconds", type=float, default=300, help="how long `semantics` and `site` run (300)")
    parser.add_argument("--seed", type=int, default=1, help="of the procedures that `site` draws (1)")
    parser.add_argument("--plant", choices=year.PLANTS, help="a fault that `site` must find")
    parser.add_argument("--only", action="append", choices=year.PROCEDURES, help="`site` draws only these procedures")
    parser.add_argument("--hold", action="store_true", help="after a failure `site` keeps its nodes until you press Enter")
    parser.add_argument("--topics", type=int, default=100_000, help="how many topics `churned` creates and deletes (100000)")
    parser.add_argument("--old", help="an older build's sedged, for `upgraded` (default: scripts/build_release builds the released commit)")
    parser.add_argument("--keys", action="store_true", help="secure the nodes and their clients with CURVE")
    parser.add_argument("--dir", default=os.environ.get("SEDGE_SOAK_DIR", "."), type=Path, help="where the nodes keep their data meanwhile")
    options = parser.parse_args()
    unknown = [name for name in options.work if name not in WORK]
    if unknown:
        parser.error(f"no such work: {', '.join(unknown)}; there are {', '.join(WORK)}")
    work = options.work or list(WORK)
    if "upgraded" in work or "secured" in work:
        options.old = options.old or released_sedged()
        if not os.path.isfile(options.old) or not os.access(options.old, os.X_OK):
            parser.error(f"--old {options.old} is not a program")
    held = [run(name, options) for name in work]
    sys.exit(0 if all(held) else 1)


main()
