"""What Mosquitto's commands and Paho can do at one node, and what zmq and Kafka clients see of it."""

import pytest
from paho.mqtt.packettypes import PacketTypes

import mqtt_wire as wire
from harness import Client, Nodes, Sedge, wait_until
from kafka_support import Kafka, with_kafka
from mqtt_support import V311, Device, both_versions, mosquitto, properties, stored, wait_for_problem, with_mqtt
from mqtt_wire import Wire

RULES = """
[[mqtt_rule]]
filter = "plant/+/temperature"
topic = "temperatures"

[[mqtt_rule]]
filter = "plant/#"
topic = "plant"

[[mqtt_rule]]
filter = "kafka/#"
topic = "for-kafka"
"""


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("mqtt")
    (folder / "sedge.toml").write_text("\ufeff" + RULES, newline="\r\n")
    nodes = Nodes(folder)
    yield with_kafka(with_mqtt(nodes.make(), "--config", str(folder / "sedge.toml"))).start()
    nodes.clean_up()


@pytest.fixture
def topic(request):
    """An MQTT topic, and a client id, that no other test uses."""
    return request.node.name


@pytest.mark.parametrize("version", ["311", "5"])
@pytest.mark.parametrize("qos", ["1", "2"])
def test_mosquitto_sub_gets_what_mosquitto_pub_sent_meanwhile(site, topic, version, qos):
    common = ["-V", version, "-q", qos, "-t", topic]
    session = [*common, "-c", "-i", topic]
    mosquitto("sub", site, *session, "-E")
    mosquitto("pub", site, *common, "-m", "Grüße", "--repeat", "3")
    assert mosquitto("sub", site, *session, "-C", "3", "-F", "%t %q %p") == f"{topic} {qos} Grüße\n" * 3


def test_a_client_that_leaves_at_once_loses_no_message(site, topic):
    reader = Device().connect(site).subscribe(topic)
    mosquitto("pub", site, "-t", topic, "-m", "last words", "--will-topic", topic, "--will-payload", "gone")
    assert reader.payloads(1) == [b"last words"]
    reader.publish(topic, "end")
    assert not list(reader.until())


@both_versions
@pytest.mark.parametrize("websocket", [False, True], ids=["tcp", "websocket"])
def test_a_message_arrives_with_the_lower_of_both_qos(site, topic, version, websocket):
    readers = [Device("", version, websocket=websocket).connect(site).subscribe(topic, qos) for qos in range(3)]
    writer = Device("", version, websocket=websocket).connect(site)
    for qos, payload in enumerate([b"", b"\0\xff" * 100, bytes(range(256)) * 300]):
        writer.publish(topic, payload, qos)
        for granted, reader in enumerate(readers):
            message = reader.next()
            assert (message.topic, message.payload, message.qos) == (topic, payload, min(qos, granted))


@both_versions
def test_wildcards_match_levels_until_they_are_unsubscribed(site, topic, version):
    device = Device("", version).connect(site).subscribe(f"{topic}/+/heat").subscribe(f"{topic}/all/#")
    for name in ("a/heat", "a/b/heat", "/heat", "heat", "all", "all/x/y", "allx"):
        device.publish(f"{topic}/{name}", name)
    assert device.payloads(4) == [b"a/heat", b"/heat", b"all", b"all/x/y"]
    device.unsubscribe(f"{topic}/+/heat")
    device.publish(f"{topic}/a/heat", "unwanted")
    device.publish(f"{topic}/all", "end")
    assert not list(device.until())


@both_versions
def test_a_new_subscriber_gets_the_last_retained_message_of_each_topic(site, topic, version):
    writer = Device("", version).connect(site)
    for name, payload in [("a", "old"), ("a", "new"), ("b", "kept"), ("c", "deleted"), ("c", "")]:
        writer.publish(f"{topic}/{name}", payload, retain=True)
    reader = Device("", version).connect(site).subscribe(f"{topic}/#")
    writer.publish(f"{topic}/live", "live", retain=True)
    writer.publish(topic, "end")
    assert sorted((each.payload, each.retain) for each in reader.until()) == [(b"kept", 1), (b"live", 0), (b"new", 1)]


