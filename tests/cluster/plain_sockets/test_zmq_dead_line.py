"""A worker whose line drops all packets loses its job long before TCP gives up."""

import pytest
import zmq

from harness import Sedge
from harness.net import SUBNET, Net, ip, network_missing
from harness.plain import add_entry


@pytest.fixture
def net():
    if reason := network_missing():
        pytest.skip(reason)
    net = Net(1)
    yield net
    net.clean_up()


def test_the_job_of_a_silent_worker_goes_to_another(net, new_node, sockets):
    node = net.place(new_node(), 1).start()
    Sedge(node).run("topic", "create", "t")
    Sedge(node).run("produce", "t", stdin=b"job\n")
    address = add_entry(node, "workers", "req", bind=f"tcp://{SUBNET}.2:5555")
    own = f"{SUBNET}.100"
    ip("-n", net.space(0), "addr", "add", f"{own}/32", "dev", "eth0")
    assert sockets.open(zmq.REP, address.replace("//", f"//{own}:0;")).recv() == b"job"
    ip("-n", net.space(0), "addr", "del", f"{own}/32", "dev", "eth0")
    assert sockets.open(zmq.REP, address).recv() == b"job"
