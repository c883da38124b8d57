"""A node is restored from a copy that was made before other nodes joined it, or before a partition moved to it."""

import json
import shutil

from harness import Mesh, wait_until
from harness.sedge import Sedge


def copy_of(node, tmp_path):
    node.stop()
    return shutil.copytree(node.data, tmp_path / "backup")


def restore(node, backup):
    shutil.rmtree(node.data)
    backup.rename(node.data)
    node.start()


def values_set_aside(node):
    files = (node.data / "cut-off").glob("*_committed.json")
    return sorted(json.loads(line)["value"] for each in files for line in each.read_text().splitlines())


def test_what_the_mesh_decided_outranks_what_its_restored_founder_decides(new_node, tmp_path):
    mesh = Mesh(new_node, 3)
    first, second, third = mesh.nodes
    sedge = Sedge(first.start())
    sedge.run("topic", "create", "t")
    backup = copy_of(first, tmp_path)
    mesh.start()
    sedge.run("topic", "alter", "t", "replicas=3")
    mesh.create_topic("twin")
    for topic in ("t", "twin"):
        mesh.wait_in_sync(topic, 3)
        sedge.run("produce", topic, stdin=b"precious\n")
    for node in mesh.nodes:
        node.kill()

    restore(first, backup)
    for days in range(1, 80):  # more decisions than the mesh has made
        sedge.run("topic", "alter", "t", f"retention={days}d")
    sedge.run("topic", "create", "twin")
    sedge.run("produce", "twin", stdin=b"forked\n")
    second.start()
    third.start()

    wait_until(lambda: sedge.advice("records_set_aside"), "health to report the records of the second twin")
    assert values_set_aside(first) == ["forked"]
    for topic in ("t", "twin"):
        mesh.wait_in_sync(topic, 3)
        assert Sedge(second).run("consume", topic, "-e").stdout == b"precious\n"


def test_mesh_finds_a_restored_founder_that_had_stopped_cleanly(new_node, tmp_path):
    mesh = Mesh(new_node, 3)
    first = mesh.nodes[0]
    backup = copy_of(first.start(), tmp_path)
    mesh.start()
    mesh.create_topic("t")
    assert first.stop() == 0
    restore(first, backup)
    wait_until(lambda: len(mesh.info(first)) == 3, "the restored node to meet its mesh")
    mesh.wait_in_sync("t", 3)


def test_health_names_a_partition_whose_only_log_a_restore_has_taken(new_node, tmp_path):
    mesh = Mesh(new_node, 3)
    first, second, _ = mesh.nodes
    sedge = Sedge(first.start())
    sedge.run("topic", "create", "t", "-r", 1)
    first.stop()
    mesh.start()
    backup = copy_of(second, tmp_path)
    second.start()
    mesh.wait_together()
    sedge.run("partition", "move", "t", "0", "--to", "n2")
    sedge.run("produce", "t", stdin=b"lost\n")
    second.stop()
    restore(second, backup)
    mesh.wait_together()

    wait_until(lambda: Sedge(second).advice("partition_without_leader"), "health to name the partition")
    sedge.run("topic", "recover", "t", "-p", "0", "--accept-loss")
    sedge.run("produce", "t", stdin=b"new\n")
    assert sedge.run("consume", "t", "-e").stdout == b"new\n"
