"""P14 of scripts/bench: the Python package beside pyzmq sending single messages, with records of 100 bytes."""

import asyncio
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from pathlib import Path

import zmq

from bench_node import Node

sys.path.append(str(Path(__file__).resolve().parents[2] / "client/python"))
import sedge

VALUE = bytes(100)
BYTES_PER_RECORD = 500  # of --size: about 500,000 records a round by default
KEYS = [b"sensor-%d" % number for number in range(1000)]
PARTITIONS = 4

RECEIVER = """
import sys, zmq
with zmq.Context() as context, context.socket(zmq.PAIR) as socket:
    socket.connect(sys.argv[1])
    socket.send(b"ready")
    for _ in range(int(sys.argv[2])):
        socket.recv()
    socket.send(b"done")
"""


def single_messages_per_s(count: int) -> float:
    """Over TCP to another process, until that has received them all."""
    with zmq.Context() as context, context.socket(zmq.PAIR) as socket:
        socket.set(zmq.RCVTIMEO, 120_000)
        endpoint = f"tcp://127.0.0.1:{socket.bind_to_random_port('tcp://127.0.0.1')}"
        with subprocess.Popen([sys.executable, "-c", RECEIVER, endpoint, str(count)]):
            socket.recv()
            began = time.monotonic()
            for _ in range(count):
                socket.send(VALUE)
            socket.recv()
            return count / (time.monotonic() - began)


def publish(address: str, topic: str, count: int) -> None:
    with sedge.Producer(address) as producer:
        for _ in range(count):
            producer.send(topic, VALUE)


def publish_with_keys(address: str, topic: str, count: int) -> None:
    with sedge.Producer(address) as producer:
        for number in range(count):
            producer.send(topic, VALUE, key=KEYS[number % len(KEYS)])


def consume(address: str, topic: str, count: int) -> None:
    with sedge.Consumer(address, topics=[topic], group=topic) as consumer:
        for _ in zip(range(count), consumer, strict=False):
            pass


async def publish_async(address: str, topic: str, count: int) -> None:
    async with sedge.aio.Producer(address) as producer:
        for _ in range(count):
            await producer.send(topic, VALUE)


async def consume_async(address: str, topic: str, count: int) -> None:
    async with sedge.aio.Consumer(address, topics=[topic], group=topic) as consumer:
        async for _ in consumer:
            count -= 1
            if count == 0:
                return


# Name, description, topic and work. Each consumer reads what the row before it has published.
ROWS: list[tuple[str, str, str, Callable[[str, str, int], None]]] = [
    ("P14 publish", "publish from Python, 100 B records, fsynced", "plain", publish),
    ("P14 consume", "consume them in a group", "plain", consume),
    ("P14 keys", "publish with 1,000 keys", "keyed", publish_with_keys),
    ("P14 aio pub", "publish with asyncio", "aio", lambda *words: asyncio.run(publish_async(*words))),
    ("P14 aio con", "consume with asyncio", "aio", lambda *words: asyncio.run(consume_async(*words))),
]


def python_rows(programs: Path, directory: str, size: int, rounds: int) -> Iterator[tuple[str, str, float, float]]:
    """Yields each row's name, description, records a second and limit. The times include connecting and closing."""
    count = max(2_000, size // BYTES_PER_RECORD)
    limits: list[float] = []
    rates: defaultdict[str, list[float]] = defaultdict(list)
    with Node(programs, directory) as node, sedge.Admin(node.address) as admin:
        for number in range(rounds):
            limits.append(single_messages_per_s(count))
            for name, _, topic, work in ROWS:
                admin.create_topic(f"{topic}-{number}", PARTITIONS, exist_ok=True)
                began = time.monotonic()
                work(node.address, f"{topic}-{number}", count)
                rates[name].append(count / (time.monotonic() - began))
    for name, description, _, _ in ROWS:
        yield name, description, statistics.median(rates[name]), statistics.median(limits)
