"""Ports of this machine for nodes of our own."""

import random
import socket

NODE_PORTS = (0, 1, 2, 79)  # of clients, peers, stream and HTTP, counted from the first
_given = set()  # to nodes that may not listen yet


def free_base_port(steps=NODE_PORTS):
    """A port of 127.0.0.1 that is free together with those so many above it; below the range of outgoing connections."""
    for _ in range(1000):
        base = random.randrange(10_000, 32_000)
        if _given & {base + step for step in steps}:
            continue
        probes = []
        try:
            for step in steps:
                probes.append(socket.socket())
                probes[-1].bind(("127.0.0.1", base + step))
            _given.update(base + step for step in steps)
            return base
        except OSError:
            continue
        finally:
            for probe in probes:
                probe.close()
    raise OSError("no free ports on 127.0.0.1")
