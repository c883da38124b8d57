"""A restarted replica compares its log with another one of the ISR before it leads; nodes start in any order."""

import json
import shutil
import signal

import pytest

from harness import Client, Mesh, Sedge, wait_until


def kinds(node):
    with Client(node) as client:
        return {each["kind"] for each in client.request("cluster_health").fields["problems"]}


def lose_last_writes(mesh, liar, tmp_path):
    """Stores 5 records, then 5 more that the liar's disk has lost when the power of all nodes comes back."""
    sedge = Sedge(*mesh.nodes)
    sedge.run("produce", "t", stdin=b"early\n" * 5)
    liar.process.send_signal(signal.SIGSTOP)
    shutil.copytree(liar.data, tmp_path / "older")
    liar.process.send_signal(signal.SIGCONT)
    sedge.run("produce", "t", stdin=b"late\n" * 5)
    for node in mesh.nodes:
        node.process.send_signal(signal.SIGSTOP)
    for node in mesh.nodes:
        node.kill()
    shutil.rmtree(liar.data)
    (tmp_path / "older").rename(liar.data)


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_power_cut_of_all_with_one_older_disk(new_node, tmp_path, role):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", min_insync="2")
    leader = mesh.leader("t")
    liar = leader if role == "leader" else next(node for node in mesh.nodes if node is not leader)
    lose_last_writes(mesh, liar, tmp_path)
    liar.start()
    for node in mesh.nodes:
        if node is not liar:
            node.start()
    mesh.wait_in_sync("t", 3)
    assert Sedge(*mesh.nodes).run("consume", "t", "-e").stdout == b"early\n" * 5 + b"late\n" * 5


def test_late_replica_sets_its_records_aside(new_node):
    """The leader's copy ends early, and its follower returns only after the wait."""
    mesh = Mesh(new_node, 3, options=["--isr-wait", "3s"]).start()
    mesh.wait_for_feature_level()
    mesh.create_topic("t", replicas=2)
    leader = mesh.leader("t")
    follower = mesh.named(next(name for name in mesh.partition("t")["isr"] if name != leader.options[1]))
    third = next(node for node in mesh.nodes if node not in (leader, follower))
    with Client(leader) as client:
        client.produce("t", b"early")
        # The third node goes back too, so that it cannot remember how far the leader's disk was.
        for node in mesh.nodes:
            node.process.send_signal(signal.SIGSTOP)
        copies = {node: shutil.copytree(node.data, f"{node.data}.older") for node in (leader, third)}
        for node in mesh.nodes:
            node.process.send_signal(signal.SIGCONT)
    Sedge(*mesh.nodes).run("produce", "t", stdin=b"late\n" * 5)
    for node in mesh.nodes:
        node.kill()
    for node, copy in copies.items():
        shutil.rmtree(node.data)
        shutil.move(copy, node.data)
        node.start()

    wait_until(lambda: "unclean_election" in kinds(leader), "the leader goes on alone")
    (follower.data / "cut-off").touch()  # a file in the folder's place: the copy fails
    follower.start()
    wait_until(lambda: "cannot_set_aside" in kinds(follower), "the follower keeps what it cannot copy")
    (follower.data / "cut-off").unlink()
    wait_until(lambda: "records_set_aside" in kinds(follower), "the follower reports what it gave up")
    (kept,) = (follower.data / "cut-off").glob("*_committed.json")
    assert [json.loads(line)["value"] for line in kept.read_text().splitlines()] == ["late"] * 5

    follower.restart()
    wait_until(lambda: "records_set_aside" in kinds(follower), "the report survives a restart")
    kept.unlink()
    wait_until(lambda: "records_set_aside" not in kinds(follower), "the report ends with its file")


def test_replaced_node_starts_before_the_others(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t")
    Sedge(*mesh.nodes).run("produce", "t", stdin=b"kept\n")
    first, second, replaced = mesh.nodes
    for node in mesh.nodes:
        node.kill()
    shutil.rmtree(replaced.data)
    replaced.spawn()
    wait_until(lambda: " still_joining " in replaced.log(), "the new node has waited for long")
    first.start()
    second.start()
    replaced.wait_ready()
    mesh.wait_in_sync("t", 3)
    assert Sedge(replaced).run("consume", "t", "-e").stdout == b"kept\n"


def test_node_that_has_just_joined_calls_no_topic_unknown(new_node):
    first = new_node(name="n1", options=["--name", "n1", "--segment-bytes", "16MB"]).start()
    with Client(first) as client:
        client.create_topic("t")
    before = first
    for name in ("n2", "n3", "n4"):
        # Each joins through a node that has only just joined itself.
        node = new_node(name=name, options=["--name", name, "--segment-bytes", "16MB", "--join", before.address])
        before = node.start()
        assert b"t" in Sedge(node).run("topic", "list").stdout.split()
        Sedge(node).run("produce", "t", stdin=b"x\n")


def test_node_that_joins_restarted_nodes_calls_no_topic_unknown(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t")
    first, second, _ = mesh.nodes
    for node in mesh.nodes:
        node.kill()
    first.start()
    second.start()
    newcomer = new_node(name="n4", options=["--name", "n4", "--segment-bytes", "16MB", "--join", first.address]).start()
    assert mesh.describe("t", newcomer)["name"] == "t"
