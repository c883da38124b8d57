"""Updates of a fixed set of keys, written fast and exactly once, and the model of what compaction must leave."""

import random
import struct
import subprocess
import threading
from collections import deque
from collections.abc import Callable, Iterable
from pathlib import Path

import crc32c
import msgpack

from .client import Client
from .node import PATIENCE_S, Node
from .sedge import Sedge

BATCH_RECORDS = 500
BATCHES_IN_FLIGHT = 5
PRODUCER_ID = 77
TIMESTAMP_MS = 1_700_000_000_000


class Updates:
    """Update number n gets offset n of partition 0, and its value begins with n."""

    def __init__(self, topic: str, keys: int, value_bytes: int, seed: int) -> None:
        self.topic = topic
        self.random = random.Random(seed)
        self.keys = [b"key-%06d" % number for number in range(keys)]
        self.padding = self.random.randbytes(value_bytes - 8)
        # A record is [0, key, value] in msgpack, and only the key and the first 8 bytes of the value vary.
        self.heads = [msgpack.packb([0, key, bytes(value_bytes)])[:-value_bytes] for key in self.keys]
        self.latest: dict[int, int] = {}
        self.count = 0

    def next_batch(self) -> bytes:
        first, self.count = self.count, self.count + BATCH_RECORDS
        chosen = self.random.choices(range(len(self.keys)), k=BATCH_RECORDS)
        self.latest.update(zip(chosen, range(first, self.count), strict=True))
        starts = [self.heads[key] + number.to_bytes(8, "big") for number, key in enumerate(chosen, first)]
        header = struct.pack("<BBHIQIIQQ", 1, 0, 0, BATCH_RECORDS, PRODUCER_ID, 0, first, TIMESTAMP_MS, TIMESTAMP_MS)
        checked = header + self.padding.join([*starts, b""])
        return struct.pack("<IIQQII", 32 + len(checked), crc32c.crc32c(checked), 0, 0, 0, 0) + checked

    def write(self, node: Node, count: int, kills_at: Iterable[int] = ()) -> None:
        """Stores `count` more updates. The node is killed when the updates numbered `kills_at` are under way."""
        end, kills = self.count + count, sorted(kills_at)
        pending: deque[bytes] = deque()
        while self.count < end or pending:
            with Client(node) as client:
                self._stream(client, pending, min([end, *kills]), drains=not kills)
            if kills and self.count >= kills[0]:
                del kills[0]
                node.restart()

    def _stream(self, client: Client, pending: deque[bytes], until: int, drains: bool) -> None:
        """Returns early at a refusal; what is pending is then sent again."""
        sent = deque(client.send("produce", batch, topic=self.topic, partition=0) for batch in pending)
        while self.count < until or (drains and pending):
            if self.count < until and len(pending) < BATCHES_IN_FLIGHT:
                pending.append(self.next_batch())
                sent.append(client.send("produce", pending[-1], topic=self.topic, partition=0))
                continue
            answer = client.receive()
            assert answer is not None, "a produce request got no response"
            if answer.error in ("busy", "not_leader") or answer.correlation_id != sent.popleft():
                return
            assert answer.check().fields["offset"] == self.count - len(pending) * BATCH_RECORDS
            pending.popleft()

    def expected(self) -> list[tuple[int, bytes, bytes]]:
        """(offset, key, value), as Client.fetch_all() returns them."""
        return sorted((at, self.keys[key], at.to_bytes(8, "big") + self.padding) for key, at in self.latest.items())

    def live_bytes(self) -> int:
        return len(self.latest) * (len(self.keys[0]) + 8 + len(self.padding))


def fetched_bytes(node: Node, topic: str) -> int:
    """The size of all batches that a client of protocol version 2 gets for partition 0."""
    total = offset = 0
    with Client(node) as client:
        while True:
            fields = {"topic": topic, "partition": 0, "offset": offset, "isolation": "committed"}
            client.socket.send(msgpack.packb([2, "fetch", 1, fields]))
            assert client.socket.poll(PATIENCE_S * 1000), "a fetch got no response"
            header, *frames = client.socket.recv_multipart()
            _, _, error, answer = msgpack.unpackb(header)
            assert error == "ok", answer
            batches, at = b"".join(frames), 0
            total += len(batches)
            while at < len(batches):
                size, base, count = struct.unpack_from("<I4xQ20xI", batches, at)
                at, offset = at + size, base + count
            if offset >= answer["high_watermark"]:
                return total


def compact_through_kills(node: Node, topic: str, waits: Iterable[Callable[[], object]]) -> int:
    """Runs `sedge topic compact`, and kills the node after each of the waits. Returns the kills that interrupted it."""
    interruptions = 0
    for wait in waits:
        command = Sedge(node).spawn("topic", "compact", topic, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            wait()
            interruptions += command.poll() is None
            node.kill()
        finally:
            command.kill()
            command.wait()
        node.start()
    Sedge(node).run("topic", "compact", topic)
    return interruptions


def directory_bytes(node: Node, pattern: str = "*") -> int:
    """What the journal's files take of the disk."""
    total = 0
    for path in Path(node.data, "journal").glob(pattern):
        try:
            total += path.stat().st_blocks * 512
        except FileNotFoundError:
            continue
    return total


class PeakMemory:
    """Samples a node's anonymous memory, through its restarts."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.megabytes = 0.0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._sample)

    def __enter__(self) -> PeakMemory:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        self.thread.join()

    def _sample(self) -> None:
        while not self.ended.wait(0.02):
            try:
                self.megabytes = max(self.megabytes, self.node.memory_kb() / 1024)
            except OSError, AssertionError:  # the process has just ended
                continue
