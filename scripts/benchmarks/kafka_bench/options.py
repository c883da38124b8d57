"""The command line. It needs only Python's own library, so that it works before the installation."""

import argparse
from collections.abc import Callable, Sequence
from pathlib import Path

from bench_goals import add_check_option

WORKS = ("produce", "consume", "mixed", "gap")


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is not a positive whole number")
    return int(text)


def some_of(choices: Sequence[object]) -> Callable[[str], list[object]]:
    def parse(text: str) -> list[object]:
        words = text.split(",")
        if not set(words) <= set(map(str, choices)):
            raise argparse.ArgumentTypeError(f"choose among {','.join(map(str, choices))}")
        return [each for each in choices if str(each) in words]

    return parse


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="scripts/bench_kafka_tools",
        description="Runs Kafka's ProducerPerformance and ConsumerPerformance against Sedge, against Kafka with "
        "flush.messages=1 and against Kafka's default, by turns. Prints medians, memory, and the gap after a killed "
        "leader. An unmeasured round warms up the JVMs first.",
        epilog="example: scripts/bench_kafka_tools --replicas 1 --sizes 100 --work produce --rounds 1",
        formatter_class=argparse.ArgumentDefaultsHelpFormatter,
    )
    add = parser.add_argument
    add(
        "--work",
        type=some_of(WORKS),
        default=",".join(WORKS),
        help="the rows; mixed consumes what libsedge wrote; gap needs three replicas",
    )
    add("--replicas", type=some_of((1, 3)), default="1,3", help="each on a node of its own")
    add("--sizes", type=lambda text: list(map(positive, text.split(","))), default="100,1024", help="of a record")
    add("--systems", type=some_of(("sedge", "kafka-fsync", "kafka")), default="sedge,kafka-fsync,kafka", help="columns")
    add("--rounds", type=positive, default=3, help="measured ones")
    add("--seconds", type=positive, default=3, help="the least time of each measurement")
    add("--partitions", type=positive, default=1, help="of the topic")
    add("--producer", nargs="+", default=[], metavar="KEY=VALUE", help="settings beside acks=all and Java's defaults")
    add("--dir", type=Path, default=Path(__file__).resolve().parents[3] / "build", help="for the brokers' data")
    add("--json", action="store_true", help="print the figures of every round as one document")
    add_check_option(parser)
    options = parser.parse_args()
    if options.work == ["gap"] and 3 not in options.replicas:
        parser.error("gap needs --replicas 3")
    if wrong := [each for each in options.producer if "=" not in each or each.split() != [each]]:
        parser.error(f"--producer takes KEY=VALUE without spaces, not '{wrong[0]}'")
    return options


if __name__ == "__main__":
    parse_options()
