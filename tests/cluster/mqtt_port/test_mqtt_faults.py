"""What an MQTT acknowledgement promises, through kill -9, a power cut, a clean stop and a failover."""

import struct

import pytest

import mqtt_wire as wire
from harness import Mesh, Sedge, wait_until
from harness.node import PATIENCE_S
from mqtt_support import V311, Device, mosquitto, stored, with_mqtt
from mqtt_wire import Wire


class Traffic:
    """For QoS 1 and 2, a publisher and a subscriber with persistent sessions."""

    def __init__(self, node):
        self.writers = {qos: Device(f"writer-{qos}", V311, expiry_s=3_600).connect(node) for qos in (1, 2)}
        self.readers = {
            qos: Device(f"reader-{qos}", expiry_s=3_600).connect(node).subscribe(f"qos/{qos}", qos) for qos in (1, 2)
        }
        self.sent = []

    def send_through(self, fault):
        """`fault` strikes while messages are in flight. It returns the node to go on with, if theirs has died."""
        payloads = [str(number) for number in range(len(self.sent), len(self.sent) + 150)]
        flight = [each.paho.publish(f"qos/{qos}", text, qos) for text in payloads for qos, each in self.writers.items()]
        flight[60].wait_for_publish(PATIENCE_S)
        if node := fault():
            for device in (*self.writers.values(), *self.readers.values()):
                assert device.connect(node).has_session
        wait_until(lambda: all(each.is_published() for each in flight), "all acknowledgements")
        self.sent += payloads

    def check(self, node):
        records = stored(node)
        for qos, reader in self.readers.items():
            self.writers[qos].publish(f"qos/{qos}", "end", qos)
            in_log = [value for key, value in records if key == f"qos/{qos}"]
            for texts in (in_log, [message.payload.decode() for message in reader.until()]):
                assert (texts if qos == 2 else list(dict.fromkeys(texts))) == self.sent


def test_qos_1_and_2_lose_nothing_through_kill_9_and_qos_2_doubles_nothing(new_node):
    node = with_mqtt(new_node()).start()
    traffic = Traffic(node)
    mosquitto("pub", node, "-q", "1", "-r", "-t", "state", "-m", "retained")
    for _ in range(2):
        traffic.send_through(node.restart)
    traffic.check(node)
    assert mosquitto("sub", node, "-t", "state", "-C", "1") == "retained\n"


def test_a_repeated_qos_2_message_is_stored_once_after_a_crash(new_node):
    node = with_mqtt(new_node()).start()
    for payload, duplicate in ((b"once", False), (b"once", True)):
        client = Wire(node).connected("meter", persistent=True)
        assert client.send(wire.publish("t", payload, 2, 7, duplicate)).outcome(wire.PUBREC) == 0
        node.restart()
    client = Wire(node).connected("meter", persistent=True)
    assert client.send(wire.acknowledge(wire.PUBREL, 7)).outcome(wire.PUBCOMP) == 0
    client = Wire(node.restart()).connected("meter", persistent=True)
    assert client.send(wire.publish("t", b"the id is free", 2, 7)).outcome(wire.PUBREC) == 0
    assert stored(node) == [("t", "once"), ("t", "the id is free")]


@pytest.mark.parametrize(("qos", "kind"), [(1, wire.PUBACK), (2, wire.PUBREC)])
def test_an_acknowledged_message_survives_a_power_cut(new_node, powerfs, qos, kind):
    node = with_mqtt(new_node(data=powerfs.mountpoint / "data")).start()
    client = Wire(node).connected("meter", persistent=True)
    for number in range(1, 11):
        assert client.send(wire.publish("t", str(number).encode(), qos, number)).outcome(kind) == 0
    node.kill()
    powerfs.cut("drop", 0)
    assert stored(node.start()) == [("t", str(number)) for number in range(1, 11)]


def test_a_node_that_stops_acknowledges_all_that_it_stores(new_node):
    node = with_mqtt(new_node()).start()
    client = Wire(node).connected()
    client.send(*(wire.publish("t", str(number).encode(), 1, number) for number in range(1, 21)))
    packets = [client.receive()]
    node.process.terminate()
    while packet := client.receive():
        packets.append(packet)
    client.close()
    assert node.wait_end() == 0
    assert (packets[-1].kind, packets.pop().body[0]) == (wire.DISCONNECT, 0x8B)
    assert stored(node.start()) == [("t", str(struct.unpack(">H", each.body)[0])) for each in packets]


@pytest.fixture
def mesh(new_node):
    three = Mesh(new_node, 3)
    for node in three.nodes:
        with_mqtt(node)
    return three.start()


def test_devices_go_on_at_another_node_when_theirs_or_the_leader_dies(mesh):
    Device().connect(mesh.nodes[0]).publish("state", "retained", retain=True)
    mesh.wait_in_sync("mqtt", 3)
    first = mesh.leader("mqtt")
    twin = Wire(first).connected("twin")
    second = next(node for node in mesh.nodes if node is not first)
    assert Wire(second).connected("twin") and twin.disconnected() == 0x8E
    traffic, orphan = Traffic(first), Wire(first).connected("orphan", will="orphans")
    mourner = Device().connect(second).subscribe("orphans")

    def kill_their_node():
        first.kill()
        return second

    traffic.send_through(kill_their_node)
    assert mourner.payloads(1) == [b"gone"] and orphan.receive() is None
    first.start()
    mesh.wait_together()
    mesh.wait_in_sync("mqtt", 3)
    leader = mesh.leader("mqtt")
    survivor = next(node for node in mesh.nodes if node is not leader)

    def kill_the_leader():
        leader.kill()
        return survivor if leader is second else None

    traffic.send_through(kill_the_leader)
    traffic.check(survivor)
    assert mosquitto("sub", survivor, "-t", "state", "-C", "1") == "retained\n"


def test_the_wills_of_a_killed_node_go_out_when_it_comes_back_without_its_mqtt_port(new_node):
    mesh = Mesh(new_node, 3)
    other, _, killed = mesh.nodes
    without_mqtt = list(killed.options)
    with_mqtt(other), with_mqtt(killed)
    mesh.start()
    panel, device = Device().connect(other).subscribe("status"), Device("device")
    device.paho.will_set("status", "offline", qos=1)
    device.connect(killed)
    killed.kill()
    killed.options = without_mqtt
    killed.start()
    assert panel.payloads(1) == [b"offline"]


def test_the_wills_of_a_removed_node_wait_for_no_keep_alive(new_node):
    mesh = Mesh(new_node, 4)
    other, removed = with_mqtt(mesh.nodes[0]), with_mqtt(mesh.nodes[3])
    mesh.start()
    panel, device = Device().connect(other).subscribe("status"), Device("device")
    device.paho.will_set("status", "offline", qos=1)
    device.connect(removed)
    Sedge(other).run("node", "remove", "n4")
    assert panel.messages.get(timeout=40).payload == b"offline"  # those of a silent node take a minute
