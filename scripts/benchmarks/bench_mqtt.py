"""The rounds and the table of scripts/bench_mqtt. Sedge syncs before each PUBACK; Mosquitto stores nothing."""

import argparse
import contextlib
import json
import os
import resource
import socket
import subprocess
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from bench_goals import add_check_option
from bench_pairs import Samples, print_table
from free_ports import free_base_port

BROKERS = ("Sedge", "Mosquitto")
WINDOWS = (1, 20)  # a device that waits for each PUBACK, and the default of libmosquitto and Paho
SESSIONS = ("clean", "persistent")
PATIENCE_S = 120
FAN_OUT_WINDOW = 20  # messages that some subscriber has yet to get


@dataclass
class Broker:
    process: subprocess.Popen[bytes]
    port: int
    address: str  # of Sedge's own protocol

    def resident_mb(self) -> float:
        pages = int(Path(f"/proc/{self.process.pid}/statm").read_text().split()[1])
        return pages * resource.getpagesize() / 2**20

    def wait_listening(self, log: Path) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while self.process.poll() is None and time.monotonic() < deadline:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)):
                return
            time.sleep(0.02)
        raise SystemExit(f"the broker did not start:\n{log.read_text()}")


@contextlib.contextmanager
def fresh_broker(name: str, options: argparse.Namespace, *sedge_options: str) -> Iterator[Broker]:
    port, address = free_base_port(), f"127.0.0.1:{free_base_port()}"
    with tempfile.TemporaryDirectory(prefix="bench-mqtt-", dir=options.dir) as folder:
        if name == "Sedge":
            command = [options.bin / "sedged", "--config", os.devnull, "--data", f"{folder}/data", "--listen", address]
            command += ["--mqtt-listen", f"127.0.0.1:{port}", *sedge_options]
        else:
            settings = Path(folder, "mosquitto.conf")
            settings.write_text(
                f"listener {port} 127.0.0.1\nallow_anonymous true\nlog_type error\nset_tcp_nodelay true\n"
            )
            command = ["/usr/sbin/mosquitto", "-c", settings]
        log = Path(folder, "log")
        with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
            try:
                broker = Broker(process, port, address)
                broker.wait_listening(log)
                yield broker
            finally:
                process.kill()


def run_load(options: argparse.Namespace, *words: object) -> list[float]:
    command = list(map(str, [options.bin / "mqtt_load", *words]))
    done = subprocess.run(command, stdout=subprocess.PIPE, timeout=PATIENCE_S + options.seconds, check=True)
    return list(map(float, done.stdout.split()))


def publish(broker: Broker, options: argparse.Namespace, clients: int, window: int, seconds: float) -> list[float]:
    """Returns the PUBACKs, the seconds, and the load generator's processor seconds."""
    return run_load(options, "publish", broker.port, clients, window, round(seconds * 1000))


def stored_records(broker: Broker, options: argparse.Namespace) -> int:
    command = [options.bin / "sedge", "-n", broker.address, "--json", "topic", "describe", "mqtt"]
    topic = json.loads(subprocess.run(command, stdout=subprocess.PIPE, timeout=PATIENCE_S, check=True).stdout)
    return sum(partition["high_watermark"] for partition in topic["partitions"])


def measure_rate(name: str, window: int, options: argparse.Namespace, samples: Samples) -> None:
    with fresh_broker(name, options) as broker:
        warm_up = publish(broker, options, 1, 1, 0.05)[0]
        messages, seconds, load_s = publish(broker, options, options.publishers, window, options.seconds)
        if name == "Sedge" and stored_records(broker, options) != warm_up + messages:
            raise SystemExit("the topic does not hold exactly the acknowledged messages")
    row = f"QoS 1, {options.publishers} publishers, {window} in flight each: messages/s"
    samples[f"P19 {window}", row, name].append(messages / seconds)
    samples["", f"The load generator meanwhile, {window} in flight: % of a processor", name].append(
        100 * load_s / seconds
    )


def measure_delivery(name: str, options: argparse.Namespace, samples: Samples) -> None:
    def deliver(subscribers: int, window: int, *sedge_options: str) -> list[float]:
        """Returns the deliveries, the seconds, and the median microseconds from a publish to its last delivery."""
        with fresh_broker(name, options, *sedge_options) as broker:
            publish(broker, options, 1, 1, 0.05)
            return run_load(options, "deliver", broker.port, subscribers, window, round(options.seconds * 1000))

    deliveries, seconds, _ = deliver(options.subscribers, FAN_OUT_WINDOW)
    row = f"QoS 0, one publisher to {options.subscribers:,} subscribers: deliveries/s"
    samples["P19 out", row, name].append(deliveries / seconds)
    row = "QoS 0, from a publisher to a subscriber"
    samples["P19 latency", f"{row}, synced first: median µs", name].append(deliver(1, 1)[2])
    early_us = deliver(1, 1, "--mqtt-early-delivery", "true")[2]
    samples["P19 early", f"{row}, with --mqtt-early-delivery: median µs", name].append(early_us)


def measure_memory(name: str, session: str, options: argparse.Namespace, samples: Samples) -> None:
    with fresh_broker(name, options) as broker:
        publish(broker, options, 1, 1, 0)
        before_mb = broker.resident_mb()
        command = list(map(str, [options.bin / "mqtt_load", "idle", broker.port, options.devices, session]))
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as devices:
            if not devices.stdout or devices.stdout.readline() != b"ready\n":
                raise SystemExit(f"{name} did not take {options.devices} devices; see `ulimit -Hn`")
            time.sleep(options.seconds / 2)
            after_mb = broker.resident_mb()
    row = f"{options.devices:,} idle devices with a subscription each, {session} sessions"
    samples["", f"{row}: MB added", name].append(after_mb - before_mb)
    samples["P19 memory", f"{row}: MB resident in all", name].append(after_mb)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench_mqtt", description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the folder of sedged, sedge and mqtt_load")
    parser.add_argument("--dir", type=Path, help="on the disk to measure (default: beside the programs)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="of each measurement of a rate")
    parser.add_argument("--publishers", type=int, default=100)
    parser.add_argument("--devices", type=int, default=10_000)
    parser.add_argument("--subscribers", type=int, default=1_000)
    add_check_option(parser)
    options = parser.parse_args()
    if min(options.rounds, options.seconds, options.publishers, options.subscribers, options.devices) <= 0:
        parser.error("the numbers must be above 0")
    options.dir = options.dir or options.bin.parent
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))

    samples: Samples = defaultdict(list)
    for round_number in range(options.rounds):
        order = BROKERS[::-1] if round_number % 2 else BROKERS
        for window in WINDOWS:
            for name in order:
                measure_rate(name, window, options, samples)
        for name in order:
            measure_delivery(name, options, samples)
        for session in SESSIONS:
            for name in order:
                measure_memory(name, session, options, samples)
    print_table(samples, BROKERS, options.check)


if __name__ == "__main__":
    main()
