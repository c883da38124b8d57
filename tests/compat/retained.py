"""What format 4 stores for MQTT: the layout, the places of retained copies, checkpoints, and cursors with epochs."""

import json

from gateways import FOR_EVER_S
from harness import Node, Sedge, wait_until
from mqtt_support import Device

SAMPLE_NAME = "node-with-retained.tar.xz"
RETAINED = {"plant/device": "2", "plant/program": "3", "plant/uncopied": "6"}
BACKLOG = [b"1", b"2", b"3", b"4", b"", b"5", b"6"]


def write(node: Node) -> None:
    """Ends the node."""
    sedge = Sedge(node)
    Device("absent", expiry_s=FOR_EVER_S).connect(node).subscribe("plant/#").disconnect()
    sensor = Device().connect(node)
    sensor.publish("plant/device", "1", retain=True)
    sedge.run("mqtt", "rule", "add", "plant/#", "plant")
    sensor.publish("plant/device", "2", retain=True, MessageExpiryInterval=FOR_EVER_S)
    for name, value in (("program", "3"), ("cleared", "4"), ("cleared", ""), ("uncopied", "5")):
        sedge.run("mqtt", "publish", f"plant/{name}", value, "--retain")
    wait_until(lambda: "#read/mqtt" in sedge.lines("consume", "__mqtt_retained", "-e", "-f", "%k\\n"), "a checkpoint")
    sensor.disconnect()
    at = node.options.index("--mqtt-listen")
    del node.options[at : at + 4]
    record = {"key": "plant/uncopied", "value": "6", "headers": {"mqtt.retain": "1"}}
    Sedge(node.restart()).run("produce", "plant", "--input", "json", stdin=json.dumps(record).encode())
    node.kill()
