"""Brokers on loopback: Sedge's nodes, or Kafka's."""

import json
import os
import subprocess
import time
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

from interop.apache_kafka import kafka_class_path, log_level, plan_brokers

from free_ports import free_base_port

PATIENCE_S = 300
# As Kafka's own start scripts set them.
KAFKA_JVM = "-XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:MaxInlineLevel=15".split()
LIBSEDGE_BATCH_BYTES = 256 << 10  # its default
BROKER_HEAP = ("-Xms1G", "-Xmx1G")


def java(*words: object) -> list[str]:
    class_path = kafka_class_path(("kafka_2.13", "kafka-tools"))
    return ["java", *KAFKA_JVM, log_level("error"), "-cp", class_path, *map(str, words)]


class Broker:
    def __init__(self, address: str, command: Sequence[object], log_path: Path, native_address: str = "") -> None:
        self.address, self.native_address = address, native_address
        self._command, self._log_path = list(map(str, command)), log_path
        self.start()

    def start(self) -> None:
        with self._log_path.open("ab") as log:
            self.process = subprocess.Popen(self._command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def check_running(self) -> None:
        if self.process.poll() is not None:
            raise SystemExit(f"bench_kafka_tools: a broker has ended:\n{self._log_path.read_text()[-4000:]}")

    def memory_mb(self, field: str) -> float:
        """VmRSS is the resident memory, and VmHWM its peak."""
        self.check_running()
        lines = Path(f"/proc/{self.process.pid}/status").read_text().splitlines()
        return next(int(line.split()[1]) / 1024 for line in lines if line.startswith(f"{field}:"))


def start_kafka(folder: Path, count: int, clean_up: ExitStack) -> list[Broker]:
    brokers = []
    plans = plan_brokers(folder, count)
    for plan in plans:
        subprocess.run(java(*plan.format_words), stdout=subprocess.DEVNULL, timeout=PATIENCE_S, check=True)
    for number, plan in enumerate(plans, start=1):
        brokers.append(Broker(plan.address, java(*BROKER_HEAP, *plan.start_words), folder / f"kafka-{number}.log"))
        clean_up.callback(brokers[-1].kill)
    return brokers


def start_sedge(folder: Path, count: int, clean_up: ExitStack) -> list[Broker]:
    """Returns once all nodes vote."""
    programs, brokers = Path(os.environ["SEDGE_BIN"]), []
    native = [f"127.0.0.1:{free_base_port()}" for _ in range(count)]
    for number, listen in enumerate(native, start=1):
        address = f"127.0.0.1:{free_base_port((0,))}"
        options = ["--name", f"n{number}", "--data", folder / f"sedge-{number}", "--listen", listen]
        options += ["--kafka-listen", address, *(["--join", native[0]] if number > 1 else [])]
        brokers.append(Broker(address, [programs / "sedged", *options], folder / f"sedge-{number}.log", listen))
        clean_up.callback(brokers[-1].kill)
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        for broker in brokers:
            broker.check_running()
        question = [str(programs / "sedge"), "-n", native[0], "--json", "cluster", "info"]
        done = subprocess.run(question, capture_output=True, check=False)
        if done.returncode == 0 and sum(node["voter"] for node in json.loads(done.stdout)["nodes"]) == count:
            return brokers
        time.sleep(0.1)
    raise SystemExit("bench_kafka_tools: Sedge's nodes have not formed a mesh")


def produce_with_libsedge(brokers: Sequence[Broker], topic: str, records: int, size: int) -> int:
    """Returns how many records it has written, which is about `records`."""
    command = [
        str(Path(os.environ["SEDGE_BIN"]) / "sedge"),
        "-n",
        brokers[0].native_address,
        "--json",
        "bench",
        "produce",
    ]
    command += [
        "--library",
        "--no-limit",
        "--rounds",
        "1",
        "--topic",
        topic,
        "--batch-bytes",
        str(LIBSEDGE_BATCH_BYTES),
    ]
    command += ["--records", str(records), "--record-bytes", str(size)]
    return int(
        json.loads(subprocess.run(command, stdout=subprocess.PIPE, timeout=PATIENCE_S, check=True).stdout)["records"]
    )
