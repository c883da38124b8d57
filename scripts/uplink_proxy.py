"""A TCP proxy on loopback that stands for a site's uplink, and fails as uplinks do. For the demo and the tests."""

import contextlib
import socket
import threading
import time

from free_ports import free_base_port

PIECE_BYTES = 1 << 16
SLOW_PIECE_BYTES = 256
SLOW_BUFFER_BYTES = 2_048


class Connection:
    def __init__(self, site: socket.socket, hub: socket.socket) -> None:
        self.site, self.hub = site, hub
        self.is_forgotten = False

    def shut_down(self) -> None:
        for each in (self.site, self.hub):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)


class UplinkProxy:
    """Links dial `address`, and reach the node at `hub`. `bytes_per_s` limits each direction of each connection."""

    def __init__(self, hub: str, bytes_per_s: int = 0) -> None:
        host, port = hub.split(":")
        self._hub = (host, int(port))
        self._bytes_per_s = bytes_per_s
        self._port = free_base_port()
        self._lock = threading.Lock()
        self._listener: socket.socket | None = None
        self._open: list[Connection] = []
        self.address = f"127.0.0.1:{self._port}"
        self.connections = 0
        self.bytes_up = self.bytes_down = 0  # delivered to the hub, and to the site
        self.has_lost_bytes = False
        self.loses_responses = False  # what the hub sends vanishes, until the next cut()
        self.restore()

    def cut(self) -> None:
        """Breaks the connections, and refuses new ones until restore()."""
        with self._lock:
            listener, self._listener = self._listener, None
            if listener:
                listener.shutdown(socket.SHUT_RDWR)
                listener.close()
            for connection in self._open:
                connection.is_forgotten = True
                connection.shut_down()
            self._open.clear()
            self.loses_responses = False

    def restore(self) -> None:
        listener = socket.create_server(("127.0.0.1", self._port))
        if self._bytes_per_s:  # or the kernel would acknowledge bytes long before they have passed
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, SLOW_BUFFER_BYTES)
        self._listener = listener
        threading.Thread(target=self._accept, args=(listener,), daemon=True).start()

    def forget_connections(self) -> None:
        """The present connections stay open and carry nothing more. New ones work."""
        with self._lock:
            for connection in self._open:
                connection.is_forgotten = True

    def _accept(self, listener: socket.socket) -> None:
        with contextlib.suppress(OSError):  # cut
            while True:
                site, _ = listener.accept()
                threading.Thread(target=self._serve, args=(listener, site), daemon=True).start()

    def _serve(self, listener: socket.socket, site: socket.socket) -> None:
        with site, contextlib.suppress(OSError), socket.create_connection(self._hub) as hub:
            connection = Connection(site, hub)
            with self._lock:
                if listener is not self._listener:
                    return
                self._open.append(connection)
                self.connections += 1
            responses = threading.Thread(target=self._pass_on, args=(connection, False), daemon=True)
            responses.start()
            self._pass_on(connection, True)
            responses.join()

    def _pass_on(self, connection: Connection, is_up: bool) -> None:
        source, sink = (connection.site, connection.hub) if is_up else (connection.hub, connection.site)
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while piece := source.recv(SLOW_PIECE_BYTES if self._bytes_per_s else PIECE_BYTES):
                if self._bytes_per_s:
                    time.sleep(len(piece) / self._bytes_per_s)
                if connection.is_forgotten or (self.loses_responses and not is_up):
                    self.has_lost_bytes = True
                    continue
                sink.sendall(piece)
                with self._lock:
                    self.bytes_up += len(piece) if is_up else 0
                    self.bytes_down += 0 if is_up else len(piece)
        if not connection.is_forgotten:
            connection.shut_down()
