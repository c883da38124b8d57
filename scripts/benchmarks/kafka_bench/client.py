"""Drives Client.java, and reads the figures that Kafka's tools print."""

import csv
import itertools
import re
import subprocess
from collections.abc import Sequence
from pathlib import Path

from .clusters import Broker, java


def addresses(brokers: Sequence[Broker]) -> str:
    return ",".join(broker.address for broker in brokers)


class Client:
    def __init__(self, log_path: Path) -> None:
        self._log_path, self._numbers = log_path, itertools.count(1)
        command = java("-Xmx512M", "-Duser.language=en", "-Duser.country=US", Path(__file__).with_name("Client.java"))
        with log_path.open("wb") as log:
            self._process = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, bufsize=1
            )

    def close(self) -> None:
        self._process.kill()
        self._process.communicate()

    def _ask(self, *words: object) -> list[str]:
        assert self._process.stdin and self._process.stdout
        print(*words, file=self._process.stdin)
        lines: list[str] = []
        for line in self._process.stdout:
            if line == "done\n":
                return lines
            lines.append(line.strip())
        raise self._failure(f"'{words[0]}' has failed", lines)

    def _failure(self, what: str, lines: list[str]) -> SystemExit:
        return SystemExit("\n".join([f"bench_kafka_tools: {what}:", *lines[-20:], self._log_path.read_text()[-4000:]]))

    def await_brokers(self, brokers: Sequence[Broker]) -> None:
        self._ask("await", addresses(brokers))

    def create_topic(self, brokers: Sequence[Broker], partitions: int, settings: Sequence[str]) -> str:
        """With a replica on each broker. Returns its name once all are in sync."""
        topic, quorum = f"bench-{next(self._numbers)}", f"min.insync.replicas={len(brokers) // 2 + 1}"
        self._ask("create", addresses(brokers), topic, partitions, len(brokers), quorum, *settings)
        return topic

    def delete_topic(self, brokers: Sequence[Broker], topic: str) -> None:
        self._ask("delete", addresses(brokers), topic)

    def produce(self, brokers: Sequence[Broker], topic: str, records: int, size: int, settings: Sequence[str]) -> float:
        """Records a second. The tool counts only the acknowledged ones."""
        work = ["--topic", topic, "--num-records", records, "--record-size", size, "--throughput", -1]
        producer = [f"bootstrap.servers={addresses(brokers)}", "acks=all", *settings]
        lines = self._ask("produce", *work, "--command-property", *producer)
        total = re.match(r"(\d+) records sent, ([\d.]+) records/sec.* 99\.9th", lines[-1] if lines else "")
        if not total or int(total[1]) != records:
            raise self._failure(f"not all {records} records were acknowledged", lines)
        return float(total[2])

    def consume(self, brokers: Sequence[Broker], topic: str, records: int, seconds: float) -> float:
        """Records a second, without the time to join a group. Reads the topic again and again for so long."""
        times: list[float] = []
        while sum(times) < seconds:
            times.append(records / self._consume_once(brokers, topic, records))
        return records * len(times) / sum(times)

    def _consume_once(self, brokers: Sequence[Broker], topic: str, records: int) -> float:
        work = [
            "--topic",
            topic,
            "--group",
            f"group-{next(self._numbers)}",
            "--num-records",
            records,
            "--timeout",
            60_000,
        ]
        lines = self._ask("consume", "--bootstrap-server", addresses(brokers), *work)
        table = csv.DictReader([line for line in lines if ", " in line], skipinitialspace=True)
        figures: dict[str, str] = next(table, {})
        if int(figures.get("data.consumed.in.nMsg", 0)) != records:
            raise self._failure(f"not exactly {records} records were read", lines)
        return float(figures["fetch.nMsg.sec"])

    def gap_s(self, brokers: Sequence[Broker], topic: str) -> float:
        """Kills the leader under a producer, and starts it again afterwards."""
        (port,) = self._ask("leader", addresses(brokers), topic)
        (leader,) = (broker for broker in brokers if broker.address.endswith(f":{port}"))
        (seconds,) = self._ask("gap", addresses(brokers), topic, leader.process.pid)
        leader.kill()
        leader.start()
        self.await_brokers(brokers)
        return float(seconds)
