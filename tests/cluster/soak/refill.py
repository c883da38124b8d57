"""A follower loses its disk and is filled again beside live traffic, which must hardly notice."""

import shutil
import time

from harness import FollowingLoad, Mesh, Sedge

from .figures import Row, part

OLD_TOPICS = 3          # each led by another node
BATCH_BYTES = 256 << 10  # as libsedge makes them
QUIET_BATCHES = 5_000
MOST_TIMES_QUIET = 3
SLOWEST_BYTES_PER_S = 10e6  # the refill gives up below that


def fill(mesh, size, batch_bytes):
    sedge = Sedge(*mesh.nodes)
    for i in range(OLD_TOPICS):
        mesh.create_topic(f"old{i}", min_insync="2")
        sedge.run("bench", "produce", "--topic", f"old{i}", "--size", size // OLD_TOPICS, "--batch-bytes", batch_bytes,
                  "--rounds", 1, "--no-limit")


def stored_bytes(mesh):
    return sum(mesh.partition(f"old{i}")["bytes"] for i in range(OLD_TOPICS))


def refilled(nodes, options):
    needed, free = 3.3 * options.size, shutil.disk_usage(nodes.folder).free
    if free < needed:
        raise SystemExit(f"refilled: three replicas need {needed / 1e9:.0f} GB, and --dir has {free / 1e9:.0f} GB free")
    mesh = Mesh(nodes.make, 3, segment_bytes="256MB").start()
    fill(mesh, options.size, BATCH_BYTES)
    mesh.create_topic("live", min_insync="2")
    load = FollowingLoad(mesh, "live").start().wait_acknowledged(1_000)
    load.take_latencies_s()
    load.wait_acknowledged(QUIET_BATCHES * load.records)
    quiet_s = part(load.take_latencies_s(), 0.99)

    leader = mesh.leader("live")
    victim = next(node for node in mesh.nodes if node is not leader)
    size = stored_bytes(mesh)
    victim.kill()
    shutil.rmtree(victim.data)
    if "--join" not in victim.options:
        victim.options += ["--join", leader.address]
    load.wait_acknowledged(1_000)
    load.take_latencies_s()
    began = time.monotonic()
    victim.start()
    for topic in ("live", *(f"old{i}" for i in range(OLD_TOPICS))):
        mesh.wait_in_sync(topic, 3, timeout_s=120 + size / SLOWEST_BYTES_PER_S)
    took_s = time.monotonic() - began
    busy_s = part(load.take_latencies_s(), 0.99)
    load.stop()
    load.check(leader)
    figures = (f"p99 of live records {busy_s * 1000:.2f} ms, quiet {quiet_s * 1000:.2f} ms ({busy_s / quiet_s:.1f} times); "
               f"{size / 1e9:.1f} GB in {took_s:.0f} s, {size / took_s / 1e6:.0f} MB/s")
    return [Row("follower refilled", figures, f"{MOST_TIMES_QUIET} times the quiet p99", busy_s <= MOST_TIMES_QUIET * quiet_s)]


WORK = {"refilled": refilled}
