"""The rounds and the table of scripts/bench_text. It times whole commands, with records of about 100 bytes."""

import argparse
import datetime
import json
import os
import random
import subprocess
import time
from collections import defaultdict
from pathlib import Path

from bench_goals import add_check_option
from bench_node import Node
from bench_pairs import Samples, print_table

FORMS = ("This form", "Plain lines")
CSV_OPTIONS = ["--input", "csv", "--key-column", "sensor", "--time-column", "time", "--time-zone", "Europe/Oslo"]
# The goal, the row, and the file with its options.
WRITES = (
    ("W1", "Write CSV with a key, a time and a zone", "csv", CSV_OPTIONS),
    ("W2", "Write JSON", "json", ["--input", "json"]),
)
READS = (
    ("W3 json", "Read as JSON", ["--json"]),
    ("W3 csv", "Read as CSV, with two fields", ["--output", "csv", "--fields", "celsius,state"]),
)


def write_inputs(folder: Path, records: int) -> None:
    """The same readings as CSV, as records in JSON, and as lines."""
    draw, first = random.Random(1), datetime.datetime(2025, 4, 1, tzinfo=datetime.UTC)
    with (
        (folder / "csv").open("w") as table,
        (folder / "json").open("w") as objects,
        (folder / "lines").open("w") as lines,
    ):
        table.write("time,sensor,celsius,humidity,state\n")
        for number in range(records):
            moment = first + datetime.timedelta(seconds=number)
            row = {
                "time": f"{moment:%Y-%m-%d %H:%M:%S}",
                "sensor": f"hall-{draw.randrange(500)}",
                "celsius": round(draw.gauss(21, 5), 2),
                "humidity": draw.randrange(100),
                "state": draw.choice(["running", "idle"]),
            }
            table.write(",".join(map(str, row.values())) + "\n")
            record = {"key": row["sensor"], "timestamp_ms": int(moment.timestamp()) * 1000, "value": row}
            objects.write(json.dumps(record, separators=(",", ":")) + "\n")
            lines.write(json.dumps(row, separators=(",", ":")) + "\n")


def seconds_of(node: Node, *words: str, stdin: Path = Path(os.devnull)) -> float:
    with stdin.open("rb") as source:
        began = time.perf_counter()
        subprocess.run(
            [node.programs / "sedge", "-n", node.address, *words], stdin=source, stdout=subprocess.DEVNULL, check=True
        )
        return time.perf_counter() - began


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench_text", description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the folder of sedged and sedge")
    parser.add_argument("--dir", type=Path, help="on the disk to measure (default: beside the programs)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--records", type=int, default=1_000_000)
    add_check_option(parser)
    options = parser.parse_args()
    samples: Samples = defaultdict(list)
    with Node(options.bin, options.dir or options.bin.parent) as node:

        def measure(key: tuple[str, str, str], *words: str, stdin: Path = Path(os.devnull)) -> None:
            samples[key].append(options.records / seconds_of(node, *words, stdin=stdin))

        write_inputs(node.directory, options.records)
        for _ in range(options.rounds):
            for goal, row, file, words in WRITES:
                for form, name, more in ((FORMS[0], file, words), (FORMS[1], "lines", [])):
                    seconds_of(node, "topic", "create", "t")
                    measure((goal, row, form), "produce", "t", *more, stdin=node.directory / name)
                    seconds_of(node, "topic", "delete", "t")
            seconds_of(node, "topic", "create", "t")
            seconds_of(node, "produce", "t", "--input", "json", stdin=node.directory / "json")
            for goal, row, words in READS:
                for form, more in ((FORMS[0], words), (FORMS[1], [])):
                    measure((goal, row, form), "consume", "t", "-e", *more)
            seconds_of(node, "topic", "delete", "t")
    print_table(samples, FORMS, options.check)


if __name__ == "__main__":
    main()
