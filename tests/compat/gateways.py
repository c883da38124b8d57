"""What format 2 stores for other protocols and other meshes: Kafka's records, MQTT's state, links and their cursors.

The sample writer calls write() before and after a restart, so that a sample has all of it both behind a checkpoint and
in the journal's tail. Only the absent MQTT sessions expire: after ten years, the most that a node allows.
"""

import json
from pathlib import Path
from typing import Any

import zmq
from zmq.utils import z85

import mqtt_wire
from harness import Keys, Node, Sedge
from kafka_support import Kafka, with_kafka
from link_support import create_link, remote_options, wait_stored
from link_support import write as write_lines
from mqtt_support import Device, with_mqtt
from streams import TIMESTAMP_MS
from test_copied_batches import copy, cursors

SAMPLE_NAME = "node-with-gateways.tar.xz"
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
FOR_EVER_S = 0xFFFF_FFFF
PACKET_ID = 7
LINK_FIELDS = ("link", "remotes", "push", "pull", "as", "rate_limit", "priority", "keep_until_sent", "compression")
LINK_FIELDS += ("paused", "remote_mesh_key", "public_key", "created_ms")


def with_gateways(node: Node) -> Node:
    return with_kafka(with_mqtt(node, "--mqtt-max-session-expiry", "3650d"))


def fixed_keys(folder: Path, first_byte: int) -> Keys:
    """The same keys for the writer and the test. Each secret is one repeated byte."""
    folder.mkdir()
    for byte, name in enumerate(("mesh", "admin"), start=first_byte):
        secret = z85.encode(bytes([byte] * 32))
        public = f'curve\n    public-key = "{zmq.curve_public(secret).decode()}"\n'
        (folder / f"{name}.key").write_text(public)
        (folder / f"{name}.key_secret").touch(0o600)
        (folder / f"{name}.key_secret").write_text(f'{public}    secret-key = "{secret.decode()}"\n')
    return Keys(folder)


def own_keys(folder: Path) -> Keys:
    return fixed_keys(folder / "own-keys", 1)


def create_link_with_key(node: Node, name: str, far: Node, folder: Path) -> None:
    """A node with keys stores the link's key sealed, and one without stores it as it is."""
    options = ["--push", "kafka", "--as", f"{name}.{{topic}}", "--keep-until-sent", "--rate", "50KB", "--priority", "5"]
    keys = remote_options(fixed_keys(folder / f"{name}-keys", 3))
    create_link(node, name, far, *options, *keys, "--paused")


def kafka_records(label: str, codec: str) -> list[dict[str, Any]]:
    """The values repeat themselves, because librdkafka compresses only what shrinks."""
    record = {"key": f"{label} {codec}".encode(), "headers": [("unit", b"kelvin")]}
    values = [codec.encode() * 100, b"", None]
    return [{**record, "value": value, "timestamp": TIMESTAMP_MS + number} for number, value in enumerate(values)]


def write_kafka(node: Node, label: str) -> None:
    kafka = Kafka(node)
    Sedge(node).run("topic", "create", "kafka", "--if-not-exists")
    for codec in CODECS:
        settings = {"compression.type": codec, "enable.idempotence": True, "linger.ms": 1000}
        offsets = kafka.produce("kafka", kafka_records(label, codec), settings)
        assert all(isinstance(each, int) for each in offsets), offsets


def write_mqtt(node: Node, label: str) -> mqtt_wire.Wire:
    """Returns a connection with a will and an unreleased QoS 2 publish, which must be open when the node is killed."""
    for name, topic_filter in (("reader", f"{label}/queue/+"), ("worker", f"$share/workers/{label}/jobs")):
        device = Device(f"{label}-{name}", expiry_s=FOR_EVER_S).connect(node)
        device.subscribe(topic_filter, 2 if name == "reader" else 1, identifier=9).disconnect()
    writer = Device().connect(node)
    for qos in (1, 2):
        writer.publish(f"{label}/queue/a", f"queued with QoS {qos}", qos)
    writer.publish(f"{label}/jobs", "job")
    writer.publish(f"state/{label}", label, retain=True, ContentType="text/plain", UserProperty=("unit", "kelvin"))
    for payload in ("removed", ""):
        writer.publish(f"state/{label}-removed", payload, retain=True)
    writer.disconnect()

    meter = connect_meter(node, label, will=f"wills/{label}")
    assert meter.send(mqtt_wire.publish(f"meter/{label}", b"once", 2, PACKET_ID)).outcome(mqtt_wire.PUBREC) == 0
    return meter


def connect_meter(node: Node, label: str, will: str = "") -> mqtt_wire.Wire:
    # connect() would ask for a session of one hour.
    packet = mqtt_wire.connect(f"{label}-meter", persistent=True, will=will)
    meter = mqtt_wire.Wire(node).send(packet.replace(mqtt_wire.KEEP_SESSION, b"\x11" + FOR_EVER_S.to_bytes(4, "big")))
    assert meter.connack() == 0
    return meter


def write_copies(node: Node, far: Node, label: str) -> None:
    """The topic "hub" gets records through a real link, and a batch of the mesh `label` that a test can repeat."""
    Sedge(node).run("topic", "create", "hub", "--if-not-exists")
    write_lines(far, "readings", [label.encode()])
    create_link(node, "pull", far, "--pull", "readings", "--as", "hub", "--replace")
    wait_stored(node, "hub", 1 if label == "early" else 4)
    Sedge(node).run("link", "pause", "pull")
    assert copy(node, label, 0, 2) == "ok"


def write(node: Node, far: Node, label: str) -> mqtt_wire.Wire:
    write_kafka(node, label)
    write_copies(node, far, label)
    return write_mqtt(node, label)


def read(node: Node) -> dict[str, Any]:
    """What the command shows of the links and the copied records, and the cursors."""
    sedge = Sedge(node)
    return {
        "links": [{field: each[field] for field in LINK_FIELDS} for each in sedge.json("link", "list")["links"]],
        "hub": [json.loads(line) for line in sedge.lines("--json", "consume", "hub", "-e")],
        "cursors": cursors(node),
    }
