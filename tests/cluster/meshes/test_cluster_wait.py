"""`sedge cluster wait` ends when the next node may be restarted, and not before."""

import json
import subprocess

import pytest

from harness import Mesh, Sedge
from harness.node import PATIENCE_S
from link_support import create_link, wait_stalled, write


@pytest.mark.parametrize("ending", ["stop", "kill"])
def test_it_waits_for_a_node_and_its_replicas(new_node, ending):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t")
    first, _, last = mesh.nodes
    sedge = Sedge(first)
    assert sedge.lines("cluster", "wait") == ["ready"]
    getattr(last, ending)()
    late = Sedge(first, timeout="4s").run("cluster", "wait", "--json", ok=False)
    assert late.returncode == 4
    assert json.loads(late.stdout)["ready"] is False

    sedge.run("produce", "t", stdin=b"missed\n")
    with sedge.spawn("cluster", "wait", stdout=subprocess.PIPE, stderr=subprocess.PIPE) as waiting:
        assert b"not ready" in waiting.stderr.readline()
        last.start()
        assert waiting.wait(timeout=2 * PATIENCE_S) == 0
    assert len(mesh.partition("t")["isr"]) == 3


def test_it_waits_until_a_grown_mesh_has_copied_the_groups(new_node):
    mesh = Mesh(new_node, 3)
    sedge = Sedge(mesh.nodes[0].start())
    write(mesh.nodes[0], "t", [b"71.5"])
    sedge.run("consume", "t", "-g", "g", "-e")
    for node in mesh.nodes[1:]:
        node.start()
    mesh.wait_together()
    sedge.run("cluster", "wait")
    assert len(mesh.partition("__groups")["isr"]) == 3


def test_a_stalled_link_does_not_count(new_node):
    site, hub = new_node("site").start(), new_node("hub").start()
    create_link(site, "hub", hub, "--push", "t")
    hub.stop()
    write(site, "t", [b"71.5"])
    wait_stalled(site, "hub", "unreachable")
    assert Sedge(site).json("cluster", "wait") == {"ready": True, "waiting_for": []}
