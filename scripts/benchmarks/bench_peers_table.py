"""The table of scripts/bench_peers: publishing and reading on each broker by turns, and how many times faster Sedge is."""

import argparse
import json
import shutil
import signal
import socket
import statistics
import subprocess
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from bench_goals import add_check_option, report_goals
from bench_mesh import BenchMesh
from bench_node import Node
from end_cleanly import end_cleanly
from free_ports import free_base_port
from kafka_bench.clusters import java, start_kafka
from kafka_bench.options import some_of

READY_WITHIN_S = 60
IDLE_AFTER_S = 1.0
RECORD_BYTES = 100
# A batch that holds about a thousand records of 100 B, as the peers' batches do.
BATCH_BYTES = 112_000
REPLICAS = 3
KAFKA_DRIVER = Path(__file__).parent / "peers/kafka/KafkaDriver.java"
WORKS = ("single", "requests", "batches", "consume")
CACHE_BYTES = 12 << 20  # a node's default for its newest records
READ_PER_CACHE = 10

# (key, head, unit, is more better)
COLUMNS = (("requests", "a call a record, not awaited", "/s", True), ("batches", "batches of 1,000 records, the best mode", "/s", True),
           ("batches atomic", "  NATS's atomic batches", "/s", True), ("batches fast ingest", "  NATS's fast ingest", "/s", True),
           ("single", "one at a time, p50", " us", False), ("consume", "consume", "/s", True), ("idle", "idle memory", " MB", False))


def wait_listening(address, check_running):
    deadline = time.monotonic() + READY_WITHIN_S
    while time.monotonic() < deadline:
        check_running()
        try:
            return socket.create_connection(("127.0.0.1", int(address.split(":")[1])), 1).close()
        except OSError:
            time.sleep(0.05)
    raise SystemExit(f"bench_peers: no server listens at {address}")


class Peer:
    """A server on a free loopback port with an empty directory, until the block ends."""

    def __init__(self, options, command_for):
        self.options, self.command_for = options, command_for

    def __enter__(self):
        self.directory = Path(tempfile.mkdtemp(prefix="peer-bench-", dir=self.options.dir))
        self.port = free_base_port((0,))
        with open(self.directory / "log", "wb") as log:
            self.process = subprocess.Popen(self.command_for(self.directory, self.port), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_listening(f"127.0.0.1:{self.port}", self.check_running)
        return self

    def check_running(self):
        if self.process.poll() is not None:
            text = (self.directory / "log").read_text()
            self.__exit__()
            raise SystemExit(f"bench_peers: a server did not start:\n{text}")

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)

    def idle_mb(self):
        time.sleep(IDLE_AFTER_S)
        for line in Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith("VmRSS:"):
                return int(line.split()[1]) / 1024
        return None


def redis_command(directory, port):
    return ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", str(directory), "--save", "", "--appendonly", "yes",
            "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0"]


def nats_command(options, sync, cluster=""):
    def command(directory, port):
        config = directory / "nats.conf"
        config.write_text(f'listen: "127.0.0.1:{port}"\n{cluster}\njetstream {{ store_dir: "{directory}/store"\n  {sync} }}\n')
        return [str(Path(options.peers) / "nats-server"), "-c", str(config)]
    return command


def nats_cluster(options, sync):
    ports = [free_base_port((0,)) for _ in range(REPLICAS)]
    routes = ", ".join(f'"nats://127.0.0.1:{port}"' for port in ports)
    return [nats_command(options, sync, f'server_name: n{port}\ncluster {{ name: bench, listen: "127.0.0.1:{port}", routes: [{routes}] }}')
            for port in ports]


def kafka(options, durability, replicas=1):
    with ExitStack() as stack:
        brokers = start_kafka(Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="peer-bench-", dir=options.dir))).resolve(), replicas, stack)
        wait_listening(brokers[0].address, brokers[0].check_running)
        time.sleep(IDLE_AFTER_S)
        idle = brokers[0].memory_mb("VmRSS")
        return {"idle": idle, **figures_of(java(KAFKA_DRIVER, brokers[0].address, replicas, durability, options.seconds, ",".join(options.work)))}


def drive(options, kind, commands):
    """Starts a server for each command, and talks to the first."""
    with ExitStack() as stack:
        peers = [stack.enter_context(Peer(options, each)) for each in commands]
        driver = [Path(options.peers) / "driver", kind, "--address", f"127.0.0.1:{peers[0].port}", "--seconds", options.seconds,
                  "--replicas", len(peers), "--work", ",".join(options.work)]
        return {"idle": peers[0].idle_mb(), **figures_of(driver)}


def run_client(command):
    words = list(map(str, command))
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(f"bench_peers: {words[0]} has failed: {done.stderr}")
    return [json.loads(line) for line in done.stdout.splitlines()]


def figures_of(command):
    figures = {}
    for got in run_client(command):
        if "failure" in got:
            raise SystemExit(f"bench_peers: {got['work']} {got.get('mode', '')}: {got['failure']}")
        value = got["p50_us"] if got["work"] == "single" else got["records_per_s"]
        figures[got["work"]] = max(value, figures.get(got["work"], 0))
        if "mode" in got:
            figures[f"{got['work']} {got['mode']}"] = value
    return figures


