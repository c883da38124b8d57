"""Nodes of the ARM build that SEDGE_ARM names, under qemu-user, alone and together with this machine's build."""

import os
import random
import subprocess
from pathlib import Path

import pytest

from harness import FollowingLoad, Mesh, Sedge, wait_until
from harness.node import BIN, PATIENCE_S

ARCHITECTURE = os.environ["SEDGE_ARM"]
EMULATOR = {"arm64": "qemu-aarch64", "armhf": "qemu-arm"}[ARCHITECTURE]
ARM_BIN = Path(__file__).resolve().parents[2] / "build" / ARCHITECTURE / "bin"


def on_arm(node):
    node.prefix, node.program = [EMULATOR], ARM_BIN / "sedged"
    return node


def on_this_machine(node):
    node.prefix, node.program = [], BIN / "sedged"
    return node


@pytest.mark.parametrize("emulated", [3, 2], ids=["arm_only", "mixed"])
def test_failover(new_node, emulated):
    mesh = Mesh(new_node, 3)
    for node in mesh.nodes[:emulated]:
        on_arm(node)
    mesh.start().create_topic("t", min_insync="2")
    load = FollowingLoad(mesh, "t").start().wait_acknowledged(50)
    for _ in range(3):
        leader = mesh.leader("t")
        leader.kill()
        load.wait_acknowledged(50)
        leader.start()
        mesh.wait_in_sync("t", 3)
    load.stop()
    assert len({load.check(node) for node in mesh.nodes}) == 1


def write_some(node, lines, rng):
    """Lone records, then enough large ones to roll a segment."""
    for count, size in [(1, 50), (1, 50), (1, 50), (900, 5_000)]:
        new = [rng.randbytes(size).hex() for _ in range(count)]
        Sedge(node).run("produce", "t", stdin="\n".join(new).encode())
        lines += new


@pytest.mark.parametrize("ending", ["stop", "kill"])
def test_a_data_directory_goes_to_arm_and_back(new_node, ending):
    node = new_node(options=["--segment-bytes", "8MB"])
    lines, rng = [], random.Random(1)
    for place in [on_this_machine, on_arm, on_this_machine, on_arm, on_this_machine]:
        place(node).start()
        sedge = Sedge(node)
        sedge.run("topic", "create", "t", "--if-not-exists")
        assert sedge.lines("consume", "t", "-e") == lines
        read_before = len(lines)
        write_some(node, lines, rng)
        assert sedge.lines("consume", "t", "-g", "reader", "-e") == lines[read_before:]
        wait_until(lambda: node.metrics()["sedge_journal_non_lmdb_segments"] == 0, "the crashed segment is rewritten")
        assert sedge.health()["problems"] == []
        getattr(node, ending)()


def test_the_command_line_on_arm(new_node, tmp_path):
    def sedge(*words, stdin=b""):
        command = [EMULATOR, ARM_BIN / "sedge", "-n", node.address, *words]
        return subprocess.run(command, input=stdin, capture_output=True, timeout=PATIENCE_S, check=True).stdout

    node = new_node().start()
    sedge("topic", "create", "t")
    sedge("produce", "t", "-z", "zstd", stdin=b"one\ntwo\n")
    sedge("backup", tmp_path / "backup")
    sedge("topic", "delete", "t")
    Sedge(node).run("restore", tmp_path / "backup")
    assert sedge("consume", "t", "-e") == b"one\ntwo\n"
