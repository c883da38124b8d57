"""Clients that know one address, while the nodes of a mesh of three are killed and stopped."""

import logging
import signal

import pytest
import sedge

from harness import Mesh, wait_until
from load import Load
from support import PATIENCE_S, TamperingProxy, read_all, values


@pytest.fixture(scope="module")
def mesh(new_node):
    return Mesh(new_node, 3).start()


def test_the_producer_connects_to_the_leaders(mesh):
    mesh.create_topic("direct", partitions=3, replicas=1)
    leaders = {mesh.leader("direct", partition).options[1] for partition in range(3)}
    assert len(leaders) > 1
    with TamperingProxy(mesh.nodes[0].address) as proxy, sedge.Producer(proxy.address) as producer:
        forwarded = []
        proxy.on_request = lambda api, fields: forwarded.append(fields["partition"]) if api == "produce" else None
        own = [each for each in range(3) if mesh.leader("direct", each) is mesh.nodes[0]]

        def goes_direct():
            forwarded.clear()
            for partition in range(3):
                producer.send("direct", b"x", partition=partition).result()
            return forwarded == own

        wait_until(goes_direct, "the first node gets only its own partitions")


def test_the_only_known_node_is_killed_and_then_the_next_leader(mesh):
    mesh.create_topic("killed", partitions=3)
    first = mesh.nodes[0]
    with Load(first.address, "killed", 3) as load, sedge.Admin(first.address, timeout=PATIENCE_S) as admin:
        admin.list_topics()
        for victim in (lambda: first, lambda: mesh.leader("killed")):
            load.wait_for_progress()
            node = victim()
            node.kill()
            load.wait_for_progress()
            assert "killed" in admin.list_topics()
            node.start()
            for topic, partition in (("killed", 0), ("killed", 1), ("killed", 2), ("__groups", 0)):
                mesh.wait_in_sync(topic, 3, partition)
        load.check(first.address)


def test_a_client_knows_the_other_nodes_after_its_first_response(mesh):
    with TamperingProxy(mesh.nodes[0].address) as proxy:
        admin = sedge.Admin(proxy.address, timeout=PATIENCE_S)
        admin.cluster_info()
    with admin:
        assert len(admin.cluster_info().nodes) == 3


def test_a_leader_that_falls_silent_is_left(mesh):
    mesh.create_topic("silent")
    leader = mesh.leader("silent")
    with Load(leader.address, "silent", 1) as load:
        load.wait_for_progress()
        leader.process.send_signal(signal.SIGSTOP)
        try:
            load.wait_for_progress()
        finally:
            leader.process.send_signal(signal.SIGCONT)
        load.wait_for_progress()
        load.check(leader.address)


def test_an_advertised_address_that_belongs_to_another_mesh_is_not_used(new_node, caplog):
    caplog.set_level(logging.DEBUG, "sedge")
    stranger = new_node("stranger", options=["--name", "leader", "--segment-bytes", "16MB"]).start()
    first = new_node("first", options=["--name", "first", "--segment-bytes", "16MB"]).start()
    options = ["--name", "leader", "--segment-bytes", "16MB", "--join", first.address]
    leader = new_node("leader", options=options).start()
    with sedge.Admin(first.address, timeout=PATIENCE_S) as admin, sedge.Admin(stranger.address) as other:
        wait_until(lambda: len(admin.cluster_info().nodes) == 2, "the second node joins")
        partition = next(each for each in admin.create_topic("t", 2).partitions if each.leader == "leader").partition
        other.create_topic("t", 2)

        def redirect(api, frames):
            return [frames[0].replace(leader.address.encode(), stranger.address.encode()), *frames[1:]]

        with TamperingProxy(first.address) as proxy, sedge.Producer(proxy.address) as producer:
            proxy.on_response = redirect
            sent = []

            def has_met_the_stranger():
                sent.append(producer.send("t", b"x", partition=partition).result())
                return "another node responds there" in caplog.text

            wait_until(has_met_the_stranger, "the producer tries the address")
            has_met_the_stranger()
        assert values(read_all(first.address, "t")) == [b"x"] * len(sent)
        assert set(other.list_offsets("t").values()) == {0}
