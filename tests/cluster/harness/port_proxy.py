"""A TCP proxy in front of one port of a node. It counts what passes, and fails as networks and firewalls do."""

import contextlib
import socket
import threading

FRONT = "127.0.0.2"  # nodes listen on 127.0.0.1
PIECE = 1 << 18


class PortProxy:
    def __init__(self, front_port, back_port):
        self.back = ("127.0.0.1", back_port)
        self.passed = [0, 0]  # bytes to the node and from it
        self._lock = threading.Lock()
        self._passes = threading.Event()
        self._passes.set()
        self._sockets = []
        self._front = socket.create_server((FRONT, front_port), backlog=0)

    def start(self):
        self._front.listen(64)
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def drop_packets(self):
        """Instead of start(). Fills the listen queue, so that the kernel drops further SYN packets without a reply."""
        self._sockets.append(socket.create_connection(self._front.getsockname()))
        return self

    def freeze(self):
        """Connections stay open, and nothing passes until thaw()."""
        self._passes.clear()

    def thaw(self):
        self._passes.set()

    def break_connections(self):
        with self._lock:
            sockets, self._sockets = self._sockets, []
        self._shut_down(sockets)

    def close(self):
        self._shut_down([self._front])
        self._front.close()
        self.break_connections()
        self.thaw()

    def _accept(self):
        with contextlib.suppress(OSError):  # closed
            while True:
                outer, _ = self._front.accept()
                threading.Thread(target=self._serve, args=(outer,), daemon=True).start()

    def _serve(self, outer):
        with outer, contextlib.suppress(ConnectionError), socket.create_connection(self.back) as inner:
            for each in (outer, inner):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with self._lock:
                self._sockets += [outer, inner]
            replies = threading.Thread(target=self._pass_on, args=(inner, outer, 1), daemon=True)
            replies.start()
            self._pass_on(outer, inner, 0)
            replies.join()

    def _pass_on(self, source, sink, direction):
        with contextlib.suppress(OSError):
            while piece := source.recv(PIECE):
                self._passes.wait()
                sink.sendall(piece)
                with self._lock:
                    self.passed[direction] += len(piece)
        self._passes.wait()
        self._shut_down([source, sink])

    @staticmethod
    def _shut_down(sockets):
        for each in sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
