"""The table of scripts/bench: each figure beside its limit, both measured here and now, by turns."""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bench_disk import new_file_mb_per_s
from bench_goals import GOALS, MISSED, add_check_option, end_if_missed
from bench_mesh import BenchMesh
from bench_node import Node, Peak
from bench_python import python_rows
from bench_secured import secured_node
from disk_wear import CASES, measure_wear
from end_cleanly import end_cleanly

UNITS = {"KB": 10**3, "MB": 10**6, "GB": 10**9}
# How the rows scale with --size, the bytes of a round.
BYTES_PER_REQUEST = 1_000       # P1: 256,000 requests at the default size
BYTES_PER_SINGLE = 128_000      # P3: 2,000 records at the default size
LOG_PER_SIZE = 40               # P8, P22: 10 GB at the default size
FIRST_FILES_PER_SIZE = 4        # P2 new, P11: 1 GB at the default size
BYTES_PER_IDLE_S = 25 * 10**6   # P12: 10 s at the default size
BYTES_PER_LONE_RECORD = 250_000  # P15: 1,024 records at the default size
BYTES_PER_KEY = 256             # P21: a million keys at the default size
LONE_INTERVAL_S = 0.05
MANY_PARTITIONS = 1000
SHORT_ROUNDS = 5                # P3, P4: so many for each of --rounds; they are short, and scatter with where threads happen to run
IDLE_AFTER_S = 1.0
MUCH_STOLEN = 0.03              # of the processors' time: other load, which no load average shows
FAILOVERS = int(os.environ.get("FAILOVERS", "10"))
WARM_UP_ROUNDS = 3              # three segments of the usual size at the default --size


def parse_size(text):
    for unit, factor in UNITS.items():
        if text.upper().endswith(unit):
            return int(float(text[: -len(unit)]) * factor)
    return int(text)


def stolen_s():
    """For how long the processors of a virtual machine have been kept from running, since it started; proc(5)."""
    return int(Path("/proc/stat").read_text().split()[8]) / os.sysconf("SC_CLK_TCK") / os.cpu_count()