def test_the_subscription_options_of_version_5(site, topic):
    writer = Device().connect(site)
    writer.publish(topic, "retained", retain=True)
    options = {"noLocal": True, "retainAsPublished": True, "retainHandling": 2}
    reader = Device().connect(site).subscribe(topic, identifier=7, **options)
    reader.publish(topic, "own")
    writer.publish(topic, "other", retain=True)
    message = reader.next()
    assert (message.payload, message.retain, message.properties.SubscriptionIdentifier) == (b"other", 1, [7])


def test_properties_reach_subscribers(site, topic):
    device = Device().connect(site).subscribe(topic)
    sent = {"ContentType": "text/plain", "ResponseTopic": "reply", "CorrelationData": b"\0\xff"}
    sent |= {"PayloadFormatIndicator": 1, "UserProperty": [("b", "1"), ("a", ""), ("b", "ü")]}
    device.publish(topic, "x", MessageExpiryInterval=9_000, **sent)
    received = device.next().properties
    assert {name: getattr(received, name) for name in sent} == sent
    assert 8_000 < received.MessageExpiryInterval <= 9_000


def test_a_topic_alias_stands_for_its_topic(site, topic):
    reader, alias = Device().connect(site).subscribe(topic), b"\x23\0\1"
    writer = Wire(site).connected()
    writer.send(wire.publish(topic, b"named", properties=alias), wire.publish("", b"alias", properties=alias))
    assert reader.payloads(2) == [b"named", b"alias"]


@both_versions
def test_a_will_is_published_unless_the_client_says_goodbye(site, topic, version):
    reader = Device().connect(site).subscribe(topic)
    polite, dying = Device("", version), Device("", version)
    polite.paho.will_set(topic, "polite", 1)
    dying.paho.will_set(topic, "dying", 1, retain=True)
    polite.connect(site).disconnect()
    dying.connect(site).paho.socket().shutdown(2)
    assert reader.payloads(1) == [b"dying"]
    assert wait_until(lambda: mosquitto("sub", site, "-t", topic, "-C", "1"), "the retained will") == "dying\n"


def test_a_delayed_will_waits_for_its_client(site, topic):
    reader = Device().connect(site).subscribe(topic)
    for name, delay_s in (("patient", 3_000), ("brief", 1)):
        device = Device(topic + name, expiry_s=3_600)
        device.paho.will_set(topic, name, 1, properties=properties(PacketTypes.WILLMESSAGE, WillDelayInterval=delay_s))
        device.connect(site).paho.socket().shutdown(2)
    assert reader.payloads(1) == [b"brief"]
    assert Device(topic + "patient", expiry_s=3_600).connect(site).has_session
    reader.publish(topic, "end")
    assert not list(reader.until())


@both_versions
def test_a_persistent_session_keeps_its_messages_until_a_clean_start(site, topic, version):
    device, writer = Device(topic, version, expiry_s=3_600), Device().connect(site)
    assert not device.connect(site).has_session
    device.subscribe(topic).disconnect()
    sent = [str(number).encode() for number in range(30)]
    for payload in sent:
        writer.publish(topic, payload)
    assert device.connect(site).has_session and device.payloads(30) == sent
    device.disconnect()
    assert not Device(topic, version).connect(site).has_session
    assert not device.connect(site).has_session


def test_sessions_and_messages_expire(site, topic):
    patient = Device(topic, expiry_s=3_600).connect(site).subscribe(topic)
    patient.disconnect()
    writer = Device().connect(site)
    writer.publish(topic, "stale", MessageExpiryInterval=1)
    writer.publish(topic, "end")
    expired = site.metric("sedge_mqtt_expired_sessions_total")
    brief = Device(topic + "brief", expiry_s=2)
    brief.connect(site).subscribe(topic).disconnect()
    wait_until(lambda: site.metric("sedge_mqtt_expired_sessions_total") > expired, "the session expires")
    assert not brief.connect(site).has_session
    assert not list(patient.connect(site).until())


