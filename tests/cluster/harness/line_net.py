"""A Net in which each pair of nodes, places 1 and 2, 3 and 4 and so on, is joined by a slow line of its own.

As in a LongNet, a thread carries the IP packets, so the kernel's TCP meets real delay, loss and a full queue.
"""

import heapq
import itertools
import os
import random
import select
import time
from dataclasses import dataclass, field

from .long_net import IDLE_WAIT_S, IPV4, LAST_BYTE_OF_DESTINATION, MAX_PACKET_BYTES, LongNet

TCP, PROTOCOL, TCP_FLAGS, SYN, ACK = 6, 9, 13, 0x02, 0x10


@dataclass
class Line:
    """The rate counts whole IP packets, and holds in each direction. A packet that would wait longer than `queue_s` is
    dropped."""

    bits_per_s: float
    round_trip_s: float
    queue_s: float
    loss: float = 0.0
    connections: set[frozenset[bytes]] = field(default_factory=set)  # the ports of each that was ever opened
    _forgotten: frozenset[frozenset[bytes]] = frozenset()
    _free_at: dict[int, float] = field(default_factory=dict)  # for each direction

    def forget_connections(self) -> None:
        """As a NAT that restarts: the packets of the present connections vanish from now on, and nobody is told."""
        self._forgotten = frozenset(self.connections.copy())

    def arrival(self, packet: bytes, now: float) -> float | None:
        """When a packet that is sent now arrives; None if it is lost."""
        tcp = packet[4 * (packet[0] & 0x0F) :]
        ports = frozenset((tcp[0:2], tcp[2:4]))
        if tcp[TCP_FLAGS] & (SYN | ACK) == SYN:
            self.connections.add(ports)
        direction = packet[LAST_BYTE_OF_DESTINATION]
        begins = max(now, self._free_at.get(direction, now))
        if begins - now > self.queue_s or ports in self._forgotten:
            return None
        self._free_at[direction] = begins + 8 * len(packet) / self.bits_per_s
        return None if random.random() < self.loss else self._free_at[direction] + self.round_trip_s / 2


class LineNet(LongNet):
    def __init__(self, lines: list[Line]) -> None:
        self.lines = lines
        super().__init__(2 * len(lines), round_trip_s=0)

    def _carry(self) -> None:
        under_way: list[tuple[float, int, int, bytes]] = []  # a heap of (arrival, number, device, packet)
        numbers = itertools.count()
        while not self._stop.is_set():
            wait_s = max(0, under_way[0][0] - time.monotonic()) if under_way else IDLE_WAIT_S
            for source in select.select(list(self._devices.values()), [], [], wait_s)[0]:
                packet = os.read(source, MAX_PACKET_BYTES)
                host = packet[LAST_BYTE_OF_DESTINATION]
                if packet[0] >> 4 != IPV4 or packet[PROTOCOL] != TCP or host not in self._devices:
                    continue
                if arrival := self.lines[(host - 2) // 2].arrival(packet, time.monotonic()):
                    heapq.heappush(under_way, (arrival, next(numbers), self._devices[host], packet))
            while under_way and under_way[0][0] <= time.monotonic():
                _, _, device, packet = heapq.heappop(under_way)
                os.write(device, packet)
