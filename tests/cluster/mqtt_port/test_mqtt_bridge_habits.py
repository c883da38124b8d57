"""What a bridge of Mosquitto does and needs beyond the specification."""

import mqtt_wire as wire
from harness import Sedge
from mqtt_support import with_mqtt
from mqtt_wire import Wire


def test_a_client_of_version_3_gets_20_messages_of_qos_2_at_a_time(new_node):
    node = with_mqtt(new_node()).start()
    bridge = Wire(node).send(wire.packet(0x10, wire.string("MQTT") + b"\4\2\0\0" + wire.string("bridge")))
    assert bridge.connack() == 0
    bridge.send(wire.packet(0x82, b"\0\1" + wire.string("a") + b"\2")).expect(wire.SUBACK)
    Sedge(node).run("produce", "mqtt", "-K", "=", stdin=b"a=1\n" * 30)
    for _ in range(20):
        bridge.expect(wire.PUBLISH)
    bridge.send(wire.acknowledge(wire.PUBREC, 1)).expect(wire.PUBREL)
    bridge.send(wire.acknowledge(wire.PUBCOMP, 1)).expect(wire.PUBLISH)


def test_a_client_may_refuse_a_message_as_too_large(new_node):
    node = with_mqtt(new_node()).start()
    bridge = Wire(node).connected("bridge")
    assert bridge.subscribed("a", qos=1) == [1]
    Sedge(node).run("mqtt", "publish", "a", "large")
    bridge.expect(wire.PUBLISH)
    bridge.send(wire.packet(wire.PUBACK << 4, b"\0\1\x95"), wire.PINGREQ).expect(wire.PINGRESP)
