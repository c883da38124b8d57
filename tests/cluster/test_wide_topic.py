"""Nodes that share one processor elect the leaders of thousands of partitions, and keep serving another topic."""

import os
import re

from harness import Client, FollowingLoad, Mesh
from harness.node import wait_until

PARTITIONS = 2100
MAX_CHANGES = 600  # a node proposes for at most 512 partitions at once; a few other registers may change too


def confine(nodes):
    processor = {min(os.sched_getaffinity(0))}
    for node in nodes:
        for thread in os.listdir(node.proc / "task"):
            os.sched_setaffinity(int(thread), processor)


def wait_paced(mesh, replicas):
    """Waits until a running node leads each partition with that many replicas in sync."""
    names = {node.options[1] for node in mesh.running()}

    def is_done():
        for node in mesh.running():
            assert node.metric("sedge_register_changes") <= MAX_CHANGES
        partitions = mesh.describe("wide")["partitions"]
        return sum(each.get("leader") in names and len(each["isr"]) == replicas for each in partitions) == PARTITIONS

    wait_until(is_done, f"every partition has a leader and {replicas} replicas in sync")


def test_a_wide_topic_is_created_and_fails_over_without_false_deaths(new_node):
    mesh = Mesh(new_node, 3, segment_bytes="64MB").start()
    mesh.create_topic("small", min_insync="2")
    load = FollowingLoad(mesh, "small", patience_s=2).start().wait_acknowledged(50)
    confine(mesh.nodes)

    with Client(mesh.nodes[0]) as client:
        client.request("create_topic", topic="wide", partitions=PARTITIONS, replicas=3)
    wait_paced(mesh, 3)
    assert load.errors == []

    victim = mesh.nodes[2]
    victim.kill()
    wait_paced(mesh, 2)
    load.wait_acknowledged(50).stop().check(mesh.nodes[0])
    logs = "".join(node.log_path.read_text() for node in mesh.nodes)
    assert set(re.findall(r" node_dead node=(\w+)", logs)) == {"n3"}
