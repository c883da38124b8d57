"""The program behind scripts/soak_links: links over slow and lossy lines, with CURVE, pushed and pulled."""

import argparse
import os
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

from end_cleanly import end_cleanly
from harness import Client, Keys, Node, Nodes, Sedge
from harness.batch import batch
from harness.line_net import Line, LineNet
from harness.long_net import long_network_missing
from kafka_support import kafka_address
from link_support import add_link_user, create_link, numbered, stored_count, values_of, write

from .broker_backfill import backfill_with_mosquitto
from .figures import Row

TOPIC = "backlog"
LOOK_S = 0.1
LEAST_SHARE = 0.7  # of the line's rate
SLOW, FAST, LOSSY = (50_000, 0.2, 2.0), (10_000_000, 0.2, 0.2), (1_000_000, 0.4, 1.0, 0.05)


@dataclass
class Case:
    title: str
    line: tuple[float, ...]  # the arguments of a Line
    records: int
    record_bytes: int = 1_000
    silent_drops: int = 0
    direction: str = "push"
    is_to_kafka: bool = False  # the link leads to the hub's Kafka port, without TLS

    @property
    def line_s(self) -> float:
        """What the line needs for the values alone."""
        return 8 * self.records * self.record_bytes / self.line[0]


def cases_of(work: str, seconds: float) -> list[Case]:
    if work.startswith("kafka_"):
        usual = cases_of(work.removeprefix("kafka_"), seconds)
        return [replace(case, title=f"{case.title}, Kafka", is_to_kafka=True) for case in usual]
    cases = {
        "slow": [Case("P18, 50 kbit/s, 200 ms", SLOW, round(seconds * SLOW[0] / 8_000))],
        "fast": [Case("P18, 10 Mbit/s, 200 ms", FAST, round(seconds * FAST[0] / 8_000))],
        "large": [
            Case("50 kbit/s, a batch of 1 MB", SLOW, 1_000),
            Case("50 kbit/s, one record of 1 MB", SLOW, 1, record_bytes=1_000_000),
        ],
        "lossy": [Case("1 Mbit/s, 400 ms, 5 % loss, 2 silent drops", LOSSY, 2_000, silent_drops=2)],
    }[work]
    return [replace(case, direction=direction) for case in cases for direction in ("push", "pull")]


def fill(node: Node, case: Case) -> list[bytes]:
    """Stores incompressible records; up to 1,000 of them as one batch."""
    values = [value[: case.record_bytes] for value in numbered(0, case.records, case.record_bytes)]
    if case.records > 1_000:
        return write(node, TOPIC, values)
    with Client(node) as client:
        client.create_topic(TOPIC)
        client.request("produce", batch(values), topic=TOPIC, partition=0)
    return values


def arrived(case: Case, site: Node, receiver: Client) -> int:
    """Offsets tell too much where transactions write, so there the time runs until the site knows of the commit."""
    stored = stored_count(receiver, TOPIC)
    if stored < case.records or not case.is_to_kafka:
        return stored
    return Sedge(site).json("link", "describe", "uplink")["copied_records"]


def start_pair(case: Case, nodes: Nodes, net: LineNet, index: int) -> tuple[Node, Node]:
    site, hub = (
        net.place(nodes.make(f"{name}{index}"), 2 * index + place) for place, name in ((1, "site"), (2, "hub"))
    )
    if case.is_to_kafka:
        hub.options += ["--kafka-listen", f"{hub.address.partition(':')[0]}:9092"]
        hub.start()
        if case.direction == "push":
            Sedge(hub).run("topic", "create", TOPIC)
        return site.start(), hub
    site.keys, hub.keys = Keys(nodes.folder / "site-keys"), Keys(nodes.folder / "hub-keys")
    add_link_user(hub.start())
    return site.start(), hub


