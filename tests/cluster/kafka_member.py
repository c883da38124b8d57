"""A consumer of KIP-848, as far as its heartbeats go."""

import struct
from contextlib import closing

from harness import Node, wait_until
from kafka_wire import Wire

CONSUMER_HEARTBEAT, COORDINATOR_NOT_AVAILABLE = 68, 15
NULL = NO_TAGS = b"\0"


def compact(text: str) -> bytes:
    return bytes([len(text) + 1]) + text.encode()


class Member:
    """Of the group "g", for the topic "t". Its name is one letter."""

    def __init__(self, name: str, instance: bytes = NULL) -> None:
        self.name, self.instance = name, instance
        self.epoch = 0
        self.assignment = b"\1"

    def send(self, wire: Wire, reports: bool = False) -> bool:
        """False if the heartbeat must be repeated."""
        request = NO_TAGS + compact("g") + compact(self.name) + struct.pack(">i", self.epoch) + self.instance + NULL
        request += struct.pack(">i", 300_000) + (b"\2" + compact("t") if self.epoch == 0 else NULL) + NULL + NULL
        response = wire.ask(CONSUMER_HEARTBEAT, 1, request + (self.assignment if reports else NULL) + NO_TAGS)
        assert response is not None
        error, epoch = struct.unpack_from(">5xh3xi", response)
        assert error in (0, COORDINATOR_NOT_AVAILABLE), response
        if error == 0:
            self.epoch, self.assignment = epoch, response[19:-2]
        return error == 0

    def beat(self, node: Node, reports: bool = False) -> int:
        """Returns the number of its partitions."""

        def attempt() -> bool:
            with closing(Wire(node)) as wire:
                return self.send(wire, reports)

        wait_until(attempt, "a response to the heartbeat")
        return self.assignment[17] - 1 if len(self.assignment) > 1 else 0
