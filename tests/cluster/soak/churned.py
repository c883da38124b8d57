"""Topics are created and deleted by the thousand: on one node, on three, and on three of which one is dead."""

import argparse
import shutil
import time

from harness import Client, Mesh, Nodes, Sedge, wait_until
from harness.churn import churn

from .figures import Row

STEPS = 10
# A quarter of these segments holds about 7,000 registers.
SEGMENT_BYTES = "8MB"
MOST_REGISTERS = 5_000
MOST_GROWTH_MB = 16


def topic_names(mesh: Mesh) -> list[list[str]]:
    found = []
    for node in mesh.nodes:
        with Client(node) as client:
            found.append([each["name"] for each in client.request("metadata").fields["topics"]])
    return found


def churned_mesh(nodes: Nodes, size: int, dead: int, topics: int) -> Row:
    mesh = Mesh(nodes.make, size, segment_bytes=SEGMENT_BYTES).start()
    first = mesh.nodes[0]
    if size > 1:  # a new mesh forgets nothing before that
        mesh.wait_for_feature_level()
    for name in ("stays", "goes"):
        mesh.create_topic(name, replicas=size)
    with Client(first) as client:
        client.produce("stays", b"before")
        for node in mesh.nodes[size - dead :]:
            node.kill()
        wait_until(lambda: sum(each["state"] == "dead" for each in mesh.info(first)) == dead, "the dead are known")
        client.request("delete_topic", topic="goes")
    began = time.monotonic()
    registers, memory_mb = [], []
    for step in range(STEPS):
        churn(first, topics // STEPS, size - dead, f"churn{step}")
        registers.append(max(node.metric("sedge_registers") for node in mesh.running()))
        memory_mb.append(max(node.memory_kb() for node in mesh.running()) / 1024)
    took_s = time.monotonic() - began
    first.restart()
    for node in mesh.nodes[size - dead :]:
        node.start()
    wait_until(lambda: Sedge(first).health()["healthy"], "the mesh is healthy")
    wait_until(lambda: topic_names(mesh) == [["stays"]] * size, "every node has the living topic, and no other")
    assert Sedge(first).lines("consume", "stays", "-o", "0", "-e") == ["before"]
    for node in mesh.nodes:
        node.kill()
        shutil.rmtree(node.data)
    figures = (
        f"{topics // STEPS * STEPS:,} topics in {took_s:.0f} s, at most {max(registers):,.0f} registers, "
        f"{memory_mb[0]:.1f} MB of memory after a tenth and {memory_mb[-1]:.1f} MB in the end"
    )
    held = max(registers) <= MOST_REGISTERS and memory_mb[-1] - memory_mb[0] <= MOST_GROWTH_MB
    limit = f"{MOST_REGISTERS:,} registers, {MOST_GROWTH_MB} MB of growth"
    return Row(f"topics created and deleted, {size - dead} of {size} nodes alive", figures, limit, held)


def churned(nodes: Nodes, options: argparse.Namespace) -> list[Row]:
    return [churned_mesh(nodes, size, dead, options.topics) for size, dead in ((1, 0), (3, 0), (3, 1))]


WORK = {"churned": churned}
