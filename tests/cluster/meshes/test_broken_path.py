"""Two nodes lose each other, and both still reach the third: every node takes and delivers messages."""

import pytest

from harness import Sedge, wait_until
from harness.site_net import SiteNet, mqtt_at, wait_healthy
from mqtt_support import Device

# To TCP, packets that are lost in one direction are the same as in both. A one-way path is a firewall.
FAULTS = {
    "both_ways": lambda net, leader, other: net.losing_packets((leader, other), (other, leader)),
    "connections_to_leader": lambda net, leader, other: net.blocking_connections(other, leader),
}


@pytest.fixture
def net(tmp_path):
    made = SiteNet(3, tmp_path)
    yield made
    made.clean_up()


def check_each_hears_all(devices, phase):
    payloads = [f"{phase} {number}".encode() for number in range(len(devices))]
    for device, payload in zip(devices, payloads, strict=True):
        device.publish("plant/state", payload)
    for device in devices:
        assert device.payloads(len(payloads)) == payloads


@pytest.mark.parametrize("fault", FAULTS)
def test_every_node_takes_and_delivers(net, fault):
    mesh = net.start_mesh(3)
    devices = [Device(box.name, expiry_s=600).connect(mqtt_at(box.host)).subscribe("plant/#") for box in mesh.nodes]
    check_each_hears_all(devices, "before")
    wait_healthy(mesh)
    leader = mesh.leader("mqtt")
    other, middle = (box for box in mesh.nodes if box is not leader)
    pair = " and ".join(sorted([leader.name, other.name]))

    with FAULTS[fault](net, leader, other):
        check_each_hears_all(devices, "broken")
        wait_until(lambda: pair in (Sedge(middle).advice("path_broken") or ""), f"health names {pair}")
        wait_until(lambda: mesh.leader("mqtt", asked=middle) is middle, "the node that reaches both leads")
        wait_until(lambda: all(box.is_ready() for box in mesh.nodes), "all nodes are ready")
        for box in mesh.nodes:
            devices.append(Device(f"new-{box.name}", expiry_s=600).connect(mqtt_at(box.host)).subscribe("plant/#"))
        check_each_hears_all(devices, "moved")

    wait_healthy(mesh)
    check_each_hears_all(devices, "repaired")
    for device in devices:
        device.disconnect()
