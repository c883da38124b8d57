"""Ports of this machine for nodes of our own."""

import contextlib
import random
import socket

NODE_PORTS = (0, 1, 2, 79)  # of clients, peers, stream and HTTP, counted from the first
# Each block of 160 ports has 26 base ports, three apart, so that the NODE_PORTS of two bases never overlap.
BASE_PORTS = [block + 3 * slot for block in range(10_000, 32_000, 160) for slot in range(26)]
_reservations = []


def _reserve(base):
    """Raises OSError if this or another process has reserved the base port. A reservation ends with its process."""
    with contextlib.ExitStack() as on_error:
        lock = on_error.enter_context(socket.socket(socket.AF_UNIX))
        lock.bind(f"\0sedge-base-port-{base}")
        on_error.pop_all()
    _reservations.append(lock)


def free_base_port(steps=NODE_PORTS):
    """A port of 127.0.0.1 that is free together with those so many above it; below the range of outgoing connections."""
    for _ in range(1000):
        base = random.choice(BASE_PORTS)
        probes = []
        try:
            _reserve(base)  # first, because a probe could make another process's node fail to bind
            for step in steps:
                probes.append(socket.socket())
                probes[-1].bind(("127.0.0.1", base + step))
            return base
        except OSError:
            continue
        finally:
            for probe in probes:
                probe.close()
    raise OSError("no free ports on 127.0.0.1")
