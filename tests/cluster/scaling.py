"""What the tests of growing and shrinking share, and the story that scripts/soak times."""

import contextlib
import re
import signal
import subprocess
import threading
import time

from harness import Mesh, Sedge, wait_until
from harness.node import PATIENCE_S

SEND_EVERY_S = 0.005
KEYS = 64


class Running:
    """A `sedge` that runs beside the test, and the lines that it has printed, each with its time."""

    def __init__(self, sedge, *words):
        self.process = sedge.spawn(*words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.timed_lines, self.error_lines = [], []
        self._readers = [
            threading.Thread(target=self._read, args=(self.process.stdout, self.timed_lines), daemon=True),
            threading.Thread(target=self._read, args=(self.process.stderr, self.error_lines), daemon=True),
        ]
        for reader in self._readers:
            reader.start()

    @staticmethod
    def _read(pipe, lines):
        with pipe:
            for line in pipe:
                lines.append((line.decode().rstrip("\n"), time.monotonic()))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.wait()

    @property
    def lines(self):
        return [line for line, _ in self.timed_lines]

    @property
    def errors(self):
        return "\n".join(line for line, _ in self.error_lines)

    def wait(self):
        """Ends its input, and returns its exit code."""
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        code = self.process.wait(PATIENCE_S)
        for reader in self._readers:
            reader.join()
        return code

    def interrupt(self):
        self.process.send_signal(signal.SIGINT)
        return self.wait()


class SteadyProducer(Running):
    """`sedge produce` with acks=all. Record N, counted from 1, has the value N and one of KEYS keys."""

    def __init__(self, sedge, topic):
        super().__init__(sedge, "produce", topic, "-K", ":", "-v")
        self.sent_at = []
        self._is_stopping = threading.Event()
        self._writer = threading.Thread(target=self._write, daemon=True)
        self._writer.start()

    def _write(self):
        with contextlib.suppress(BrokenPipeError):
            while not self._is_stopping.wait(SEND_EVERY_S):
                self.sent_at.append(time.monotonic())
                self.process.stdin.write(b"k%d:%d\n" % (len(self.sent_at) % KEYS, len(self.sent_at)))
                self.process.stdin.flush()

    def wait(self):
        self._is_stopping.set()
        self._writer.join()
        return super().wait()

    def acknowledgements(self):
        """{number: (partition, time)}"""
        found = ((re.match(r"line (\d+): topic \S+ partition (\d+)", line), at) for line, at in self.timed_lines)
        return {int(match[1]): (int(match[2]), at) for match, at in found}

    def wait_for_more(self, count=20):
        goal = len(self.sent_at) + count
        wait_until(lambda: len(self.timed_lines) >= goal or self.errors, "further acknowledgements")
        assert not self.errors

    def wait_for_partition(self, partition):
        wait_until(
            lambda: any(f" partition {partition} " in line for line in self.lines), "a record in a new partition"
        )

    def finish(self):
        """Returns the values, all of which were acknowledged."""
        assert self.wait() == 0, self.errors
        assert len(self.timed_lines) == len(self.sent_at)
        return [str(number) for number in range(1, len(self.sent_at) + 1)]


def check_read_once(reader, values):
    try:
        wait_until(lambda: set(values) <= set(reader.lines) or reader.process.poll() is not None, "all records")
    except AssertionError as failure:
        unread = sorted(set(values) - set(reader.lines), key=values.index)
        raise AssertionError(f"{len(unread)} of {len(values)} are unread: {unread[:50]}\n{reader.errors}") from failure
    assert reader.interrupt() == 0, reader.errors
    assert sorted(line for line in reader.lines if line != "probe") == sorted(values)


def replicas_of(sedge, topic):
    """By partition. None for a partition that moves, or that has a replica out of sync."""
    partitions = sedge.json("topic", "describe", topic)["partitions"]
    return [None if "moving_to" in p or p["isr"] != p["replicas"] else p["replicas"] for p in partitions]


def wait_healthy(sedge):
    wait_until(lambda: sedge.run("cluster", "health", ok=False).returncode == 0, "a healthy mesh")


def replace_node_of_idle_client(mesh):
    """Replaces n1 by n2 between two questions for the mesh's nodes, of a client that has produced one record."""
    old, new = mesh.nodes
    wait_until(lambda: old.metrics()["sedge_produce_requests_total"], "the client's record")
    received = old.metrics()["sedge_messages_received_total"]
    wait_until(lambda: old.metrics()["sedge_messages_received_total"] > received, "the idle client's question")
    new.start()
    mesh.wait_together()
    Sedge(new).run("node", "remove", "n1")
    assert old.wait_end() == 0


def grow_and_shrink(new_node):
    """One node grows to five and shrinks to three others. The producer and the group know only the first node.

    Returns the number of records, and the longest times that one waited for its acknowledgement and for the group.
    """
    mesh = Mesh(new_node, 5)
    first = Sedge(mesh.nodes[0].start())
    first.run("topic", "create", "t", "-p", "3")
    with SteadyProducer(first, "t") as producer, Running(first, "consume", "t", "-g", "g") as group:
        wait_until(lambda: group.lines, "the group to read")
        began = time.monotonic()
        for node in mesh.nodes[1:]:
            node.start()
        mesh.wait_together()
        first.run("topic", "alter", "t", "partitions=6", "replicas=3")
        first.run("topic", "alter", "t", "min_insync=2")
        first.run("cluster", "rebalance")
        assert {name for replicas in replicas_of(first, "t") for name in replicas} == {"n1", "n2", "n3", "n4", "n5"}
        producer.wait_for_partition(5)

        for node in mesh.nodes[:2]:
            Sedge(node).run("node", "remove", node.options[1])
            assert node.wait_end() == 0
            producer.wait_for_more()
        values = producer.finish()
        check_read_once(group, values)

    rest = Sedge(*mesh.nodes[2:])
    wait_healthy(rest)
    assert [node["node"] for node in rest.json("cluster", "info")["nodes"]] == ["n3", "n4", "n5"]
    for topic in ("t", "__groups"):
        assert all(sorted(replicas) == ["n3", "n4", "n5"] for replicas in replicas_of(rest, topic))
    stored = [line.split() for line in rest.lines("consume", "t", "-e", "-f", "%p %v\\n")]
    assert sorted(value for _, value in stored) == sorted(values)
    for partition in "012345":
        numbers = [int(value) for index, value in stored if index == partition]
        assert numbers == sorted(numbers)
    assert rest.lines("consume", "t", "-g", "g", "-e") == group.lines[-1:]  # in doubt, after a signal

    def longest_wait(times):
        return max(at - max(began, producer.sent_at[number - 1]) for number, at in times)

    acknowledged = ((number, at) for number, (_, at) in producer.acknowledgements().items())
    return len(values), longest_wait(acknowledged), longest_wait((int(line), at) for line, at in group.timed_lines)