def sedge(options, durability, replicas=1):
    with ExitStack() as stack:
        if replicas == 1:
            node = stack.enter_context(Node(options.bin, options.dir))
        else:
            mesh = stack.enter_context(BenchMesh(options.bin, options.dir))
            mesh.create_topic("first")
            node = mesh.leader("first")
            mesh.ask("topic", "delete", "first")  # the next topic's leader is the same node
        time.sleep(IDLE_AFTER_S)
        figures = {"idle": node.memory_bytes("VmRSS") / 2**20}

        def bench(*words, records, rounds=1):
            return run_client([Path(options.bin) / "sedge", "-n", node.address, "--json", "bench", *words, "--library", "--no-limit", "--rounds", rounds,
                               "--records", records, "--record-bytes", RECORD_BYTES, "--durability", durability, "--replicas", replicas])[0]

        def long_enough(*words):
            records = 1_000
            while (got := bench(*words, records=records))["records"] / got["records_per_s"] < options.seconds:
                records = int(min(20 * records, 1.2 * options.seconds * got["records_per_s"]))
            return got

        def consume():
            records = READ_PER_CACHE * CACHE_BYTES // RECORD_BYTES
            rounds = int(1.2 * options.seconds * bench("consume", *batches, records=records)["records_per_s"] / records) + 1
            return bench("consume", *batches, records=records, rounds=rounds)["records_per_s"]

        batches = ("--batch-bytes", BATCH_BYTES, "--in-flight", 5)
        works = {"single": lambda: long_enough("latency")["p50_us"], "requests": lambda: long_enough("produce", "--per-request")["records_per_s"],
                 "batches": lambda: long_enough("produce", *batches)["records_per_s"], "consume": consume}
        return {**figures, **{work: works[work]() for work in options.work}}


def show(value, unit):
    return "-" if value is None else f"{value:,.0f}{unit}"


def print_table(rounds_of, what):
    medians = {}
    for name, rounds in rounds_of.items():
        medians[name] = {key: statistics.median(values) if (values := [each[key] for each in rounds if each.get(key) is not None]) else None
                         for key, _, _, _ in COLUMNS}
    names = list(medians)
    print(f"\n{what}: 100 B records, one client; medians of {max(map(len, rounds_of.values()))} rounds")
    lines = [["", *names, "Sedge to the best peer"]]
    for key, head, unit, more in COLUMNS:
        if not any(medians[name][key] for name in names):
            continue
        line = [head, *(show(medians[name][key], unit) for name in names)]
        peers = [medians[name][key] for name in names if not name.startswith("Sedge") and "lazy" not in name and medians[name][key]]
        ours = medians.get("Sedge", {}).get(key)
        if ours and peers:
            line.append(f"{ours / max(peers):.2f} x" if more else f"{min(peers) / ours:.2f} x better")
        lines.append(line)
    widths = [max(len(line[i]) for line in lines if i < len(line)) for i in range(len(lines[0]))]
    for line in lines:
        print("  ".join(cell.rjust(width) if i else cell.ljust(width) for i, (cell, width) in enumerate(zip(line, widths))).rstrip())
    return medians


def main():
    end_cleanly()
    parser = argparse.ArgumentParser(prog="scripts/bench_peers", description="The same work on other brokers, side by side.")
    parser.add_argument("--bin", default="build/bin")
    parser.add_argument("--peers", default="build/peers")
    parser.add_argument("--dir", default=".")
    parser.add_argument("--seconds", type=float, default=3, help="the least time of each measurement")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--work", type=some_of(WORKS), default=",".join(WORKS), help="the rows; consume needs batches")
    parser.add_argument("--replicas", type=some_of((1, REPLICAS)), default=f"1,{REPLICAS}")
    parser.add_argument("--lazy", action="store_true", help="add the columns in which a broker does not sync")
    add_check_option(parser)
    parser.add_argument("--only", default="", help="for example redis,sedge")
    options = parser.parse_args()
    if "consume" in options.work and "batches" not in options.work:
        parser.error("consume reads what batches has written")
    always, lazily = "sync_interval: always", ""
    tables = {
        (1, "One node"): {
            "Redis": lambda: drive(options, "redis", [redis_command]),
            "NATS": lambda: drive(options, "nats", [nats_command(options, always)]),
            "NATS lazy": lambda: drive(options, "nats", [nats_command(options, lazily)]),
            "Kafka": lambda: kafka(options, "fsync"),
            "Kafka lazy": lambda: kafka(options, "lazy"),
            "Sedge": lambda: sedge(options, "fsync"),
            "Sedge lazy": lambda: sedge(options, "os"),
        },
        (REPLICAS, "Three replicas"): {
            "NATS": lambda: drive(options, "nats", nats_cluster(options, always)),
            "NATS lazy": lambda: drive(options, "nats", nats_cluster(options, lazily)),
            "Kafka": lambda: kafka(options, "fsync", REPLICAS),
            "Kafka lazy": lambda: kafka(options, "lazy", REPLICAS),
            "Sedge": lambda: sedge(options, "fsync", REPLICAS),
            "Sedge lazy": lambda: sedge(options, "os", REPLICAS),
        },
    }
    only = [word.strip().lower() for word in options.only.split(",") if word.strip()]
    goals = []
    for (replicas, what), runs in tables.items():
        names = [name for name in runs if replicas in options.replicas and (options.lazy or "lazy" not in name)]
        rounds_of = {name: [] for name in names if not only or name.split()[0].lower() in only}
        for number in range(options.rounds):
            for name, rounds in rounds_of.items():
                rounds.append(runs[name]())
                print(f"round {number + 1}: {name} done", flush=True)
        if rounds_of:
            medians = print_table(rounds_of, what)
            if {"Sedge", "Redis"} <= set(medians) and "single" in options.work:
                goals.append(("P3 peer", "one at a time, beside Redis", medians["Sedge"]["single"] / medians["Redis"]["single"]))
    print("\nEvery column but those called lazy answers only what was fsynced. lazy: Kafka leaves syncing to the system; NATS syncs every two minutes; Sedge's topics have durability=os.")
    report_goals(goals, options.check)


main()
