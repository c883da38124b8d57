"""A data directory that is not the newest one: an older copy put back, or a copy that runs beside its original. Nothing acknowledged is lost."""

import contextlib
import shutil

import pytest

from harness import Client, FollowingLoad, Mesh, wait_until


@pytest.fixture
def mesh(new_node):
    made = Mesh(new_node, 3).start()
    made.create_topic("t", min_insync="2")
    return made


def copy_of(node, tmp_path):
    """As a backup takes it, while the node runs: files that it gives up meanwhile are missing."""
    copy = tmp_path / f"copy of {node.data.name}"
    shutil.copytree(node.data, copy, copy_function=copy_if_there)
    return copy


def copy_if_there(source, target):
    with contextlib.suppress(FileNotFoundError):
        shutil.copy2(source, target)


def put_back(node, copy):
    shutil.rmtree(node.data)
    shutil.copytree(copy, node.data)


def test_older_copy_of_a_follower_is_put_back(mesh, tmp_path):
    """The leader is down when the copy's node comes back: it is in the ISR, and must not lead."""
    load = FollowingLoad(mesh, "t").start().wait_acknowledged(100)
    leader = mesh.leader("t")
    follower = next(node for node in mesh.nodes if node is not leader)
    copy = copy_of(follower, tmp_path)
    load.wait_acknowledged(1000)
    leader.kill()
    follower.kill()
    put_back(follower, copy)
    follower.start()
    third = next(node for node in mesh.nodes if node not in (leader, follower))
    wait_until(lambda: mesh.partition("t", asked=third)["leader"] != leader.options[1], "the leader is known to be dead")
    leader.start()
    load.wait_acknowledged(100)
    mesh.wait_in_sync("t", 3)
    mesh.wait_together()  # its vote was given up with the old memory, and is given to the new one
    load.wait_acknowledged(100).stop()
    load.check_alike(mesh.nodes)


def test_older_copy_of_the_leader_is_put_back(mesh, tmp_path):
    load = FollowingLoad(mesh, "t").start().wait_acknowledged(100)
    leader = mesh.leader("t")
    copy = copy_of(leader, tmp_path)
    load.wait_acknowledged(1000)
    leader.kill()
    put_back(leader, copy)
    leader.start()
    mesh.wait_in_sync("t", 3)
    load.wait_acknowledged(100).stop()
    load.check_alike(mesh.nodes)
    wait_until(lambda: " older_disk " in leader.log(), "the older disk is noticed")


def test_older_copy_is_put_back_after_a_power_cut_of_all(mesh, tmp_path):
    """Nobody who runs remembers how far the disk was: their journals do."""
    load = FollowingLoad(mesh, "t").start().wait_acknowledged(100)
    older = mesh.nodes[1]
    copy = copy_of(older, tmp_path)
    load.wait_acknowledged(1000)
    started = load.last_ack
    wait_until(lambda: load.last_ack > started + 3, "the others write down what they heard")
    for node in mesh.nodes:
        node.kill()
    put_back(older, copy)
    for node in mesh.nodes:
        node.spawn()
    for node in mesh.nodes:
        node.wait_ready()
    mesh.wait_in_sync("t", 3)
    load.wait_acknowledged(100).stop()
    load.check_alike(mesh.nodes)
    assert " older_disk " in older.log()


def test_copy_of_a_running_node_is_refused(mesh, new_node, tmp_path):
    load = FollowingLoad(mesh, "t").start().wait_acknowledged(100)
    original = mesh.nodes[2]
    twin = new_node(name="twin", data=copy_of(original, tmp_path))
    twin.options = ["--name", "n3", "--segment-bytes", "16MB"]
    ended = twin.run_to_end()
    assert ended.returncode == 1
    errors = [line for line in ended.stderr.splitlines() if " cannot_go_on " in line]
    assert len(errors) == 1 and "copy" in errors[0], ended.stderr
    load.wait_acknowledged(100).stop()
    assert original.running()
    mesh.wait_in_sync("t", 3)
    load.check_alike(mesh.nodes)


def test_node_restarts_at_another_address(mesh, new_node):
    """Not a copy: the others only have to notice that it has moved."""
    with Client(mesh.nodes[0]) as client:
        client.produce("t", b"before")
    node = mesh.nodes[2]
    node.kill()
    moved = new_node(name="moved", data=node.data)
    moved.options = ["--name", "n3", "--segment-bytes", "16MB"]
    mesh.nodes[2] = moved.start()
    mesh.wait_in_sync("t", 3)
    assert " older_disk " not in moved.log()
