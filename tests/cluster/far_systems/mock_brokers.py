"""Brokers that the tests cannot reach, made from their documentation. Each hangs up on a client that breaks a rule."""

import contextlib
import io
import re
import socket
import ssl
import threading
import time
from dataclasses import dataclass, field
from typing import NamedTuple

import mqtt_wire as wire
from harness.node import free_base_port
from mqtt_wire import CONNACK, DISCONNECT, PINGRESP, PUBACK, PUBLISH, SUBACK, Wire

CONNECT, SUBSCRIBE, PINGREQ = 1, 8, 12
V311, V5 = 4, 5  # in a CONNECT
KB = 1024


class BrokenRule(Exception):
    pass


def require(holds: object, rule: str) -> None:
    if not holds:
        raise BrokenRule(rule)


class Fields(io.BytesIO):
    """Reads the body of a packet."""

    def number(self, size: int) -> int:
        return int.from_bytes(self.read(size), "big")

    def text(self) -> str:
        return self.read(self.number(2)).decode()

    def properties(self, version: int) -> bytes:
        size, shift, digit = 0, 0, 128
        while version == V5 and digit >= 128:
            digit = self.number(1)
            size, shift = size | (digit & 127) << shift, shift + 7
        return self.read(size)


class Message(NamedTuple):
    topic: str
    payload: bytes
    qos: int
    properties: bytes


class Accepted(Wire):
    def __init__(self, connection: socket.socket) -> None:
        self.socket = connection


@dataclass
class Session:
    """One connection."""

    wire: Wire
    version: int = 0
    client_id: str = ""
    user: str = ""
    password: str = ""
    began: float = field(default_factory=time.monotonic)
    publishes: int = 0
    published_bytes: int = 0
    filters: list[str] = field(default_factory=list)
    acknowledged: list[int] = field(default_factory=list)

    @property
    def no_properties(self) -> bytes:
        return b"\0" if self.version == V5 else b""

    def deliver(self, topic: str, payload: bytes, number: int = 1) -> None:
        head = wire.string(topic) + number.to_bytes(2, "big") + self.no_properties
        self.wire.send(wire.packet(PUBLISH << 4 | 2, head + payload))


class MockBroker:
    """Runs within a `with` block. It keeps what it is sent, and why it has hung up. Its CONNACK announces no limit."""

    versions: tuple[int, ...] = (V311, V5)
    version_refusal = wire.packet(CONNACK << 4, b"\0\1")  # 3.1.1's "unacceptable protocol version"

    def __init__(self, tls: ssl.SSLContext | None = None, port: int = 0) -> None:
        self.port = port or free_base_port()
        self.url = f"mqtts://localhost:{self.port}" if tls else f"mqtt://127.0.0.1:{self.port}"
        self.offered_versions: list[int] = []
        self.sessions: list[Session] = []  # that it has accepted
        self.messages: list[Message] = []
        self.broken_rules: list[str] = []
        self._tls = tls
        self._sockets = [socket.create_server(("127.0.0.1", self.port))]

    def __enter__(self) -> MockBroker:
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        for each in self._sockets:
            hang_up(each)
        self._sockets[0].close()

    def check_connect(self, session: Session) -> None:
        """Raises BrokenRule, like the next two."""

    def check_publish(self, session: Session, message: Message) -> None:
        pass

    def check_subscribe(self, session: Session, filters: list[str]) -> None:
        pass

    def _accept(self) -> None:
        with contextlib.suppress(OSError):  # closed
            while True:
                threading.Thread(target=self._serve, args=(self._sockets[0].accept()[0],), daemon=True).start()

    def _serve(self, connection: socket.socket) -> None:
        try:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self._tls:
                connection = self._tls.wrap_socket(connection, server_side=True)
            self._sockets.append(connection)
            session = Session(Accepted(connection))
            while (packet := session.wire.receive()) and self._handle(session, packet):
                pass
        except BrokenRule as rule:
            self.broken_rules.append(str(rule))
        except OSError, IndexError:
            pass  # the client has gone, perhaps within a packet
        finally:
            connection.close()

    def _handle(self, session: Session, packet: wire.Packet) -> bool:
        """False ends the connection."""
        fields = Fields(packet.body)
        require((packet.kind == CONNECT) == (session.version == 0), "CONNECT comes first, and once")
        if packet.kind == CONNECT:
            return self._connect(session, fields)
        if packet.kind == PUBLISH:
            self._publish(session, packet.flags >> 1 & 3, fields)
        elif packet.kind == SUBSCRIBE:
            self._subscribe(session, fields)
        elif packet.kind == PUBACK:
            session.acknowledged.append(fields.number(2))
        elif packet.kind == PINGREQ:
            session.wire.send(wire.packet(PINGRESP << 4, b""))
        else:
            require(packet.kind == DISCONNECT, f"no packet of type {packet.kind}")
        return packet.kind != DISCONNECT

    def _connect(self, session: Session, fields: Fields) -> bool:
        require(fields.text() == "MQTT", "the protocol's name")
        session.version, flags, _keep_alive_s = fields.number(1), fields.number(1), fields.number(2)
        self.offered_versions.append(session.version)
        if session.version not in self.versions:
            session.wire.send(self.version_refusal)
            return False
        fields.properties(session.version)
        session.client_id = fields.text()
        session.user = fields.text() if flags & 0x80 else ""
        session.password = fields.text() if flags & 0x40 else ""
        require(not fields.read(), "nothing follows the password")
        self.check_connect(session)
        for former in self.sessions:
            if former.client_id == session.client_id:
                hang_up(former.wire.socket)
        self.sessions.append(session)
        session.wire.send(wire.packet(CONNACK << 4, b"\0\0" + session.no_properties))
        return True

    def _publish(self, session: Session, qos: int, fields: Fields) -> None:
        topic, number = fields.text(), fields.number(2) if qos else 0
        properties = fields.properties(session.version)
        message = Message(topic, fields.read(), qos, properties)
        require(topic and not set(topic) & set("+#\0"), "a valid topic")
        session.publishes += 1
        session.published_bytes += len(message.payload)
        self.check_publish(session, message)
        self.messages.append(message)
        if qos == 1:
            session.wire.send(wire.acknowledge(PUBACK, number))

    def _subscribe(self, session: Session, fields: Fields) -> None:
        number, filters = fields.read(2), []
        fields.properties(session.version)
        while topic_filter := fields.text():
            options = fields.number(1)
            require(session.version == V5 or options <= 2, "3.1.1 has no subscription options")
            require(options & 3 < 2, "no QoS 2")
            filters.append(topic_filter)
        self.check_subscribe(session, filters)
        session.filters += filters
        session.wire.send(wire.packet(SUBACK << 4, number + session.no_properties + b"\1" * len(filters)))


