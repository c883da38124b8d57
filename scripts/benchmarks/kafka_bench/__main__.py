"""Runs the rounds. All brokers for one number of replicas run throughout, so that Kafka's stay warmed up."""

import argparse
import json
import os
import sys
import tempfile
from contextlib import ExitStack, closing, redirect_stdout
from dataclasses import asdict
from pathlib import Path

from bench_goals import report_goals
from end_cleanly import end_cleanly

from .client import Client
from .clusters import Broker, produce_with_libsedge, start_kafka, start_sedge
from .options import parse_options
from .table import Row, goals_of, print_table, row_name

TOPIC_SETTINGS: dict[str, list[str]] = {"sedge": [], "kafka-fsync": ["flush.messages=1"], "kafka": []}
FIRST_RECORDS = 10_000


class Bench:
    def __init__(self, options: argparse.Namespace, client: Client) -> None:
        self.rows: dict[str, Row] = {}
        self._options, self._client = options, client
        self._records: dict[tuple[str, int, int], int] = {}  # that a round needs to last long enough

    def run(self, folder: Path, replicas: int) -> None:
        with ExitStack() as clean_up:
            clusters = self._start(folder, replicas, clean_up)
            nodes = "1 node" if replicas == 1 else f"{replicas} nodes"
            self._note_memory(f"idle memory, {nodes}", "VmRSS", clusters)
            if {"produce", "consume", "mixed"} & set(self._options.work):
                for number in range(self._options.rounds + 1):
                    print(f"{nodes}: {f'round {number}' if number else 'warming up'}")
                    for size in self._options.sizes:
                        for system in self._in_turn(number):
                            self._measure_rates(system, clusters[system], size, is_counted=number > 0)
                self._note_memory(f"peak memory, {nodes}", "VmHWM", clusters)
            if "gap" in self._options.work and replicas > 1:
                for number in range(self._options.rounds):
                    self._measure_gaps(clusters, number)

    def _in_turn(self, number: int) -> list[str]:
        systems: list[str] = self._options.systems
        return systems[number % len(systems) :] + systems[: number % len(systems)]

    def _start(self, folder: Path, replicas: int, clean_up: ExitStack) -> dict[str, list[Broker]]:
        systems = self._options.systems
        kafka = start_kafka(folder, replicas, clean_up) if systems != ["sedge"] else []
        clusters = {each: start_sedge(folder, replicas, clean_up) if each == "sedge" else kafka for each in systems}
        for brokers in clusters.values():
            self._client.await_brokers(brokers)
        return clusters

    def _note(self, name: str, unit: str, system: str, value: float) -> None:
        row = self.rows.setdefault(name, Row(unit))
        row.rounds.setdefault(system, []).append(value)
        print(f"  {name}, {system}: {row.show(value)}")

    def _note_memory(self, name: str, field: str, clusters: dict[str, list[Broker]]) -> None:
        for system, brokers in clusters.items():
            self._note(name, " MB", system, max(broker.memory_mb(field) for broker in brokers))

    def _measure_rates(self, system: str, brokers: list[Broker], size: int, is_counted: bool) -> None:
        options, client = self._options, self._client
        topic, records, rate = self._produce_long_enough(system, brokers, size)
        rates = {"produce": rate}
        if {"consume", "mixed"} & set(options.work):
            rates["consume"] = client.consume(brokers, topic, records, options.seconds)
        client.delete_topic(brokers, topic)
        if "mixed" in options.work and system == "sedge":
            topic = client.create_topic(brokers, options.partitions, [])
            written = produce_with_libsedge(brokers, topic, records, size)
            rates["mixed"] = client.consume(brokers, topic, written, options.seconds)
            client.delete_topic(brokers, topic)
        for work, rate in rates.items() if is_counted else ():
            self._note(row_name(work, size, len(brokers)), "/s", system, rate)

    def _produce_long_enough(self, system: str, brokers: list[Broker], size: int) -> tuple[str, int, float]:
        """Returns the topic, its records, and their rate."""
        options, client, run = self._options, self._client, (system, size, len(brokers))
        while True:
            records = self._records.get(run, FIRST_RECORDS)
            topic = client.create_topic(brokers, options.partitions, TOPIC_SETTINGS[system])
            os.sync()  # what an earlier run left unsynced would slow down this one's syncs
            rate = client.produce(brokers, topic, records, size, options.producer)
            if records / rate >= options.seconds:
                return topic, records, rate
            self._records[run] = round(1.3 * options.seconds * rate)
            client.delete_topic(brokers, topic)

    def _measure_gaps(self, clusters: dict[str, list[Broker]], number: int) -> None:
        # Syncing has no part in the gap, so one column of Kafka is enough.
        for system in self._in_turn(number):
            if system != "kafka-fsync" or "kafka" not in clusters:
                topic = self._client.create_topic(clusters[system], 1, TOPIC_SETTINGS[system])
                self._note("gap after a killed leader", " s", system, self._client.gap_s(clusters[system], topic))


def main() -> None:
    end_cleanly()
    options = parse_options()
    options.dir.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        stack.enter_context(redirect_stdout(sys.stderr))  # the progress
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kafka-bench-", dir=options.dir)))
        bench = Bench(options, stack.enter_context(closing(Client(folder / "client.log"))))
        for replicas in options.replicas:
            with tempfile.TemporaryDirectory(dir=folder) as data:
                bench.run(Path(data).resolve(), replicas)
    if options.json:
        print(json.dumps({name: asdict(row) for name, row in bench.rows.items()}, indent=2))
    else:
        print(f"\nMedians of {options.rounds} round{'s' if options.rounds > 1 else ''}")
        print_table(bench.rows)
    with redirect_stdout(sys.stderr if options.json else sys.stdout):
        report_goals(goals_of(bench.rows, options.sizes), options.check)


try:
    main()
except KeyboardInterrupt:
    sys.exit(130)
