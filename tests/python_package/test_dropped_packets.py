"""Clients on a network that drops packets. Unlike a killed process, it never refuses a connection."""

import socket

import pytest
import sedge

from harness import Mesh, Net, network_missing
from load import Load


def test_a_silent_first_address_is_passed(node, topic):
    # The listener's backlog is full, so the kernel drops further connection attempts.
    with socket.create_server(("127.0.0.1", 0), backlog=0) as server, socket.create_connection(server.getsockname()):
        silent = f"127.0.0.1:{server.getsockname()[1]}"
        with sedge.Producer([silent, node.address]) as producer:
            assert producer.send(topic, b"x").result().offset == 0
        with sedge.Admin(silent, timeout=0.2) as admin, pytest.raises(sedge.UnreachableError, match="no response"):
            admin.list_topics()


@pytest.fixture
def net():
    if reason := network_missing():
        pytest.skip(reason)
    made = Net(3)
    yield made
    made.clean_up()


def test_the_leader_loses_its_link_and_then_only_its_own_packets(net, new_node):
    mesh = Mesh(new_node, 3).move_to(net).start()
    mesh.create_topic("t")
    with Load(mesh.leader("t").address, "t", 1) as load:
        for fail, heal in ((net.cut, net.heal), (net.mute, net.unmute)):
            load.wait_for_progress()
            for topic in ("t", "__groups"):
                mesh.wait_in_sync(topic, 3)
            place = mesh.nodes.index(mesh.leader("t")) + 1
            fail(place)
            load.wait_for_progress()
            heal(place)
        load.check([node.address for node in mesh.nodes])