@both_versions
def test_a_shared_subscription_gives_each_message_to_one_member(site, topic, version):
    members = [Device("", version).connect(site).subscribe(f"$share/workers/{topic}/#") for _ in range(2)]
    other_group = Device("", version).connect(site).subscribe(f"$share/auditors/{topic}/#")
    sent = [f"{number:02}".encode() for number in range(40)]
    for payload in sent:
        other_group.publish(f"{topic}/{payload.decode()}", payload)
    assert other_group.payloads(40) == sent
    wait_until(lambda: sum(each.messages.qsize() for each in members) >= 40, "all messages")
    shares = [each.payloads(each.messages.qsize()) for each in members]
    assert all(shares) and sorted(shares[0] + shares[1]) == sent


def test_rules_choose_the_topic_that_zmq_clients_read_and_write(site):
    reader = Device("", V311).connect(site).subscribe("plant/#")
    for name in ("plant/1/temperature", "plant/1/flow", "elsewhere"):
        mosquitto("pub", site, "-q", "1", "-t", name, "-m", "71.5")
    assert stored(site, "temperatures") == [("plant/1/temperature", "71.5")]
    assert stored(site, "plant") == [("plant/1/flow", "71.5")]
    assert stored(site, "mqtt")[-1] == ("elsewhere", "71.5")
    assert reader.payloads(2) == [b"71.5"] * 2

    with Client(site) as client:
        for key in (b"plant/\xff", b"plant/#", b"plant/2/valve", b"pump"):
            client.produce("plant", b"open", key=key)
    for name in ("plant", "plant", "plant/2/valve", "plant/pump"):
        message = reader.next()
        assert (message.topic, message.payload, message.qos) == (name, b"open", 1)


def test_kafka_clients_see_user_properties_as_headers_and_back(site):
    device, kafka = Device().connect(site).subscribe("kafka/out/#", 2), Kafka(site)
    device.publish("kafka/in", "reading", 2, UserProperty=[("unit", "°C")])
    (record,) = kafka.read("for-kafka")
    assert (record.key(), record.value()) == (b"kafka/in", b"reading")
    assert ("unit", "°C".encode()) in record.headers()

    command = {"key": "kafka/out/1", "value": "stop", "headers": [("by", b"ann"), ("binary", b"\xff")]}
    kafka.produce("for-kafka", [command], {"compression.type": "gzip"})
    message = device.next()
    assert (message.topic, message.payload, message.qos) == ("kafka/out/1", b"stop", 2)
    assert message.properties.UserProperty == [("by", "ann")]


def test_a_subscription_outlasts_the_purge_deletion_and_growth_of_its_topic(new_node):
    node = with_mqtt(new_node()).start()
    device, sedge = Device("reader", expiry_s=3_600).connect(node).subscribe("#"), Sedge(node)
    device.disconnect()
    sedge.run("produce", "mqtt", "-k", "t", stdin=b"purged")
    sedge.run("topic", "purge", "mqtt")
    sedge.run("produce", "mqtt", "-k", "t", stdin=b"kept")
    assert device.connect(node).payloads(1) == [b"kept"]
    wait_for_problem(node, "skipped_records")
    sedge.run("topic", "delete", "mqtt")
    device.publish("t", "anew")
    assert device.payloads(1) == [b"anew"]
    sedge.run("topic", "alter", "mqtt", "partitions=4")
    sedge.run("produce", "mqtt", "-p", "3", "-k", "t", stdin=b"grown")
    assert device.payloads(1) == [b"grown"]


def test_early_messages_are_delivered_once_and_stored(new_node):
    node = with_mqtt(new_node(), "--mqtt-early-delivery", "true").start()
    subscriber, publisher = Device("panel").connect(node).subscribe("valve/#"), Device("sensor").connect(node)
    sent = [str(number) for number in range(20)]
    for payload in sent:
        publisher.publish("valve/1", payload, qos=0)
        assert subscriber.next().payload.decode() == payload
    publisher.publish("valve/1", "end")
    assert list(subscriber.until()) == []
    assert [value for _, value in stored(node)] == [*sent, "end"]
    wait_until(lambda: 0 < node.metric("sedge_mqtt_early_deliveries_total") < len(sent), "some, but not the first")
