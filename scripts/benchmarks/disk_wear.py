"""What a sensor that sends one record of 100 bytes at a time costs the disk."""

import argparse
import os
import subprocess
import time
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from bench_mesh import BenchMesh
from bench_node import Node
from end_cleanly import end_cleanly

CASES = {
    "fsync": "a lone record of 100 B",
    "group": "the same with a group that reads and commits",
    "replicas": "the same on each of three replicas",
    "os": "the same with durability=os",
}
SETTLE_S = 3


@dataclass
class Wear:
    """Bytes for each record and node."""

    by_process: float  # the pages that the node dirtied or wrote directly: write_bytes in proc(5)
    by_device: float | None  # with the file system's own writes, and with those of other programs


def process_bytes(node: Node) -> int:
    fields = dict(line.split(": ") for line in Path(f"/proc/{node.process.pid}/io").read_text().splitlines())
    return int(fields["write_bytes"])


def start_nodes(stack: ExitStack, programs: Path, directory: str, case: str, options: list[str]) -> list[Node]:
    """Returns the nodes, which have the topic `sensor`."""
    if case == "replicas":
        mesh = stack.enter_context(BenchMesh(programs, directory, *options))
        mesh.create_topic("sensor")
        return list(mesh.nodes)
    node = stack.enter_context(Node(programs, directory, *options))
    create = ["topic", "create", "sensor", "-c", f"durability={'os' if case == 'os' else 'fsync'}"]
    subprocess.run([programs / "sedge", "-n", node.address, *create], check=True, capture_output=True)
    return [node]


def send(sensor: subprocess.Popen[bytes], records: int, interval_s: float) -> None:
    assert sensor.stdin and sensor.stdout
    for _ in range(records):
        sensor.stdin.write(os.urandom(50).hex().encode() + b"\n")
        if not sensor.stdout.readline():
            raise SystemExit("bench: the producer has ended")
        time.sleep(interval_s)


def measure_wear(
    programs: Path, directory: str, case: str, records: int, interval_s: float, *options: str, warm_up: int = 0
) -> Wear:
    with ExitStack() as stack:
        nodes = start_nodes(stack, programs, directory, case, list(options))
        sedge = [str(programs / "sedge"), "-n", nodes[0].address]
        if case == "group":
            reader = subprocess.Popen([*sedge, "consume", "sensor", "-g", "readers"], stdout=subprocess.DEVNULL)
            stack.enter_context(reader)
            stack.callback(reader.terminate)
        pipe = subprocess.PIPE
        command = [*sedge, "produce", "sensor", "-v"]
        sensor = subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=subprocess.DEVNULL, bufsize=0)
        stack.enter_context(sensor)
        send(sensor, warm_up, 0)
        time.sleep(SETTLE_S)
        before, device_before = sum(map(process_bytes, nodes)), nodes[0].device_bytes()
        send(sensor, records, interval_s)
        copies = records * len(nodes)
        by_device = None if device_before is None else (nodes[0].device_bytes() - device_before) / copies
        by_process = (sum(map(process_bytes, nodes)) - before) / copies
    return Wear(by_process, by_device)


def main() -> None:
    end_cleanly()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("case", choices=CASES)
    parser.add_argument("--bin", type=Path, default=Path("build/bin"), help="where sedge and sedged are")
    parser.add_argument("--dir", default=".", help="on the disk that matters, and that nothing else writes to")
    parser.add_argument("--records", type=int, default=300)
    parser.add_argument("--interval", type=float, default=1, help="seconds between two records")
    parser.add_argument("--segment-bytes", default="auto")
    parser.add_argument("--warm-up", type=int, default=0, help="records sent first, so that the node reuses files")
    got = parser.parse_args()
    wear = measure_wear(
        got.bin, got.dir, got.case, got.records, got.interval, "--segment-bytes", got.segment_bytes, warm_up=got.warm_up
    )
    device = "unknown" if wear.by_device is None else f"{wear.by_device:,.0f} B"
    print(f"{CASES[got.case]}: the node wrote {wear.by_process:,.0f} B for each; the device got {device}")
