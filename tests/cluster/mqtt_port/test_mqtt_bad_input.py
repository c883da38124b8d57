"""Bad packets, bad clients and bad settings at the MQTT ports: each gets its reason, and other clients go on."""

import resource
import socket
import ssl
import struct

import pytest

import mqtt_wire as wire
from harness import Nodes, wait_until
from mqtt_support import Device, wait_for_problem, with_mqtt
from mqtt_wire import Wire, frame, upgrade


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    nodes = Nodes(tmp_path_factory.mktemp("mqtt"))
    yield with_mqtt(nodes.make(), "--mqtt-ws-origin", "HTTPS://panel.example.com:443/").start()
    nodes.clean_up()


@pytest.mark.parametrize(
    ("sent", "reason"),
    [
        (b"\x00\x00", 0x81),
        (b"\x30\xff\xff\xff\xff\x01", 0x81),
        (wire.publish(b"\xff", b"x"), 0x81),
        (wire.connect(), 0x82),
        (wire.publish("t", b"x", qos=1, number=0), 0x82),
        (wire.publish("a/#", b"x"), 0x90),
        (wire.publish("t", b"x", properties=b"\x23\xff\xff"), 0x94),
        (b"\x30" + wire.varint(200 << 20) + bytes(100_000), 0x95),
    ],
    ids=["type", "length", "utf8", "second_connect", "packet_id", "wildcard", "alias", "oversized"],
)
def test_a_bad_packet_ends_its_connection_with_the_reason(site, sent, reason):
    other = Wire(site).connected()
    assert Wire(site).connected().send(sent).disconnected() == reason
    assert other.send(wire.publish("t", b"x", qos=1)).outcome(wire.PUBACK) == 0


def test_other_protocols_are_turned_away_and_counted(site):
    for _ in range(20):
        assert Wire(site).send(b"POST / HTTP/1.1\r\n\r\n" + wire.connect()).receive() is None
    with pytest.raises(OSError):
        Wire(site, ssl.create_default_context())
    unacceptable_version = 1
    assert Wire(site).send(wire.connect().replace(b"MQTT\x05", b"MQTT\x02")).connack() == unacceptable_version
    wait_for_problem(site, "tls_at_plain_port")
    wait_for_problem(site, "malformed")
    assert 1 <= site.log().count("reason=malformed") < 20


def test_a_packet_may_arrive_byte_by_byte(site):
    client = Wire(site)
    client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for byte in wire.connect() + wire.publish("t", b"x" * 200, qos=1):
        client.send(bytes([byte]))
    assert client.connack() == 0 and client.outcome(wire.PUBACK) == 0


def test_an_invalid_filter_fails_alone(site):
    client = Wire(site).connected()
    assert client.subscribed("a/#/b", "good/+", "a+", "", "$share/group", qos=1) == [0x8F, 1, 0x8F, 0x8F, 0x8F]
    client.send(wire.publish("good/1", b"x")).expect(wire.PUBLISH)


def test_a_second_connection_with_the_same_client_id_takes_over(site):
    first = Wire(site).connected("twin", persistent=True)
    assert first.subscribed("twins") == [0]
    second = Wire(site).connected("twin", persistent=True)
    assert first.disconnected() == 0x8E and second.has_session
    assert second.send(wire.publish("twins", b"x")).expect(wire.PUBLISH).endswith(b"x")


def test_a_silent_client_is_disconnected_and_its_will_published(site):
    reader = Device().connect(site).subscribe("silent")
    assert Wire(site).connected(keep_alive_s=1, will="silent").disconnected() == 0x8D
    assert reader.payloads(1) == [b"gone"]


def test_a_subscriber_that_never_reads_costs_no_memory_and_loses_nothing(site):
    stalled, writer, payload = Wire(site).connected(), Wire(site).connected(), bytes(500_000)
    assert stalled.subscribed("flood") == [0]

    def flood(count):
        for _ in range(count):
            assert writer.send(wire.publish("flood", payload, qos=1)).outcome(wire.PUBACK) == 0

    flood(100)
    writer.send(wire.PINGREQ).expect(wire.PINGRESP)
    wait_until(lambda: site.metric("sedge_mqtt_received_messages_total") >= 100, "new metrics")
    assert site.metric("sedge_mqtt_buffered_bytes") < 4 << 20
    before_kb = site.memory_kb()
    flood(100)
    wait_until(lambda: site.memory_kb() < before_kb + 16_000, "the second 50 MB take no memory")
    assert all(stalled.expect(wire.PUBLISH).endswith(payload) for _ in range(200))


def test_ten_thousand_devices_reconnect_at_once(new_node):
    count, most_files = 10_000, resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if most_files < 20_000:
        pytest.skip("needs a limit of 20,000 open files")
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    node = with_mqtt(new_node()).start()
    Wire(node).connected().close()
    before_kb = node.memory_kb()

    def storm():
        devices = [Wire(node).send(wire.connect(f"device-{number}", persistent=True)) for number in range(count)]
        assert all(device.connack() == 0 for device in devices)
        return devices

    devices = storm()
    wait_until(lambda: node.memory_kb() < before_kb + 3 * count, "at most 3 KB for each device")
    node.kill()
    for device in devices:
        device.close()
    node.start()
    devices = storm()
    assert all(device.has_session for device in devices)
    assert devices[-1].send(wire.publish("t", b"x", qos=1)).outcome(wire.PUBACK) == 0
    for device in devices:
        device.close()


