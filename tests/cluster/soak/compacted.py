"""Each key of a compacted topic is updated a hundred times, and the node is killed while it stores and compacts."""

import argparse
import functools
import random
import threading
import time

from harness import Client, Nodes, wait_until
from harness.compacted import PeakMemory, Updates, compact_through_kills, directory_bytes, fetched_bytes

from .figures import Row

VALUE_BYTES = 1_000
UPDATES_PER_KEY = 100
KILLS = 5
MOST_FETCHED = 1.2
MOST_MEMORY_MB = 64
# An idle node has its open segment, and preallocates up to four.
IDLE_SEGMENTS = 5


def compacted(nodes: Nodes, options: argparse.Namespace) -> list[Row]:
    count = options.size // VALUE_BYTES
    segment_bytes = (64 if options.size > 2 * 10**9 else 8) << 20
    seed = random.randrange(1 << 32)
    chance = random.Random(seed)
    node = nodes.make(options=["--segment-bytes", str(segment_bytes)]).start()
    with Client(node) as client:
        client.create_topic("state", cleanup="compact")
    updates = Updates("state", max(count // UPDATES_PER_KEY, 1), VALUE_BYTES, seed)
    with PeakMemory(node) as memory:
        began = time.monotonic()
        updates.write(node, count, [chance.randrange(count) for _ in range(KILLS)])
        written_s, before = time.monotonic() - began, directory_bytes(node)
        pauses = [functools.partial(threading.Event().wait, chance.uniform(0, written_s / 10)) for _ in range(KILLS)]
        interruptions = compact_through_kills(node, "state", pauses)
        compacted_s = time.monotonic() - began - written_s
        fetched = fetched_bytes(node, "state")
        with Client(node) as client:
            is_equal = client.fetch_all("state") == updates.expected()
    live = updates.live_bytes()
    # The journal's cleaner leaves a file that is more than half alive.
    most_bytes = 2 * live + IDLE_SEGMENTS * segment_bytes
    deadline = time.monotonic() + 60
    wait_until(lambda: directory_bytes(node) <= most_bytes or time.monotonic() > deadline, "space to return")
    after = directory_bytes(node)
    work = (
        f"{updates.count:,} updates of {len(updates.latest):,} keys in {written_s:.0f} s with {KILLS} kills, "
        f"compacted in {compacted_s:.0f} s with {interruptions} more (seed {seed})"
    )
    return [
        Row("latest values", f"{work}: {'equal to' if is_equal else 'NOT'} the model", "equal", is_equal),
        Row(
            "a full fetch",
            f"{fetched / 1e6:.1f} MB, {fetched / live:.3f} times the live size",
            f"{MOST_FETCHED} times",
            fetched <= MOST_FETCHED * live,
        ),
        Row(
            "the journal's files",
            f"{before / 1e6:,.0f} MB before, {after / 1e6:,.0f} MB after, with the preallocated ones",
            f"{most_bytes / 1e6:,.0f} MB",
            after <= most_bytes,
        ),
        Row(
            "anonymous memory", f"{memory.megabytes:.1f} MB", f"{MOST_MEMORY_MB} MB", memory.megabytes <= MOST_MEMORY_MB
        ),
    ]


WORK = {"compacted": compacted}