class Bench:
    def __init__(self, options):
        self.programs = Path(options.bin)
        self.directory, self.rounds, self.size = options.dir, options.rounds, options.size
        self.rows = []

    def sedge(self, *words, node=None):
        """Runs `sedge --json bench ...` and returns what it printed, a document a line."""
        at = ["-n", node.address, *node.client_options] if node else []
        command = [self.programs / "sedge", *at, "--json", "bench", *map(str, words)]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise SystemExit(f"bench: `{' '.join(map(str, command))}` ended with {done.returncode}:\n{done.stderr}")
        return [json.loads(line) for line in done.stdout.splitlines()]

    def measure(self, *words, node, times=1):
        return self.sedge(*words, "--rounds", times * self.rounds, "--dir", self.directory, node=node)[0]

    def add(self, name, work, figure, limit, ratio, value):
        """`value` is what the row's floor and aim apply to."""
        self.rows.append((name, work, figure, limit, ratio, *GOALS[name].cells(value)))
        print(f"  {name}: {figure}, ratio {ratio}", file=sys.stderr, flush=True)

    def add_ratio(self, name, work, figure, limit, unit):
        self.add(name, work, f"{figure:,.0f}{unit}", f"{limit:,.0f}{unit}", f"{figure / limit:.2f}", figure / limit)

    def warm_up(self, node):
        """Makes the node reuse files whose blocks were written before, as it does once retention has begun."""
        self.sedge("produce", "--no-limit", "--rounds", WARM_UP_ROUNDS, "--size", self.size, node=node)

    def facts(self):
        """What kind of machine this is, so that figures can be read later."""
        limits = {line["bench"]: line for line in self.sedge("limits", "--rounds", self.rounds, "--size", self.size, "--dir", self.directory)}
        model = next((line.split(":")[1].strip() for line in Path("/proc/cpuinfo").read_text().splitlines() if line.startswith("model name")), "?")
        load = os.getloadavg()[0]
        print(f"{os.cpu_count()} x {model}; load {load:.1f}\n"
              f"fdatasync of 4 KB {limits['fsync']['p50_us']:.0f} us, of 1 MB pieces {limits['disk']['mb_per_s']:.0f} MB/s; "
              f"zmq echo {limits['echo']['records_per_s']:,.0f}/s, round trip {limits['round-trip']['p50_us']:.0f} us, "
              f"with a sync in between {limits['synced-round-trip']['p50_us']:.0f} us, "
              f"stream {limits['stream']['mb_per_s']:,.0f} MB/s\n", flush=True)
        if load > 1:
            print("  this machine is busy: look at the ratios, and doubt them too", file=sys.stderr)

    # --- One function for each row; each starts a node of its own. ---

    def p1(self):
        with Node(self.programs, self.directory) as node:
            self.warm_up(node)
            got = self.measure("produce", "--per-request", "--records", max(2_000, self.size // BYTES_PER_REQUEST), node=node)
        self.add("P1", "publish, 100 B records, a request each, 1,000 in flight, fsynced", f"{got['records_per_s']:,.0f}/s",
                 f"{got['limit']['records_per_s']:,.0f}/s", f"{got['ratio']:.2f}", got["ratio"])

    def p2(self):
        for name, words in (("P2", ()), ("P2 lib", ("--library",))):
            with Node(self.programs, self.directory) as node:
                got = self.measure("produce", "--size", self.size, "--warm-up", WARM_UP_ROUNDS, *words, node=node)
            self.add(name, "publish, 1 KB records, client batches, fsynced" + (", through libsedge" if words else ""),
                     f"{got['mb_per_s']:,.0f} MB/s", f"{got['limit']['mb_per_s']:,.0f} MB/s", f"{got['ratio']:.2f}", got["ratio"])
        size, rates, limits = self.size * FIRST_FILES_PER_SIZE, [], []
        for _ in range(self.rounds):
            limits.append(new_file_mb_per_s(self.directory, size))
            with Node(self.programs, self.directory) as node:
                rates.append(self.sedge("produce", "--library", "--no-limit", "--rounds", 1, "--size", size, node=node)[0]["mb_per_s"])
        self.add_ratio("P2 new", "the same through libsedge, into a new node's first files", statistics.median(rates),
                       statistics.median(limits), " MB/s")

    def p3(self):
        with Node(self.programs, self.directory) as node:
            self.warm_up(node)
            words, times, limits = ("--rounds", 1, "--records", max(50, self.size // BYTES_PER_SINGLE), "--dir", self.directory), [], []
            for _ in range(SHORT_ROUNDS * self.rounds):
                limits.append(self.sedge("limits", "synced-round-trip", *words)[0]["p50_us"])
                times.append(self.sedge("latency", "--no-limit", *words, node=node)[0]["p50_us"])
        self.add_ratio("P3", "publish, one 100 B record at a time, fsynced, p50", statistics.median(times), statistics.median(limits), " us")

    def p4(self):
        more_work = {"P4 lib": ", through libsedge", "P4 log": ", beside a stream that reads and checks a file"}
        for name, words in (("P4", ()), ("P4 lib", ("--library",)), ("P4 log", ("--limit", "log-stream"))):
            with Node(self.programs, self.directory) as node:
                got = self.measure("consume", "--size", self.size, *words, node=node, times=SHORT_ROUNDS)
            self.add(name, "consume, 1 KB records in batches" + more_work.get(name, ""), f"{got['mb_per_s']:,.0f} MB/s",
                     f"{got['limit']['mb_per_s']:,.0f} MB/s", f"{got['ratio']:.2f}", got["ratio"])

    def p5(self):
        words = ("produce", "--no-limit", "--record-bytes", 100, "--size", self.size, "--rounds", 1)
        alone, together = [], []
        with Node(self.programs, self.directory) as node, BenchMesh(self.programs, self.directory) as mesh:
            mesh.create_topic("p5")
            leader = mesh.leader("p5")
            mesh.ask("topic", "delete", "p5")  # the next topic's leader is the same node
            for _ in range(WARM_UP_ROUNDS + self.rounds):
                alone.append(self.sedge(*words, node=node)[0]["records_per_s"])
                together.append(self.sedge(*words, "--replicas", 3, node=leader)[0]["records_per_s"])
        self.add_ratio("P5", "publish, 100 B records, client batches, three replicas, fsynced on all",
                       statistics.median(together[WARM_UP_ROUNDS:]), statistics.median(alone[WARM_UP_ROUNDS:]) / 3, "/s")

    def p6(self):
        with BenchMesh(self.programs, self.directory) as mesh:
            mesh.create_topic("p6")
            for name, kill, what in (("P6 killed", True, "killed"), ("P6 silent", False, "stopped silently")):
                gaps = sorted(mesh.failover("p6", kill) for _ in range(FAILOVERS))
                self.add(name, f"longest gap when the leader is {what}, of {FAILOVERS}", f"{gaps[-1]:.2f} s", "", f"(p50 {gaps[len(gaps) // 2]:.2f})", gaps[-1])

    def p7(self):
        with Node(self.programs, self.directory) as node:
            time.sleep(IDLE_AFTER_S)
            idle = node.memory_bytes("VmRSS") / 2**20
            records = max(2_000, self.size // BYTES_PER_REQUEST)
            loads = (("produce", "--per-request", "--rounds", 2, "--records", records),
                     ("produce", "--rounds", 2, "--size", self.size),
                     ("partitions", "--per-request", "--rounds", 4, "--records", records),  # the largest index
                     ("consume", "--rounds", 2, "--size", self.size))
            with Peak(lambda: node.memory_bytes("RssAnon")) as peak:
                for at_once in (1, len(loads)):
                    with ThreadPoolExecutor(at_once) as clients:
                        list(clients.map(lambda words: self.sedge(*words, "--no-limit", node=node), loads))
        full = peak.value / 2**20
        self.add("P7 idle", "resident memory, idle", f"{idle:.1f} MB", "", "", idle)
        self.add("P7 load", "anonymous memory at most, under four full loads, in turn and at once", f"{full:.1f} MB", "", "", full)

    def p20(self):
        with tempfile.NamedTemporaryFile(dir=self.directory) as stripped:
            subprocess.run(["strip", "-o", stripped.name, self.programs / "sedged"], check=True)
            size = os.path.getsize(stripped.name) / 2**20
        self.add("P20", "size of sedged, stripped", f"{size:.1f} MB", "", "", size)

    def p21(self):
        keys = self.size // BYTES_PER_KEY
        for name, batch_bytes in (("P21 get", 4 << 10), ("P21 batched", 256 << 10)):
            with Node(self.programs, self.directory) as node:
                subprocess.run([self.programs / "sedge", "-n", node.address, "topic", "create", "keys", "-c", "cleanup=compact"], check=True, capture_output=True)
                got = self.measure("get", "--topic", "keys", "--records", keys, "--batch-bytes", batch_bytes, node=node)
                index_bytes = node.metric("sedge_key_index_bytes") / keys
            self.add_ratio(name, f"get of one key among {keys:,}, written in batches of {batch_bytes >> 10} KB, p50", got["p50_us"], got["limit"]["p50_us"], " us")
        self.add("P21 index", "memory of the index, for each key", f"{index_bytes:.1f} B", "", "", index_bytes)

    def p22(self):
        log = self.size * LOG_PER_SIZE
        with Node(self.programs, self.directory) as node:
            lines = self.sedge("filter", "--size", log, "--rounds", self.rounds, node=node)
        for name, got in zip(("P22 key", "P22 hour"), lines, strict=True):
            self.add_ratio(name, f"{got['work']} of 100 B, beside a filter in the client", got["records_per_s"], got["limit"]["records_per_s"], "/s")

    def p8(self):
        log = self.size * LOG_PER_SIZE
        with tempfile.TemporaryDirectory(prefix="sedge-bench-", dir=self.directory, ignore_cleanup_errors=True) as folder:
            got = self.sedge("restart", "--sedged", self.programs / "sedged", "--size", log, "--rounds", self.rounds, "--dir", folder)[0]
        seconds = got["p50_us"] / 1e6
        self.add("P8", f"ready after kill -9 with a log of {log / 1e9:.1f} GB", f"{seconds:.2f} s", "", "", seconds)

    def p9(self):
        with Node(self.programs, self.directory) as node:
            self.add_bytes_written("P9", "batches of 64 KB, 8 in flight, new files", node, in_flight=8)
        with Node(self.programs, self.directory) as node:
            self.add_bytes_written("P9 new", "a batch of 64 KB at a time, new files", node, in_flight=1)
            self.warm_up(node)
            self.add_bytes_written("P9 lone", "a batch of 64 KB at a time, reused files", node, in_flight=1)

    def add_bytes_written(self, name, work, node, in_flight):
        def written_bytes():
            os.sync()
            return node.device_bytes() or node.written_bytes()

        ratios = []
        for _ in range(self.rounds):
            before = written_bytes()
            got = self.sedge("produce", "--no-limit", "--rounds", 1, "--size", self.size // self.rounds, "--batch-bytes", 64 << 10,
                             "--in-flight", in_flight, node=node)[0]
            ratios.append((written_bytes() - before) / got["bytes"])
        ratio = statistics.median(ratios)
        self.add(name, f"bytes written per byte stored, {work}", f"{ratio:.2f}", "1", f"{ratio:.2f}", ratio)

    def p10(self):
        for name, words in (("P10", ("--size", self.size)), ("P10 req", ("--per-request", "--records", max(2_000, self.size // BYTES_PER_REQUEST)))):
            with Node(self.programs, self.directory) as node:
                got = self.measure("partitions", "--partitions", 1000, *words, node=node)
            what = "100 B records, a request each" if "--per-request" in words else "client batches of 16 KB"
            self.add(name, f"publish to 1,000 partitions beside 1, {what}", f"{got['mb_per_s']:,.0f} MB/s", f"{got['limit']['mb_per_s']:,.0f} MB/s",
                     f"{got['ratio']:.2f}", got["ratio"])

    def p11(self):
        """The client talks to one node, which forwards the requests for the partitions that it does not lead."""
        size = self.size * FIRST_FILES_PER_SIZE
        with BenchMesh(self.programs, self.directory, "--retention-check-interval", "1s") as mesh:
            mesh.create_topic("one")
            leader = mesh.leader("one")
            mesh.create_topic("many", MANY_PARTITIONS)
            for topic in ("one", "many"):  # so that the disk does not fill, and files are reused
                mesh.ask("topic", "alter", topic, "retention=1s", "max_batch_bytes=4MB")
            for name, batch_bytes, in_flight, each in (("P11", 1 << 20, 8, size), ("P11 small", 16 << 10, 256, self.size)):
                words = ("--no-limit", "--rounds", 1, "--record-bytes", 100, "--size", each, "--batch-bytes", batch_bytes, "--in-flight", in_flight)
                one, many = [], []
                for _ in range(1 + self.rounds):  # the first round warms up
                    one.append(self.sedge("produce", "--topic", "one", *words, node=leader)[0]["records_per_s"])
                    many.append(self.sedge("partitions", "--topic", "many", "--partitions", MANY_PARTITIONS, *words, node=leader)[0]["records_per_s"])
                self.add_ratio(name, f"P5 with 1,000 partitions beside 1, client batches of {batch_bytes >> 10} KB", statistics.median(many[1:]),
                               statistics.median(one[1:]), "/s")

    def p12(self):
        seconds = max(1.0, self.size / BYTES_PER_IDLE_S)

        def idle_bytes_per_s(mesh):
            time.sleep(seconds)  # until the mesh has settled
            before = mesh.peer_bytes_sent()
            time.sleep(seconds)
            return (mesh.peer_bytes_sent() - before) / seconds / len(mesh.nodes)

        with BenchMesh(self.programs, self.directory) as mesh:
            without = idle_bytes_per_s(mesh)
            mesh.create_topic("p12", MANY_PARTITIONS)
            self.add_ratio("P12", "sent by an idle node of three, 1,000 replicated partitions beside none", idle_bytes_per_s(mesh), without, " B/s")

    def p13(self):
        with secured_node(self.programs, self.directory) as node:
            self.warm_up(node)
            got = self.measure("produce", "--per-request", "--records", max(2_000, self.size // BYTES_PER_REQUEST), node=node)
        self.add("P13 P1", "P1 with CURVE, as a user with permissions", f"{got['records_per_s']:,.0f}/s",
                 f"{got['limit']['records_per_s']:,.0f}/s", f"{got['ratio']:.2f}", got["ratio"])
        with secured_node(self.programs, self.directory) as node:
            got = self.measure("consume", "--size", self.size, node=node, times=SHORT_ROUNDS)
        self.add("P13 P4", "P4 with CURVE, as a user with permissions", f"{got['mb_per_s']:,.0f} MB/s",
                 f"{got['limit']['mb_per_s']:,.0f} MB/s", f"{got['ratio']:.2f}", got["ratio"])

    def p14(self):
        for row in python_rows(self.programs, self.directory, self.size, self.rounds):
            self.add_ratio(*row, "/s")

    def p15(self):
        records, page_bytes = max(16, self.size // BYTES_PER_LONE_RECORD), os.sysconf("SC_PAGESIZE")
        with ThreadPoolExecutor(len(CASES)) as cases:  # the bytes that a process writes do not depend on the machine's load
            wears = cases.map(lambda case: measure_wear(self.programs, self.directory, case, records, LONE_INTERVAL_S), CASES)
        for (case, work), wear in zip(CASES.items(), wears):
            self.add_ratio("P15" if case == "fsync" else f"P15 {case}", f"bytes written for {work}", wear.by_process, page_bytes, " B")

    def p16(self):
        words = ("transactions", "--records", max(2_000, self.size // BYTES_PER_REQUEST))
        work = "transactions of 1,000 records of 100 B over 10 partitions, beside flushes"
        with Node(self.programs, self.directory) as node:
            self.warm_up(node)
            got = self.measure(*words, node=node)
        self.add_ratio("P16", work, got["records_per_s"], got["limit"]["records_per_s"], "/s")
        with BenchMesh(self.programs, self.directory) as mesh:
            got = self.measure(*words, "--replicas", 3, node=mesh.nodes[0])
        self.add_ratio("P16 replicas", "the same with three replicas", got["records_per_s"], got["limit"]["records_per_s"], "/s")

    def print_table(self):
        heads = ("id", "work", "figure", "limit", "ratio", "floor", "aim", "reached")
        widths = [max(len(str(row[i])) for row in (heads, *self.rows)) for i in range(len(heads))]
        right = (2, 3, 4)
        for row in (heads, tuple("-" * width for width in widths), *self.rows):
            print("  ".join(cell.rjust(width) if i in right else cell.ljust(width) for i, (cell, width) in enumerate(zip(row, widths))).rstrip())


def main():
    end_cleanly()
    parser = argparse.ArgumentParser(prog="scripts/bench", description="How fast Sedge is here, each figure beside what this machine allows.")
    parser.add_argument("--bin", default="build/bin", help="where sedge and sedged are")
    parser.add_argument("--dir", default=".", help="where the data lies while measuring: on the disk that matters")
    parser.add_argument("--only", default="", help="for example P1,P3")
    parser.add_argument("--rounds", type=int, default=int(os.environ.get("ROUNDS", "5")))
    parser.add_argument("--size", type=parse_size, default=parse_size(os.environ.get("SIZE", "256MB")), help="of a round, for example 256MB")
    add_check_option(parser)
    options = parser.parse_args()
    bench = Bench(options)
    rows = {"P1": bench.p1, "P2": bench.p2, "P3": bench.p3, "P4": bench.p4, "P5": bench.p5, "P6": bench.p6, "P7": bench.p7, "P8": bench.p8, "P9": bench.p9, "P10": bench.p10,
            "P11": bench.p11, "P12": bench.p12, "P13": bench.p13, "P14": bench.p14, "P15": bench.p15, "P16": bench.p16, "P20": bench.p20,
            "P21": bench.p21, "P22": bench.p22}
    wanted = [name.strip().upper() for name in options.only.split(",") if name.strip()] or list(rows)
    unknown = [name for name in wanted if name not in rows]
    if unknown:
        parser.error(f"no such row: {', '.join(unknown)}; there are {', '.join(rows)}")
    bench.facts()
    stolen = []
    for name in wanted:
        began, stolen_before_s = time.monotonic(), stolen_s()
        rows[name]()
        if (share := (stolen_s() - stolen_before_s) / (time.monotonic() - began)) >= MUCH_STOLEN:
            stolen.append(f"{name} {share:.0%}")
    bench.print_table()
    if stolen:
        print(f"\nThe host of this virtual machine kept its processors for a part of the time: {', '.join(stolen)}")
    end_if_missed([row[0] for row in bench.rows if row[-1] == MISSED], options.check)


main()
