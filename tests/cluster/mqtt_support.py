"""Real MQTT clients against nodes of our own: Mosquitto's commands and Paho."""

import json
import queue
import ssl
import subprocess
from collections.abc import Iterator
from typing import Any

import paho.mqtt.client as paho
import pytest
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from paho.mqtt.subscribeoptions import SubscribeOptions

from harness import Node, Sedge, wait_until
from harness.node import PATIENCE_S, free_base_port

V311, V5 = paho.MQTTv311, paho.MQTTv5
both_versions = pytest.mark.parametrize("version", [V311, V5], ids=["3.1.1", "5"])


def with_mqtt(node: Node, *options: str) -> Node:
    """Gives a node that has not started both MQTT ports."""
    port = free_base_port()
    node.options += ["--mqtt-listen", f"127.0.0.1:{port}", "--mqtt-ws-listen", f"127.0.0.1:{port + 1}", *options]
    return node


def mqtt_address(node: Node, option: str = "--mqtt-listen") -> tuple[str, int]:
    host, port = node.options[node.options.index(option) + 1].split(":")
    return host, int(port)


def wait_for_problem(node: Node, reason: str) -> None:
    wait_until(lambda: node.metric(f'sedge_mqtt_problems_total{{reason="{reason}"}}'), f"the counter of {reason}")


def stored(node: Node, topic: str = "mqtt") -> list[tuple[str, str | None]]:
    """The keys and values of a Sedge topic, as a zmq client reads them; None for a value that is not text."""
    return [
        (each["key"], each.get("value"))
        for each in map(json.loads, Sedge(node).lines("--json", "consume", topic, "-e"))
    ]


def mosquitto(program: str, node: Node, *words: str, stdin: bytes = b"", ok: bool = True) -> str:
    """Runs mosquitto_pub or mosquitto_sub. Returns its output, or its errors if it is to fail."""
    host, port = mqtt_address(node)
    command = [f"mosquitto_{program}", "-h", host, "-p", str(port), *words]
    done = subprocess.run(command, input=stdin, capture_output=True, timeout=PATIENCE_S, check=False)
    assert (done.returncode == 0) == ok, done.stderr.decode()
    return (done.stdout if ok else done.stderr).decode()


def properties(packet_type: int = PacketTypes.PUBLISH, **values: Any) -> Properties:
    made = Properties(packet_type)
    for name, value in values.items():
        setattr(made, name, value)
    return made


class Device:
    """A Paho client whose calls wait for the node's response."""

    def __init__(
        self,
        client_id: str = "",
        version: int = V5,
        *,
        expiry_s: int = 0,
        websocket: bool = False,
        tls: ssl.SSLContext | None = None,
    ) -> None:
        """The session is persistent if it has an expiry, of which MQTT 3.1.1 sends nothing."""
        clean = {"clean_session": not expiry_s} if version == V311 else {}
        transport = "websockets" if websocket else "tcp"
        self.paho = paho.Client(
            client_id=client_id, protocol=version, transport=transport, reconnect_on_failure=False, **clean
        )
        if tls:
            self.paho.tls_set_context(tls)
        self.version, self.expiry_s = version, expiry_s
        self.option = "--mqtt-ws-listen" if websocket else "--mqtt-listen"
        self.has_session = False
        self.messages, self.responses = queue.Queue(), queue.Queue()
        self.paho.on_message = lambda _client, _data, message: self.messages.put(message)
        self.paho.on_connect = self.paho.on_subscribe = lambda _client, _data, *more: self.responses.put(more)
        self.paho.on_unsubscribe = self.paho.on_connect

    def connect(self, node: Node) -> Device:
        self.paho.loop_stop()
        session = properties(PacketTypes.CONNECT, SessionExpiryInterval=self.expiry_s)
        more = {"clean_start": not self.expiry_s, "properties": session} if self.version == V5 else {}
        self.paho.connect(*mqtt_address(node, self.option), keepalive=600, **more)
        self.paho.loop_start()
        flags, reason = self.responses.get(timeout=PATIENCE_S)[:2]
        assert reason == 0, str(reason)
        self.has_session = bool(flags["session present"])
        return self

    def subscribe(self, topic_filter: str, qos: int = 1, identifier: int = 0, **options: Any) -> Device:
        if self.version == V5:
            extra = properties(PacketTypes.SUBSCRIBE, SubscriptionIdentifier=identifier) if identifier else None
            self.paho.subscribe(topic_filter, options=SubscribeOptions(qos, **options), properties=extra)
        else:
            self.paho.subscribe(topic_filter, qos)
        assert self.responses.get(timeout=PATIENCE_S)[1][0] == qos
        return self

    def unsubscribe(self, topic_filter: str) -> None:
        self.paho.unsubscribe(topic_filter)
        self.responses.get(timeout=PATIENCE_S)

    def publish(
        self, topic: str, payload: str | bytes = b"", qos: int = 1, retain: bool = False, **values: Any
    ) -> None:
        sent = self.paho.publish(topic, payload, qos, retain, properties(**values) if values else None)
        sent.wait_for_publish(PATIENCE_S)
        assert sent.is_published()

    def next(self) -> paho.MQTTMessage:
        return self.messages.get(timeout=PATIENCE_S)

    def until(self, last: bytes = b"end") -> Iterator[paho.MQTTMessage]:
        """The messages before the one with that payload."""
        while (message := self.next()).payload != last:
            yield message

    def payloads(self, count: int) -> list[bytes]:
        return [self.next().payload for _ in range(count)]

    def disconnect(self) -> None:
        self.paho.disconnect()
        self.paho.loop_stop()