def copy(case: Case, line: Line, site: Node, hub: Node, values: list[bytes], stop: threading.Event) -> Row:
    """The time runs from the link's creation until the receiver has stored the last record."""
    receiver = hub if case.direction == "push" else site
    drops_at = [len(values) * (each + 1) // (case.silent_drops + 1) for each in range(case.silent_drops)]
    via = f"kafka://{kafka_address(hub)}" if case.is_to_kafka else None
    create_link(site, "uplink", hub, f"--{case.direction}", TOPIC, via=via)
    began = time.monotonic()
    limit_s = 3 * case.line_s + 300 * (1 + case.silent_drops)
    with Client(receiver) as client:
        while (stored := arrived(case, site, client)) < len(values) and time.monotonic() < began + limit_s:
            if drops_at and stored >= drops_at[0]:
                drops_at.pop(0)
                line.forget_connections()
            if stop.wait(LOOK_S):
                break
    took_s = time.monotonic() - began
    work = f"{case.title}, {case.direction}"
    if stored == 0 or values_of(receiver, TOPIC) != values:
        status = Sedge(site).run("link", "describe", "uplink").stdout.decode()
        return Row(work, f"{stored} of {len(values)} records after {took_s:.0f} s\n{status}", "each once", False)
    share, connections = case.line_s / took_s, len(line.connections)
    figures = f"{len(values) * case.record_bytes / 1e6:.3g} MB in {took_s:.1f} s, {share:.2f} of the line's rate"
    figures += f", connections: {connections}"
    if case.silent_drops:
        return Row(work, figures, "each record once, and a new connection after each drop", connections > 1)
    if case.is_to_kafka:  # fetches have a connection of their own
        return Row(work, figures, f"at least {LEAST_SHARE}, no reconnect", share >= LEAST_SHARE and connections <= 2)
    return Row(work, figures, f"at least {LEAST_SHARE}, on one connection", share >= LEAST_SHARE and connections == 1)


def run(cases: list[Case], folder: Path) -> list[Row]:
    """The cases run at the same time, each on a line of its own."""
    nodes, net = Nodes(folder), LineNet([Line(*case.line) for case in cases])
    rows, stop = [], threading.Event()
    try:
        runs = []
        for index, (case, line) in enumerate(zip(cases, net.lines, strict=True)):
            site, hub = start_pair(case, nodes, net, index)
            runs.append((case, line, site, hub, fill(site if case.direction == "push" else hub, case)))
        with ThreadPoolExecutor(len(runs)) as pool:
            try:
                rows = list(pool.map(lambda each: copy(*each, stop), runs))
            finally:
                stop.set()
        return rows
    finally:
        try:
            nodes.clean_up(show_logs=not rows or not all(row.held for row in rows))
        finally:
            net.clean_up()


def run_with_mosquitto(cases: list[Case], folder: Path) -> Iterator[Row]:
    for case in cases:
        size = case.records, case.record_bytes
        took_s = backfill_with_mosquitto(folder / case.direction, Line(*case.line), case.direction, *size)
        share = case.line_s / took_s
        figures = f"{case.records * case.record_bytes / 1e6:.3g} MB in {took_s:.1f} s, {share:.2f} of the line's rate"
        yield Row(f"{case.title}, MQTT, {case.direction}", figures, f"at least {LEAST_SHARE}", share >= LEAST_SHARE)


def main() -> None:
    end_cleanly()
    known = ["slow", "fast", "large", "lossy", "kafka_slow", "kafka_fast", "mqtt_slow", "mqtt_fast"]
    parser = argparse.ArgumentParser(prog="scripts/soak_links", description="Links over slow and lossy lines.")
    parser.add_argument("work", nargs="*", metavar="WORK", help=f"some of: {', '.join(known)}; default: all")
    parser.add_argument("--seconds", type=int, default=60, help="the backlog of `slow` and `fast`, in line time (60)")
    parser.add_argument("--dir", default=os.environ.get("SEDGE_SOAK_DIR", "."), help="where the nodes keep their data")
    options = parser.parse_args()
    if unknown := [name for name in options.work if name not in known]:
        parser.error(f"no such work: {', '.join(unknown)}; there are {', '.join(known)}")
    if not 1 <= options.seconds <= 600:
        parser.error("--seconds must be 1 to 600")
    if reason := long_network_missing():
        sys.exit(f"soak_links: {reason}")
    held = True
    for work in options.work or known:
        with tempfile.TemporaryDirectory(prefix="sedge-links-", dir=options.dir) as folder:
            runner = run_with_mosquitto if work.startswith("mqtt_") else run
            for row in runner(cases_of(work.removeprefix("mqtt_"), options.seconds), Path(folder)):
                print(f"{'held  ' if row.held else 'MISSED'}  {row}", flush=True)
                held = held and row.held
    sys.exit(0 if held else 1)


if __name__ == "__main__":
    main()
