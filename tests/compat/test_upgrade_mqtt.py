"""MQTT devices and retained messages while the last release is replaced."""

from harness import Mesh, Sedge, wait_until
from harness.node import BIN
from mqtt_support import Device, with_mqtt
from releases import PREVIOUS


def upgrade(node):
    assert node.stop() == 0
    node.program = BIN / "sedged"
    node.start()


def test_an_upgraded_node_leaves_the_devices_of_older_ones_connected(new_node):
    mesh = Mesh(new_node, 3)
    for node in mesh.nodes:
        with_mqtt(node).program = PREVIOUS.programs / "sedged"
    first, second, _ = mesh.start().nodes
    panel = Device("panel").connect(second).subscribe("#")
    upgrade(first)
    Device("brief", expiry_s=3).connect(first).paho.disconnect()
    wait_until(lambda: first.metric("sedge_mqtt_expired_sessions_total"), "the node has looked at all sessions")
    Device().connect(first).publish("a", "1")
    assert panel.payloads(1) == [b"1"]


def test_a_restore_brings_back_the_releases_retained_message(new_node, tmp_path):
    node = with_mqtt(new_node())
    node.program = PREVIOUS.programs / "sedged"
    Device().connect(node.start()).publish("a", "1", retain=True)
    upgrade(node)
    sedge = Sedge(node)
    wait_until(lambda: b"stored_in" in sedge.run("--json", "consume", "__mqtt_retained", "-e").stdout, "it has a topic")
    sedge.run("backup", tmp_path / "backup")
    sedge.run("topic", "delete", "mqtt")
    sedge.run("restore", tmp_path / "backup")
    assert [each["value"] for each in sedge.json("mqtt", "retained", "list")["messages"]] == ["1"]
