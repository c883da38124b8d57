"""A strict stand-in for the Kafka endpoint of Azure Event Hubs, made from its documented limits.

It does TLS and SASL itself, and passes what the service would accept on to a node's Kafka port, which must advertise
the mock's address. It closes the connection on anything else, and notes why in `violations`.
"""

import contextlib
import socket
import ssl
import struct
import threading
from collections.abc import Iterator
from typing import BinaryIO

import kafka_wire as wire
from harness.node import free_base_port
from http_client import Certificates

USER = "$ConnectionString"
CONNECTION_STRING = "Endpoint=sb://mock.test/;SharedAccessKeyName=site;SharedAccessKey=bm90IGEgcmVhbCBrZXk="
MAX_REQUEST_BYTES = 1_046_528
IDLE_S = 240
FIND_COORDINATOR, INIT_PRODUCER_ID = 10, 22
TRANSACTION_APIS = (24, 25, 26, 28)
# The mock reads these requests, and knows only their versions without tagged fields.
MAX_VERSIONS = {wire.PRODUCE: 7, FIND_COORDINATOR: 2, INIT_PRODUCER_ID: 1, wire.SASL_AUTHENTICATE: 1}
UNSUPPORTED_SASL_MECHANISM, SASL_AUTHENTICATION_FAILED = 33, 58
CODEC_BITS = 0x07


class Violation(Exception):
    pass


class Fields:
    def __init__(self, data: bytes) -> None:
        self._data, self._at = data, 0

    def take(self, size: int) -> bytes:
        self._at += max(size, 0)
        return self._data[self._at - max(size, 0) : self._at]

    def number(self, size: int) -> int:
        return int.from_bytes(self.take(size), "big", signed=True)

    def string(self) -> bytes:
        return self.take(self.number(2))

    def sized(self) -> bytes:
        return self.take(self.number(4))


def next_frame(stream: BinaryIO, max_bytes: int = 1 << 30) -> bytes:
    size = int.from_bytes(stream.read(4), "big")
    if size > max_bytes:
        raise Violation(f"a request of {size} bytes")
    if not size or len(frame := stream.read(size)) < size:
        raise ConnectionResetError
    return frame


def batch_attributes(produce: Fields) -> Iterator[int]:
    produce.take(6)  # acks and timeout
    for _ in range(produce.number(4)):
        produce.string()
        for _ in range(produce.number(4)):
            produce.take(4)
            batches = Fields(produce.sized())
            while batches.take(8):
                yield struct.unpack_from(">h", batches.sized(), 9)[0]


def check_request(key: int, version: int, body: Fields) -> None:
    if version > MAX_VERSIONS.get(key, version):
        raise Violation(f"version {version} of request {key}")
    if key in TRANSACTION_APIS or (key in (wire.PRODUCE, INIT_PRODUCER_ID) and body.string()):
        raise Violation("a transaction")
    if key == FIND_COORDINATOR and body.string() and body.number(1):
        raise Violation("a transaction")
    for attributes in batch_attributes(body) if key == wire.PRODUCE else ():
        if attributes & (CODEC_BITS | wire.TRANSACTIONAL):
            raise Violation("compression" if attributes & CODEC_BITS else "a transaction")


class EventHubsMock:
    def __init__(self, certificates: Certificates) -> None:
        self.violations: list[str] = []
        self.lists_transactions = True  # in ApiVersions; it serves them in no case
        self.responses_to_lose = 0  # it closes the connection after it has stored so many further produce requests
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(*certificates.pair("server"))
        self._listener = socket.create_server(("127.0.0.1", free_base_port()))
        self._clients: list[socket.socket] = []
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"

    def start(self, kafka_address: str) -> None:
        host, port = kafka_address.split(":")
        threading.Thread(target=self._accept, args=((host, int(port)),), daemon=True).start()

    def close_connections(self) -> None:
        """As the service does with idle ones."""
        while self._clients:
            with contextlib.suppress(OSError), self._clients.pop() as client:
                client.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self.close_connections()

    def _accept(self, store: tuple[str, int]) -> None:
        with contextlib.suppress(OSError):  # closed
            while True:
                client, _ = self._listener.accept()
                threading.Thread(target=self._serve, args=(client, store), daemon=True).start()

    def _serve(self, plain: socket.socket, store_address: tuple[str, int]) -> None:
        plain.settimeout(IDLE_S)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._clients.append(handle := plain.dup())
        try:
            with self._tls.wrap_socket(plain, True) as client, socket.create_connection(store_address) as store:
                self._converse(client, store)
        except Violation as violation:
            self.violations.append(str(violation))
        except OSError:
            pass
        with contextlib.suppress(OSError):
            handle.shutdown(socket.SHUT_RDWR)

    def _converse(self, client: ssl.SSLSocket, store: socket.socket) -> None:
        with client.makefile("rb") as requests, store.makefile("rb") as responses:

            def ask_store(request: bytes) -> bytes:
                store.sendall(wire.sized(request))
                return next_frame(responses)[4:]

            has_mechanism = has_logged_in = False
            while True:
                fields = Fields(request := next_frame(requests, MAX_REQUEST_BYTES))
                key, version, correlation_id, _ = fields.number(2), fields.number(2), fields.take(4), fields.string()
                check_request(key, version, fields)
                if key == wire.API_VERSIONS and version == 0:
                    response = self._own_versions(Fields(ask_store(request)))
                elif key == wire.SASL_HANDSHAKE:
                    has_mechanism = fields.string() == b"PLAIN"
                    error = 0 if has_mechanism else UNSUPPORTED_SASL_MECHANISM
                    response = struct.pack(">h", error) + wire.array(wire.string("PLAIN"))
                elif key == wire.SASL_AUTHENTICATE and has_mechanism:
                    has_logged_in = fields.sized().decode().split("\0")[1:] == [USER, CONNECTION_STRING]
                    error = 0 if has_logged_in else SASL_AUTHENTICATION_FAILED
                    response = struct.pack(">hhi", error, -1, 0) + bytes(8 * version)
                elif has_logged_in:
                    response = ask_store(request)
                else:
                    raise Violation(f"request {key} before a login")
                if key == wire.PRODUCE and self.responses_to_lose:
                    self.responses_to_lose -= 1
                    return
                client.sendall(wire.sized(correlation_id + response))

    def _own_versions(self, stores: Fields) -> bytes:
        error = stores.take(2)
        rows = [(stores.number(2), stores.number(2), stores.number(2)) for _ in range(stores.number(4))]
        return error + wire.array(
            *(
                struct.pack(">hhh", key, least, min(most, MAX_VERSIONS.get(key, most)))
                for key, least, most in rows
                if self.lists_transactions or key not in TRANSACTION_APIS
            )
        )
