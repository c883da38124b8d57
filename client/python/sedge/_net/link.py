"""One ZeroMQ connection to one node, driven by the event loop. A link never reconnects; the pool opens a new one."""

import asyncio
import contextlib
import functools
import os
import socket as tcp
import struct
from collections.abc import Callable

import zmq

from .._runtime.threads import unpatched
from .._wire import limits
from ..errors import AuthenticationError, SedgeError, UnreachableError
from .keys import Keys

_SOCKET_OPTIONS = {
    zmq.LINGER: 0,
    zmq.RECONNECT_IVL: -1,
    zmq.MAXMSGSIZE: limits.FRAME_BYTES + 1024,
    zmq.SNDHWM: 0,  # the number of pending requests bounds the queue
    # ZeroMQ's own heartbeats can abort libzmq 4.3.4, so TCP has to detect a dead peer.
    zmq.TCP_KEEPALIVE: 1,
    zmq.TCP_KEEPALIVE_IDLE: 10,
    zmq.TCP_KEEPALIVE_INTVL: 5,
    zmq.TCP_KEEPALIVE_CNT: 3,
}
_CONNECT_FAILED = zmq.EVENT_CLOSED | zmq.EVENT_CONNECT_RETRIED
_HANDSHAKE_FAILED = (
    zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL | zmq.EVENT_HANDSHAKE_FAILED_AUTH
)
_EVENTS = (
    zmq.EVENT_CONNECTED | zmq.EVENT_HANDSHAKE_SUCCEEDED | zmq.EVENT_DISCONNECTED | _CONNECT_FAILED | _HANDSHAKE_FAILED
)
_EVENT = struct.Struct("=HI")
_PROMPT_HANG_UP_S = 4.0  # a node that does not know its users yet lets the handshake time out after 5 seconds
_UNACKNOWLEDGED_MS = 5_000
_TOO_MANY_CONNECTIONS = 500  # a ZAP status
_MESSAGES_PER_ITERATION = 256
_OWN_FRAME_BYTES = 32 << 10  # below this size a copy is cheaper than a second frame


class HandshakeAborted(AuthenticationError):
    """The node hung up during the handshake. Wrong keys cause that, but so does a node that is stopping."""


