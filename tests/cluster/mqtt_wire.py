"""An MQTT 5 client on a bare socket, for what real clients do not send or do not show."""

import socket
import ssl
import struct
from typing import NamedTuple

from harness import Node
from harness.node import PATIENCE_S
from mqtt_support import mqtt_address

CONNACK, PUBLISH, PUBACK, PUBREC, PUBREL, PUBCOMP, SUBACK, PINGRESP, DISCONNECT = 2, 3, 4, 5, 6, 7, 9, 13, 14
PINGREQ = b"\xc0\x00"
KEEP_SESSION = b"\x11" + struct.pack(">I", 3600)  # the property Session Expiry Interval


class Packet(NamedTuple):
    kind: int
    flags: int
    body: bytes


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def string(text: str | bytes) -> bytes:
    data = text.encode() if isinstance(text, str) else text
    return struct.pack(">H", len(data)) + data


def packet(first_byte: int, body: bytes) -> bytes:
    return bytes([first_byte]) + varint(len(body)) + body


def connect(
    client_id: str = "",
    *,
    persistent: bool = False,
    keep_alive_s: int = 0,
    will: str = "",
    login: tuple[str, ...] = (),
    properties: bytes = b"",
) -> bytes:
    """`will` is a topic, for the message "gone"; `login` is a user and a password."""
    flags = (0 if persistent else 0x02) | (0x0C if will else 0) | (0xC0 if login else 0)
    properties += KEEP_SESSION if persistent else b""
    body = string("MQTT") + struct.pack(">BBH", 5, flags, keep_alive_s) + varint(len(properties)) + properties
    body += string(client_id) + (b"\0" + string(will) + string("gone") if will else b"")
    return packet(0x10, body + b"".join(map(string, login)))


def publish(
    topic: str | bytes, payload: bytes, qos: int = 0, number: int = 1, duplicate: bool = False, properties: bytes = b""
) -> bytes:
    head = string(topic) + (struct.pack(">H", number) if qos else b"") + varint(len(properties)) + properties
    return packet(0x30 | duplicate << 3 | qos << 1, head + payload)


def acknowledge(kind: int, number: int) -> bytes:
    return packet(kind << 4 | (2 if kind == PUBREL else 0), struct.pack(">H", number))


def subscribe(*filters: str, qos: int = 0) -> bytes:
    return packet(0x82, b"\0\1\0" + b"".join(string(each) + bytes([qos]) for each in filters))


class Wire:
    def __init__(self, node: Node, tls: ssl.SSLContext | None = None, option: str = "--mqtt-listen") -> None:
        host, port = mqtt_address(node, option)
        self.socket = socket.create_connection((host, port), PATIENCE_S)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname=host)
        self.has_session = False

    def send(self, *packets: bytes) -> Wire:
        self.socket.sendall(b"".join(packets))
        return self

    def read(self, count: int) -> bytes:
        """Fewer bytes if the node closes the connection."""
        data = b""
        try:
            while len(data) < count and (piece := self.socket.recv(count - len(data))):
                data += piece
        except ConnectionResetError:
            pass
        return data

    def receive(self) -> Packet | None:
        """None if the node has closed the connection."""
        if not (first := self.read(1)):
            return None
        size = shift = 0
        while (digit := self.read(1)[0]) >= 128:
            size, shift = size | (digit & 127) << shift, shift + 7
        return Packet(first[0] >> 4, first[0] & 15, self.read(size | digit << shift))

    def expect(self, kind: int) -> bytes:
        received = self.receive()
        assert received and received.kind == kind, received
        return received.body

    def connack(self) -> int:
        """The reason code."""
        body = self.expect(CONNACK)
        self.has_session = bool(body[0])
        return body[1]

    def connected(self, client_id: str = "", **options: object) -> Wire:
        assert self.send(connect(client_id, **options)).connack() == 0
        return self

    def outcome(self, kind: int) -> int:
        """The reason code of a PUBACK, PUBREC or PUBCOMP."""
        return (self.expect(kind) + b"\0")[2]

    def subscribed(self, *filters: str, qos: int = 0) -> list[int]:
        return list(self.send(subscribe(*filters, qos=qos)).expect(SUBACK)[-len(filters) :])

    def disconnected(self) -> int:
        """The reason code of the DISCONNECT that ends the connection."""
        reason = self.expect(DISCONNECT)[0]
        assert self.receive() is None
        return reason

    def close(self) -> None:
        self.socket.close()


def upgrade(node: Node, tls: ssl.SSLContext | None = None, **fields: str) -> tuple[Wire, str]:
    """Returns the connection and the head of the response. The key is the example of RFC 6455."""
    client = Wire(node, tls, "--mqtt-ws-listen")
    usual = {"Host": "127.0.0.1:8083", "Upgrade": "WebSocket", "Connection": "keep-alive, Upgrade"}
    usual |= {"Sec_WebSocket_Key": "dGhlIHNhbXBsZSBub25jZQ==", "Sec_WebSocket_Version": "13"}
    fields = usual | {"Sec_WebSocket_Protocol": "mqttv3.1, mqtt"} | fields
    lines = [f"{name.replace('_', '-')}: {value}\r\n" for name, value in fields.items()]
    client.send(f"GET /mqtt HTTP/1.1\r\n{''.join(lines)}\r\n".encode())
    head = b""
    while not head.endswith(b"\r\n\r\n") and (byte := client.read(1)):
        head += byte
    return client, head.decode()


def frame(first_byte: int, payload: bytes) -> bytes:
    """A client's WebSocket frame of at most 125 bytes."""
    mask = b"mask"
    return bytes([first_byte, 0x80 | len(payload)]) + mask + bytes(each ^ mask[i % 4] for i, each in enumerate(payload))
