"""A transaction that stays open while a test looks at the mesh."""

import contextlib
import signal
import subprocess
from collections.abc import Iterator

from harness import Sedge, wait_until
from harness.node import PATIENCE_S


@contextlib.contextmanager
def open_transaction(sedge: Sedge, topic: str, name: str, lines: bytes, *options: str) -> Iterator[None]:
    """Writes the lines to partition 0, and aborts the transaction at the end of the block."""

    def partition() -> dict[str, int]:
        return dict(sedge.json("topic", "describe", topic)["partitions"][0])

    end = partition()["high_watermark"] + lines.count(b"\n")
    words = ("produce", topic, "-p", "0", "--transactional-id", name, *options)
    with sedge.spawn(*words, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as producer:
        try:
            producer.stdin.write(lines)
            producer.stdin.flush()
            wait_until(lambda: partition()["high_watermark"] >= end, "the transaction's records")
            yield
        finally:
            producer.send_signal(signal.SIGINT)
            producer.wait(PATIENCE_S)
    wait_until(lambda: "stable_end" not in partition(), "the transaction's marker")
