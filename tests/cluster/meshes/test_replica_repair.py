"""Bytes flip in the segment files of replicas. The nodes find them, repair them in place, and are healthy again."""

import os

import pytest

from harness import Client, Mesh, RequestFailed, Sedge, wait_until

VALUES = [f"record {number:03} ".encode() + b"x" * 500 for number in range(20)]
# A batch of one record: the entry header lies before the batch header, which lies before the value.
ENTRY_HEADER = -100


def flip(node, number, distance=0):
    """Flips two bits that far from the start of a record's value. Returns a function that tells whether it is back."""
    for path in (node.data / "journal").glob("*.seg"):
        at = path.read_bytes().find(VALUES[number])
        if at < 0:
            continue
        with open(path, "r+b") as file:
            good = os.pread(file.fileno(), 1, at + distance)
            os.pwrite(file.fileno(), bytes([good[0] ^ 0x30]), at + distance)
        return lambda path=path, at=at + distance, good=good: path.read_bytes()[at : at + 1] == good
    raise AssertionError("the record is in no segment")


def two_copies(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", replicas=2, min_insync="2")
    leader = mesh.leader("t")
    follower = next(node for node in map(mesh.named, mesh.partition("t")["replicas"]) if node is not leader)
    witness = next(node for node in mesh.nodes if node not in (leader, follower))
    with Client(leader) as client:
        for value in VALUES:
            client.produce("t", value)
    return mesh, leader, follower, witness


def readable(node):
    try:
        with Client(node) as client:
            return [value for _, _, value in client.fetch_all("t")]
    except RequestFailed:
        return None


def wait_without_problems(node):
    wait_until(lambda: Sedge(node).health()["problems"] == [], "health without a problem")


@pytest.mark.parametrize("distance", [0, ENTRY_HEADER], ids=["value", "entry_header"])
def test_the_scrub_repairs_a_leader_and_a_follower_from_each_other(new_node, distance):
    mesh, leader, follower, witness = two_copies(new_node)
    repaired = [flip(leader, 5, distance), flip(follower, 12, distance)]
    wait_until(lambda: all(is_back() for is_back in repaired), "both files to be as they were")
    wait_without_problems(witness)
    assert "records_repaired partition=t/0 from=12 end=13" in follower.log()

    leader.kill()
    follower.restart()
    leader.start()
    mesh.wait_in_sync("t", 2)
    wait_until(lambda: readable(witness) == VALUES, "every record")
    wait_without_problems(witness)


def test_a_follower_that_lost_entries_is_refilled_after_it_repaired_its_leader(new_node):
    mesh, leader, follower, witness = two_copies(new_node)
    follower.kill()
    flip(follower, 3, ENTRY_HEADER)
    is_back = flip(leader, 1)
    follower.start()
    wait_until(is_back, "the leader's file to be as it was")
    wait_until(lambda: follower.metric("sedge_logs_made_total") == 1, "the follower to begin its log anew")
    mesh.wait_in_sync("t", 2)
    wait_without_problems(witness)
    leader.kill()
    wait_until(lambda: readable(witness) == VALUES, "every record")


def test_damage_without_a_replica_is_reported_at_every_node_until_its_topic_is_deleted(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", replicas=1)
    host = mesh.leader("t")
    with Client(host) as client:
        for value in VALUES:
            client.produce("t", value)
    flip(host, 7)
    for node in mesh.nodes:
        message = wait_until(lambda node=node: Sedge(node).advice("quarantine"), "the scrub to find the damage")
        assert message.startswith(f"on node {host.options[1]}: records from offset 7 to 7")
        assert len(Sedge(node).health()["problems"]) == 1
    Sedge(host).run("topic", "delete", "t")
    for node in mesh.nodes:
        wait_without_problems(node)
