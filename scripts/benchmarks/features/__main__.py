"""The table of scripts/bench_features: each step at a usual size and at ten times that size."""

import argparse
import resource
import tempfile
from pathlib import Path

from end_cleanly import end_cleanly

from . import devices, fleet, records
from .rig import Cost, Rig

# The function, its usual size, and what that counts.
WORKLOADS = {
    "retained": (devices.retained, 4_000, "retained messages"),
    "rules": (devices.rule_changes, 40, "changes of rules"),
    "sessions": (devices.sessions, 500, "sessions"),
    "topics": (fleet.many_topics, 100, "topics"),
    "sites": (fleet.site_reports, 400, "sites"),
    "tickets": (fleet.tickets, 40, "tickets"),
    "losses": (fleet.losses, 50, "groups"),
    "records": (records.small_records, 100_000, "records"),
    "large": (records.large_record, 400, "kB"),
}
GROWTH = 10
LONG_ENOUGH_S = 1.0  # shorter steps are mostly noise and waiting
MOST_GROWTH = 2 * GROWTH


def measure(name: str, size: int, parent: Path | None) -> dict[str, Cost]:
    with tempfile.TemporaryDirectory(prefix="bench-features-", dir=parent) as folder:
        rig = Rig(Path(folder))
        try:
            WORKLOADS[name][0](rig, size)
        finally:
            rig.nodes.clean_up(show_logs=False)
        return rig.costs


def main() -> None:
    end_cleanly()
    parser = argparse.ArgumentParser(prog="scripts/bench_features", description=__doc__)
    parser.add_argument("work", nargs="*", choices=WORKLOADS, metavar="WORK", help=f"some of: {', '.join(WORKLOADS)}")
    parser.add_argument("--dir", type=Path, help="on the disk to measure")
    parser.add_argument("--check", action="store_true", help=f"exit with 1 if a time grows over {MOST_GROWTH} times")
    options = parser.parse_args()
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    print("| Step | Usual size | Seconds | Ten times: seconds | the nodes' processor seconds |")
    print("|---|---|---|---|---|")
    too_steep = []
    for name in options.work or WORKLOADS:
        _, size, unit = WORKLOADS[name]
        usual, large = measure(name, size, options.dir), measure(name, GROWTH * size, options.dir)
        for step, cost in large.items():
            cells = f"{usual[step].seconds:.2f} | {cost.seconds:.2f} | {cost.node_cpu_s:.2f}"
            print(f"| {step} | {size:,} {unit} | {cells} |", flush=True)
            if cost.seconds > max(LONG_ENOUGH_S, MOST_GROWTH * usual[step].seconds):
                too_steep.append(step)
    if too_steep and options.check:
        raise SystemExit(f"These grow faster than their work: {'; '.join(too_steep)}")


main()
