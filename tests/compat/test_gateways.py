"""Kafka's records, MQTT's sessions and retained messages, links and cursors of earlier releases are still there."""

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

import gateways
import mqtt_wire
from harness import Node, Nodes, Sedge, wait_until
from kafka_support import Kafka
from link_support import wait_for_link
from mqtt_support import Device, stored
from samples import VERSIONS, machine_text_in, missing_from, unpack
from streams import LABELS
from test_copied_batches import copy

OPTIONS = ["--name", "n1", "--segment-bytes", "8MB", "--trust-clock", "--default-retention", "36500d"]


@pytest.fixture(scope="module", params=VERSIONS[1:], ids=lambda version: version.name)
def sample(request: pytest.FixtureRequest) -> Path:
    return request.param / gateways.SAMPLE_NAME


@pytest.fixture(scope="module")
def opened(sample: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Node, dict[str, Any]]]:
    """A node on the sample, and what the writing release read from it."""
    nodes = Nodes(tmp_path_factory.mktemp("gateways"))
    expected = unpack(sample, nodes.folder)
    try:
        yield gateways.with_gateways(nodes.make("n1", options=OPTIONS)).start(), expected
    finally:
        nodes.clean_up()


@pytest.fixture
def node(opened: tuple[Node, dict[str, Any]]) -> Node:
    return opened[0]


def test_kafka_and_native_readers_get_the_records_of_every_codec(node: Node) -> None:
    written = [each for label in LABELS for codec in gateways.CODECS for each in gateways.kafka_records(label, codec)]
    assert written == [
        {"key": each.key(), "headers": each.headers(), "value": each.value(), "timestamp": each.timestamp()[1]}
        for each in Kafka(node).read("kafka")
    ]
    texts = [(each["key"].decode(), None if each["value"] is None else each["value"].decode()) for each in written]
    assert stored(node, "kafka") == texts


def test_links_origins_and_cursors_are_as_they_were(opened: tuple[Node, dict[str, Any]]) -> None:
    node, expected = opened
    found = gateways.read(node)
    assert missing_from(found, expected) == []
    assert [each["link"] for each in found["links"]] == ["pull", "sealed", "unsealed"]
    assert [each["origin"]["offset"] for each in found["hub"]] == [0, 0, 1, 1, 0, 1]
    for mesh in LABELS:
        outcomes = [copy(node, mesh, *offsets) for offsets in ((0, 2), (3, 4), (2, 3))]
        assert outcomes == ["duplicate", "out_of_order_sequence", "ok"]


def test_the_keys_of_links_are_readable(
    sample: Path, tmp_path: Path, new_node: Callable[..., Node], former_addresses: None
) -> None:
    unpack(sample, tmp_path)
    node = new_node("n1", options=OPTIONS, keys=gateways.own_keys(tmp_path)).start()
    for name in ("sealed", "unsealed"):
        Sedge(node).run("link", "resume", name)
        # A link that cannot read its key does not dial, and stalls with secret_unreadable.
        assert wait_for_link(node, name, lambda link: link["stall"], "it stalls")["stall"]["reason"] == "unreachable"


@pytest.mark.parametrize("label", LABELS)
def test_persistent_mqtt_sessions_get_their_queued_messages(node: Node, label: str) -> None:
    reader, worker = (
        Device(f"{label}-{name}", expiry_s=gateways.FOR_EVER_S).connect(node) for name in ("reader", "worker")
    )
    assert reader.has_session and worker.has_session
    for qos in (1, 2):
        message = reader.next()
        assert (message.payload, message.qos) == (b"queued with QoS %d" % qos, qos)
        assert message.properties.SubscriptionIdentifier == [9]
    assert worker.payloads(1) == [b"job"]
    reader.disconnect()
    worker.disconnect()


def test_retained_mqtt_messages_arrive_and_removed_ones_do_not(node: Node) -> None:
    device = Device().connect(node).subscribe("state/#")
    for message, label in zip(sorted((device.next() for _ in LABELS), key=lambda m: m.topic), LABELS, strict=True):
        assert (message.topic, message.payload, message.retain) == (f"state/{label}", label.encode(), True)
        assert (message.properties.ContentType, message.properties.UserProperty) == ("text/plain", [("unit", "kelvin")])
    device.publish("state/end", "end")
    assert list(device.until()) == []
    device.disconnect()


@pytest.mark.parametrize("label", LABELS)
def test_a_will_is_published_and_a_repeated_qos_2_message_is_not(node: Node, label: str) -> None:
    will, reading = (f"wills/{label}", "gone"), (f"meter/{label}", "once")
    wait_until(lambda: will in stored(node), "the will is published")
    meter = gateways.connect_meter(node, label)
    repeat = mqtt_wire.publish(reading[0], b"once", 2, gateways.PACKET_ID, duplicate=True)
    assert meter.has_session
    assert meter.send(repeat).outcome(mqtt_wire.PUBREC) == 0
    meter.close()
    assert sorted(each for each in stored(node) if each in (will, reading)) == [reading, will]


def test_sample_names_no_machine(sample: Path) -> None:
    assert machine_text_in(sample) == []
