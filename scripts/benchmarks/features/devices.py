"""Workloads of MQTT devices."""

from collections.abc import Sequence

from harness import Node, Sedge
from mqtt_wire import PUBACK, PUBLISH, SUBACK, Wire, publish, subscribe

from .rig import Rig

RETAIN = 1
WINDOW = 100
SUBSCRIBERS = 500


def publish_all(node: Node, names: Sequence[str], flags: int = 0) -> None:
    wire = Wire(node).connected()
    for first in range(0, len(names), WINDOW):
        packets = [publish(name, b"21.5", 1, 1 + i) for i, name in enumerate(names[first : first + WINDOW])]
        wire.send(*(bytes([each[0] | flags]) + each[1:] for each in packets))
        for _ in packets:
            wire.expect(PUBACK)
    wire.close()


def subscribe_each(wires: Sequence[Wire], pattern: str) -> None:
    for number, wire in enumerate(wires):
        wire.send(subscribe(pattern.format(number), qos=1))
    for wire in wires:
        wire.expect(SUBACK)


def retained(rig: Rig, count: int) -> None:
    node = rig.start()
    with rig.timed("Publish retained messages"):
        publish_all(node, [f"site/hall{i % 7}/d{i // 20}/s{i % 20}" for i in range(count)], RETAIN)
    wires = [Wire(node).connected() for _ in range(count // 20)]
    with rig.timed("Each device subscribes to one of them with `+`"):
        subscribe_each(wires, "site/+/d{}/s0")
        for wire in wires:
            wire.expect(PUBLISH)
    with rig.timed("One client gets them all"):
        wire = Wire(node).connected()
        wire.subscribed("#")
        for _ in range(count):
            wire.expect(PUBLISH)
    for each in (wire, *wires):
        each.close()
    with rig.timed("`mqtt retained list`"):
        Sedge(node).run("mqtt", "retained", "list")
    with rig.timed("`mqtt retained clear`"):
        Sedge(node).run("mqtt", "retained", "clear", "#")


def rule_changes(rig: Rig, count: int) -> None:
    node = rig.start()
    sedge, device = Sedge(node), Wire(node).connected()
    for topic in ("a", "b"):
        sedge.run("topic", "create", topic)
    with rig.timed("`mqtt rule add`, and a publish after each"):
        for number in range(count):
            sedge.run("mqtt", "rule", "add", f"line{number % 100}/#", "ab"[number // 100 % 2])
            device.send(publish(f"line{number % 100}/state", b"on", 1)).expect(PUBACK)
    wires = [Wire(node).connected(f"d{i}", persistent=True) for i in range(SUBSCRIBERS)]
    with rig.timed(f"Then {SUBSCRIBERS} devices subscribe, and get a message each"):
        subscribe_each(wires, "+/d{}")
        publish_all(node, [f"line1/d{i}" for i in range(SUBSCRIBERS)])
        for wire in wires:
            wire.expect(PUBLISH)


def sessions(rig: Rig, count: int) -> None:
    node = rig.start()
    with rig.timed("Devices connect and subscribe"):
        wires = [Wire(node).connected(f"d{i}", persistent=True) for i in range(count)]
        subscribe_each(wires, "cmd/+/d{}")
    with rig.timed("`mqtt client list`"):
        Sedge(node).run("mqtt", "client", "list")
    for wire in wires:
        wire.close()
    publish_all(node, [f"cmd/c{i % 10}/d{i // 10}" for i in range(10 * count)])
    with rig.timed("They return, and get 10 waiting messages each"):
        wires = [Wire(node).connected(f"d{i}", persistent=True) for i in range(count)]
        for wire in wires * 10:
            wire.expect(PUBLISH)
    with rig.timed("`cluster health` beside them"):
        Sedge(node).health()