def hang_up(connection: socket.socket) -> None:
    with contextlib.suppress(OSError):
        socket.socket.shutdown(connection, socket.SHUT_RDWR)  # below TLS, whose state belongs to the reading thread


class OldBroker(MockBroker):
    versions = (V311,)


class AwsIotCore(MockBroker):
    """Its TLS context must demand a client certificate."""

    ALPN = "x-amzn-mqtt-ca"

    def check_connect(self, session: Session) -> None:
        require(len(session.client_id.encode()) <= 128, "client ids of 128 bytes")
        require(self.port != 443 or session.wire.socket.selected_alpn_protocol() == self.ALPN, "ALPN on port 443")

    def check_publish(self, session: Session, message: Message) -> None:
        require(message.qos < 2, "no QoS 2")
        require(len(message.payload) + len(message.properties) <= 128 * KB, "messages of 128 KB")
        require(len(message.topic.encode()) <= 256, "topics of 256 bytes")
        require(message.topic.count("/") < 8, "topics of 8 levels")
        # From the connection's start, because a pause of this thread would look like a burst in a sliding window.
        seconds = 1 + time.monotonic() - session.began
        require(session.publishes <= 100 * seconds, "100 publishes a second")
        require(session.published_bytes <= 512 * KB * seconds, "512 KB a second")

    def check_subscribe(self, session: Session, filters: list[str]) -> None:
        require(len(filters) <= 8, "8 filters in a SUBSCRIBE")


class AzureIotHub(MockBroker):
    versions = (V311,)
    TOKEN = "SharedAccessSignature sr=localhost%2Fdevices%2Foslo&sig=bW9jaw%3D%3D&se=4102444800"

    def check_connect(self, session: Session) -> None:
        user = rf"localhost/{re.escape(session.client_id)}/\?api-version=[\d-]+"
        require(re.fullmatch(user, session.user), "the user name is HOST/ID/?api-version=..., with the client's id")
        require(session.password == self.TOKEN, "the device's token")

    def check_publish(self, session: Session, message: Message) -> None:
        events = f"devices/{session.client_id}/messages/events/"
        require(message.qos < 2, "no QoS 2")
        require(message.topic.startswith(events), "only the device's events")
        bag = message.topic.removeprefix(events)
        require(re.fullmatch(r"[\w.~%=&$-]*", bag, re.ASCII), "properties are URL-encoded")
        require(len(message.payload) + len(bag) <= 256 * KB, "messages of 256 KB")

    def check_subscribe(self, session: Session, filters: list[str]) -> None:
        require(filters == [f"devices/{session.client_id}/messages/devicebound/#"], "only the device's messages")
