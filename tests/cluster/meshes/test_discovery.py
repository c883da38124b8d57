"""With --discovery, a mesh returns after all its addresses have changed. The broadcasts stay in the test's network."""

import random
import socket

import pytest

from harness import Sedge, wait_until
from harness.net import PORT, SUBNET
from harness.node import PATIENCE_S
from harness.site_net import SiteNet, wait_healthy

PEER_PORT = PORT + 1
OTHER_SUBNET = "10.78.0"


@pytest.fixture
def net(tmp_path):
    made = SiteNet(6, tmp_path)
    yield made
    made.clean_up()


def start(net, record="old", keys=None):
    mesh = net.start_mesh(3, "--discovery", "true", keys=keys)
    mesh.create_topic("t", min_insync="2")
    Sedge(*mesh.nodes).run("produce", "t", stdin=record.encode())
    wait_healthy(mesh)
    return mesh


def new_hosts(subnet=SUBNET):
    return [f"{subnet}.{number}" for number in (51, 52, 53)]


def restart_at(net, boxes, hosts):
    for box in boxes:
        box.kill()
    net.renumber(boxes, hosts)
    for box in boxes:
        box.spawn()


def members(box):
    return sorted(
        (each["node"], each["address"].removeprefix("tcp://")) for each in Sedge(box).json("cluster", "info")["nodes"]
    )


def check_returns(mesh, record="old"):
    wanted = [(box.name, box.address) for box in mesh.nodes]
    for box in mesh.nodes:
        wait_until(lambda box=box: box.is_ready() and members(box) == wanted, f"{box.name} knows the new addresses")
    Sedge(mesh.nodes[0]).run("produce", "t", stdin=b"new")
    assert Sedge(mesh.nodes[-1]).lines("consume", "t", "-e") == [record, "new"]


def test_running_secured_mesh_moves_to_another_subnet(net, keys):
    mesh = start(net, keys=keys)
    net.ip_at(0, "address", "add", f"{OTHER_SUBNET}.1/24", "dev", "eth0")
    net.renumber(mesh.nodes, new_hosts(OTHER_SUBNET))
    check_returns(mesh)
    wait_healthy(mesh)


def test_boxes_swap_their_addresses(net):
    mesh = start(net)
    first, *others = [box.host for box in mesh.nodes]
    restart_at(net, mesh.nodes, [*others, first])
    check_returns(mesh)
    wait_healthy(mesh)


def test_two_meshes_on_one_subnet_stay_apart(net):
    """Their nodes have the same names, and get each other's addresses. Health reports other_mesh for that."""
    ours, theirs = start(net, "ours"), start(net, "theirs")
    restart_at(net, ours.nodes + theirs.nodes, [box.host for box in theirs.nodes + ours.nodes])
    check_returns(ours, "ours")
    check_returns(theirs, "theirs")


def test_garbage_and_foreign_announcements_change_nothing(net):
    mesh, neighbour = start(net), net.start_mesh(1, "--discovery", "true")
    first, *others = mesh.nodes
    for box in mesh.nodes:
        box.kill()
    net.renumber(mesh.nodes, new_hosts())
    with socket.socket(type=socket.SOCK_DGRAM) as udp, socket.create_server(("", PEER_PORT)) as peer_port:
        udp.bind(("", PEER_PORT))
        udp.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, True)
        udp.settimeout(PATIENCE_S)
        others[0].spawn()
        real = udp.recv(100)
        others[0].kill()
        first.spawn()
        wait_until(lambda: udp.recvfrom(100)[1][0] == first.host, "the first node announces itself")
        flipped = [real[:at] + bytes([real[at] ^ 1]) + real[at + 1 :] for at in range(len(real))]
        noise = [random.Random(size).randbytes(size) for size in (0, 1, len(real), 64, 1400, 9000)]
        for datagram in [real, real[:-1], real + b"\0", *flipped, *noise]:
            udp.sendto(datagram, (f"{SUBNET}.255", PEER_PORT))
        for box in others:
            box.spawn()
        check_returns(mesh)
        wait_healthy(mesh)
        wait_healthy(neighbour)
        assert len(members(neighbour.nodes[0])) == 1
        peer_port.setblocking(False)
        with pytest.raises(BlockingIOError):
            peer_port.accept()
