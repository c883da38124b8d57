"""Mistakes and bad days of a mesh: each is named to the client, in `sedge cluster health` and in the log, with what to do."""

import pytest

from harness import Mesh, Sedge, wait_until

PATIENCE = "2s"  # of commands that are to fail


def advice(node, kind, subject):
    """What `cluster health` says of it, once it does."""
    def found():
        for problem in Sedge(node).health()["problems"]:
            if (problem["kind"], problem["subject"]) == (kind, subject):
                return problem["message"]
        return None
    return wait_until(found, f"{kind} of {subject} is shown")


def check_logged(node, kind, subject):
    wait_until(lambda: f"problem kind={kind} subject={subject} hint=" in node.log(), f"the log tells of {kind}")


@pytest.fixture
def two(new_node):
    return Mesh(new_node, 2).start()


def test_a_voter_that_was_stopped_is_named(new_node):
    first, _, stopped = Mesh(new_node, 3).start().nodes
    stopped.stop()
    assert "may need its vote" in advice(first, "node_stopped", stopped.options[1])


def test_two_nodes_that_lose_the_one_that_votes(two):
    voter, other = two.nodes
    sedge = Sedge(other, timeout=PATIENCE)
    assert "witness=true" in advice(other, "two_nodes", "mesh")
    assert sedge.run("cluster", "health").stdout.startswith(b"healthy")
    refused = sedge.run("topic", "create", "t", "-r", 3, ok=False)
    assert refused.returncode == 1 and b"2 nodes alive that hold data, so 2 is the most" in refused.stderr
    two.create_topic("t", partitions=2, replicas=2, min_insync="2")

    voter.kill()
    assert voter.address.split(":")[0] in advice(other, "node_dead", "n1")
    assert "Start n1" in advice(other, "no_majority", "mesh")
    refused = sedge.run("topic", "create", "u", ok=False)
    assert refused.returncode != 0 and b"nothing was changed: 1 of 1 voting nodes are away" in refused.stderr
    led = {partition: two.partition("t", partition, other)["leader"] for partition in range(2)}
    without_leader = next(partition for partition, leader in led.items() if leader is None)
    advice(other, "partition_without_leader", f"t/{without_leader}")
    advice(other, "too_few_in_sync", f"t/{1 - without_leader}")
    refused = sedge.run("produce", "t", "-p", without_leader, stdin=b"x\n", ok=False)
    assert b"has no leader at the moment" in refused.stderr
    for kind, subject in (("node_dead", "n1"), ("no_majority", "mesh")):
        check_logged(other, kind, subject)

    voter.start()
    wait_until(lambda: Sedge(other).health()["healthy"], "all is well again")
    wait_until(lambda: "problem_over kind=no_majority subject=mesh" in other.log(), "the log tells of it")


def test_name_that_is_taken(two, new_node):
    again = new_node(name="again")
    again.options = ["--name", "n2", "--join", two.nodes[0].address]
    assert "another --name" in again.run_to_end().stderr
    assert "was refused" in advice(two.nodes[0], "name_taken", "n2")
    check_logged(two.nodes[0], "name_taken", "n2")


def test_address_that_others_cannot_reach(new_node):
    first, second = new_node(name="n1"), new_node(name="n2")
    first.options = ["--name", "n1"]
    first.start()
    second.options = ["--name", "n2", "--join", first.address, "--advertise", "127.255.255.254:9"]
    second.spawn()
    wait_until(lambda: "still_joining" in second.log(), "who joins says that nobody answers")
    assert "127.255.255.254" in advice(first, "cannot_join", "n2")


def test_two_meshes_that_meet(new_node):
    one, other = new_node(name="n1"), new_node(name="n2")
    for node, name in ((one, "n1"), (other, "n2")):
        node.options = ["--name", name]
        node.start()
    assert other.stop() == 0
    other.options += ["--join", one.address]
    other.start()
    assert "leads to another mesh" in advice(other, "other_mesh", "n2")
    check_logged(other, "other_mesh", "n2")
    assert len(Mesh.info(one)) == len(Mesh.info(other)) == 1