class Link:
    def __init__(
        self,
        context: zmq.Context[zmq.Socket[bytes]],
        endpoint: str,
        numeric_endpoint: str,
        keys: Keys | None,
        on_message: Callable[[list[bytes]], None],
        on_lost: Callable[[SedgeError], None],
    ) -> None:
        """Raises zmq.ZMQError. Messages can be sent at once; they leave after the handshake."""
        self._endpoint, self._has_keys = endpoint, keys is not None
        self._on_message, self._on_lost = on_message, on_lost
        self._loop = asyncio.get_running_loop()
        self._opened_at = self._loop.time()
        self._is_established = self._is_read_scheduled = False
        self._socket = context.socket(zmq.DEALER)
        self._monitor: zmq.Socket[bytes] | None = None
        self._descriptors: list[int] = []
        self._tcp_descriptor = -1  # libzmq's, once it has connected
        try:
            self._connect(numeric_endpoint, keys)
        except zmq.ZMQError:
            self.close()
            raise

    def _connect(self, numeric_endpoint: str, keys: Keys | None) -> None:
        ipv6 = numeric_endpoint.startswith("tcp://[")
        for option, value in {**_SOCKET_OPTIONS, zmq.IPV6: int(ipv6)}.items():
            self._socket.set(option, value)
        self._socket.set(zmq.TCP_MAXRT, _UNACKNOWLEDGED_MS)
        if keys is not None:
            self._socket.set(zmq.CURVE_SERVERKEY, keys.mesh_key)
            self._socket.set(zmq.CURVE_PUBLICKEY, keys.public_key)
            self._socket.set(zmq.CURVE_SECRETKEY, keys.secret_key)
        self._monitor = self._socket.get_monitor_socket(_EVENTS, f"inproc://monitor-{os.urandom(8).hex()}")
        self._socket.connect(numeric_endpoint)
        for socket, read in ((self._socket, self.read), (self._monitor, self._read_events)):
            self._descriptors.append(socket.fileno())
            self._loop.add_reader(socket.fileno(), read)
            self._loop.call_soon(read)

    def send(self, header: bytes, body: bytes) -> None:
        try:
            if len(body) < _OWN_FRAME_BYTES:
                self._socket.send(header + body, zmq.DONTWAIT)
            else:
                self._socket.send_multipart((header, body), zmq.DONTWAIT)
        except zmq.Again:
            pass  # the connection is gone, and the monitor is about to say why
        # ZeroMQ's descriptor is edge-triggered, and a send may consume the edge of an incoming message.
        self._schedule_read()

    def read(self) -> None:
        self._is_read_scheduled = False
        for _ in range(_MESSAGES_PER_ITERATION):
            if self._socket.closed or not self._socket.get(zmq.EVENTS) & zmq.POLLIN:  # type: ignore[operator, arg-type]
                return
            self._on_message(self._socket.recv_multipart(zmq.DONTWAIT))
        self._schedule_read()

    def tolerate_closed_window(self) -> None:
        """Linux applies TCP_MAXRT to a closed window too, which is how a node throttles its input. This lifts it.

        libzmq applies its options only when it connects. It may also have closed the descriptor a moment ago, so a
        socket that lacks the link's setting is left alone.
        """
        self._read_events()
        if not hasattr(tcp, "TCP_USER_TIMEOUT"):
            return
        wrap = functools.partial(unpatched(tcp, "socket"), tcp.AF_INET, tcp.SOCK_STREAM, 0)
        with contextlib.suppress(OSError), wrap(os.dup(self._tcp_descriptor)) as copy:
            if copy.getsockopt(tcp.IPPROTO_TCP, tcp.TCP_USER_TIMEOUT) == _UNACKNOWLEDGED_MS:
                copy.setsockopt(tcp.IPPROTO_TCP, tcp.TCP_USER_TIMEOUT, 0)

    def close(self) -> None:
        if self._socket.closed:
            return
        for descriptor in self._descriptors:
            self._loop.remove_reader(descriptor)
        if self._monitor is not None:
            # libzmq's I/O thread would block for good if it sent an event to a closed monitor.
            self._socket.disable_monitor()
            self._monitor.close(linger=0)
        self._socket.close()

    def _schedule_read(self) -> None:
        if not self._is_read_scheduled:
            self._is_read_scheduled = True
            self._loop.call_soon(self.read)

    def _read_events(self) -> None:
        while self._monitor is not None and not self._monitor.closed:
            try:
                event, value = _EVENT.unpack(self._monitor.recv_multipart(zmq.DONTWAIT)[0])
            except zmq.Again:
                return
            if event == zmq.EVENT_CONNECTED:
                self._tcp_descriptor = value
            elif event == zmq.EVENT_HANDSHAKE_SUCCEEDED:
                self._is_established = True
            else:
                self.read()  # the responses that arrived before the end
                self._on_lost(self._explain(event, value))

    def _explain(self, event: int, value: int) -> SedgeError:
        name = self._endpoint.removeprefix("tcp://")
        if self._is_established:
            return UnreachableError(f"{name}: the connection was lost")
        if event & _CONNECT_FAILED:
            return UnreachableError(f"{name}: {self._why_refused()}")
        if event == zmq.EVENT_HANDSHAKE_FAILED_AUTH:
            if value == _TOO_MANY_CONNECTIONS:
                return UnreachableError(f"{name}: this user has as many connections as its quota allows")
            return AuthenticationError(f"{name}: the mesh does not know this identity; `sedge user add` adds a user")
        if value == zmq.PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH:
            if self._has_keys:
                return AuthenticationError(f"{name}: the node has no keys; connect without mesh_key= and identity=")
            return AuthenticationError(f"{name}: the node needs keys; pass mesh_key= and identity=")
        if self._has_keys and self._loop.time() < self._opened_at + _PROMPT_HANG_UP_S:
            return HandshakeAborted(f"{name}: the node hung up during the handshake; the mesh key is probably wrong")
        return UnreachableError(f"{name}: the handshake failed; is this the client port of a Sedge node?")

    def _why_refused(self) -> str:
        path = self._endpoint.removeprefix("ipc://")
        if path == self._endpoint:
            return "nobody listens there"
        if not os.path.exists(path):
            return "there is no such socket file; sedged creates it with --ipc-listen"
        if not os.access(path, os.W_OK):
            return "permission denied; connecting needs write access to the socket file"
        return "nobody listens there"