def test_the_connection_limit_refuses_clients_but_silent_sockets_keep_nobody_out(new_node):
    node = with_mqtt(new_node(), "--mqtt-max-connections", "2").start()
    silent = [Wire(node) for _ in range(300)]
    first, second = Wire(node).connected(), Wire(node).connected()
    assert silent[0].receive() is None
    assert Wire(node).send(wire.connect()).connack() == 0x97
    second.close()
    wait_until(lambda: Wire(node).send(wire.connect()).connack() == 0, "a free place")
    first.send(wire.PINGREQ).expect(wire.PINGRESP)


@pytest.mark.parametrize(
    ("fields", "status"),
    [
        ({}, 101),
        ({"Origin": "http://127.0.0.1:8083"}, 101),
        ({"Origin": "https://panel.example.com"}, 101),
        ({"Origin": "https://other.example.com"}, 403),
        ({"Origin": "http://127.0.0.1:3000"}, 403),
        ({"Origin": "null"}, 403),
        ({"Origin": "http://rebound.example.com:8083", "Host": "rebound.example.com:8083"}, 403),
        ({"Sec_WebSocket_Protocol": "chat"}, 400),
        ({"Sec_WebSocket_Version": "8"}, 400),
        ({"Cookie": "x" * 20_000}, 431),
    ],
)
def test_only_mqtt_clients_and_allowed_pages_get_a_websocket(site, fields, status):
    _, head = upgrade(site, **fields)
    assert head.startswith(f"HTTP/1.1 {status} ")
    assert ("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" in head) == (status == 101)


def test_websocket_frames_may_split_packets_but_must_be_binary(site):
    client, _ = upgrade(site)
    sent = wire.connect()
    client.send(frame(0x02, sent[:5]), frame(0x89, b"hi"), frame(0x80, sent[5:]))
    assert client.read(4) == b"\x8a\x02hi"
    kind, size = client.read(2)
    assert kind == 0x82 and client.read(size)[0] >> 4 == wire.CONNACK
    assert client.send(frame(0x81, b"text")).read(5) == b"\x88\x02" + struct.pack(">H", 1003)


def test_a_websocket_client_may_say_everything_at_once(site):
    reader = Device().connect(site).subscribe("hasty")
    client, _ = upgrade(site)
    packets = wire.connect(will="hasty") + wire.publish("hasty", b"x") + b"\xe0\x00"
    client.send(frame(0x82, packets), frame(0x88, b""))
    assert reader.payloads(1) == [b"x"]
    reader.publish("hasty", "end")
    assert not list(reader.until())


@pytest.mark.parametrize(
    ("text", "complaint"),
    [
        ("[mqtt_rule]", ":1: begin each rule with the line [[mqtt_rule]]"),
        ('[[mqtt_rule]]\nfilter = "a"', ":1: [[mqtt_rule]] 1: needs the Sedge topic"),
        ('[[mqtt_rule]]\nfilter = "a/#/b"\ntopic = "t"', ":2: [[mqtt_rule]] 1: filter \"a/#/b\": '#' must be the last"),
        ('[[mqtt_rule]]\nfilter = "a"\ntopic = "a/b"', ":3: [[mqtt_rule]] 1: topic: "),
        ('[[mqtt_rule]]\nfilter = "a"\ntopic = "__groups"', "internal topics"),
        ('[[mqtt_rule]]\nfilters = ["a"]', 'there is no key "filters"'),
        ('[[mqtt_rule]]\nmqtt_listen = ""', "move it above the first table"),
        (
            'mqtt_rule = [{filter = "a/#", topic = "t"}, {filter = "a/+", topic = "u"}]',
            "rule 1 matches all its messages",
        ),
        ('mqtt_listen = "mqtt://127.0.0.1:1883"', "without a protocol"),
        ('mqtt_listen = "127.0.0.1:1883"\nmqtt_ws_listen = "127.0.0.1:1883"', "a port of their own"),
        ('mqtt_listen = "127.0.0.1:1883"\nmqtt_anonymous_user = "guest"', "needs --mesh-secret"),
        ('mqtt_anonymous_user = "admin"', "must not be the admin"),
        ('mqtt_ws_origins = ["panel.example.com"]', "is not the origin of a web page"),
        ('mqtt_max_packet = "1GB"', "from 1KB to 4MB"),
    ],
)
def test_a_bad_setting_is_named(new_node, tmp_path, text, complaint):
    (tmp_path / "sedge.toml").write_text(text)
    refused = new_node().run_to_end("--check", "--config", str(tmp_path / "sedge.toml"))
    assert refused.returncode == 2 and complaint in refused.stderr
