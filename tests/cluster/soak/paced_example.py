"""Runs an example of client/examples/python for `scripts/soak semantics`, with slow work and short timeouts.

Usage: paced_example.py STATUS_FILE INSTANCE EXAMPLE ARGUMENT...

The example's own loop runs unchanged. The first byte of the status file counts the records that it has begun to
transform since its last poll(). An empty INSTANCE makes a dynamic member.
"""

import functools
import importlib
import os
import signal
import sys
import threading
from typing import Any

import sedge

SESSION_MS = 3_000
TRANSACTION_TIMEOUT_MS = 5_000
WORK_PER_RECORD_S = 0.01
RECORDS_PER_POLL = 50  # so that a backlog does not outlast the transaction's timeout
LINGER_MS = 25


def main(status_path: str, instance: str, name: str, *arguments: str) -> None:
    example: Any = importlib.import_module(name)
    transform, status, in_hand = example.transform, os.open(status_path, os.O_WRONLY), 0

    def report(count: int) -> None:
        nonlocal in_hand
        in_hand = count
        os.pwrite(status, bytes([count]), 0)

    def slow_transform(value: bytes) -> Any:
        report(in_hand + 1)
        threading.Event().wait(WORK_PER_RECORD_S)
        return transform(value)

    class Consumer(sedge.Consumer):
        def poll(self, timeout: float | None = None, max_records: int = RECORDS_PER_POLL) -> list[sedge.Record]:
            report(0)
            return super().poll(timeout, max_records)

    example.transform = slow_transform
    example.sedge.Consumer = functools.partial(Consumer, session_ms=SESSION_MS, instance=instance or None)
    options = {"linger_ms": LINGER_MS, "transaction_timeout_ms": TRANSACTION_TIMEOUT_MS}
    example.sedge.Producer = functools.partial(sedge.Producer, **options)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        example.main(*arguments)
    except KeyboardInterrupt:
        pass
    except sedge.SedgeError as error:
        sys.exit(f"ended by {error.code}: {error}")


if __name__ == "__main__":
    main(*sys.argv[1:])
