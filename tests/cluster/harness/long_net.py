"""A Net in which the links between nodes are long and lose packets. The test's own links to the nodes stay short.

Not every kernel has netem, so the nodes reach each other through TUN devices, and a thread carries the IP packets from
one to the other. The kernel's TCP sees real delay and loss, and retransmits as it would on a real link.
"""

import fcntl
import os
import random
import select
import struct
import threading
import time
from collections import deque

from .net import SUBNET, Net, ip, network_missing

TUN_DEVICE = "/dev/net/tun"
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
MAX_PACKET_BYTES = 65536
IPV4, LAST_BYTE_OF_DESTINATION = 4, 19
IDLE_WAIT_S = 0.1


def long_network_missing():
    """Why a LongNet cannot be made here, or None."""
    return network_missing() or (None if os.access(TUN_DEVICE, os.R_OK | os.W_OK) else f"there is no {TUN_DEVICE}")


class LongNet(Net):
    """`loss` is the share of the packets that is dropped, in each direction."""

    def __init__(self, count, round_trip_s, loss=0.0):
        super().__init__(count)
        self.one_way_s, self.loss = round_trip_s / 2, loss
        self.packets = self.dropped = 0
        self._devices = {place + 1: self._open_device(place) for place in range(1, count + 1)}  # by host number
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._carry, daemon=True)
        self._thread.start()

    def _open_device(self, place):
        space = self.space(place)
        self._enter(f"/run/netns/{space}")
        try:
            device = os.open(TUN_DEVICE, os.O_RDWR)
            fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"far0", IFF_TUN | IFF_NO_PI))
        finally:
            self._enter(f"/run/netns/{self.space(0)}")
        ip("-n", space, "link", "set", "far0", "up")
        for other in range(1, self.count + 1):
            if other != place:
                ip("-n", space, "route", "add", f"{SUBNET}.{other + 1}", "dev", "far0", "src", f"{SUBNET}.{place + 1}")
        return device

    def _carry(self):
        chance = random.Random()
        under_way = deque()  # (time of arrival, device, packet)
        while not self._stop.is_set():
            wait_s = max(0, under_way[0][0] - time.monotonic()) if under_way else IDLE_WAIT_S
            for source in select.select(list(self._devices.values()), [], [], wait_s)[0]:
                packet = os.read(source, MAX_PACKET_BYTES)
                if packet[0] >> 4 != IPV4 or packet[LAST_BYTE_OF_DESTINATION] not in self._devices:
                    continue
                self.packets += 1
                if chance.random() < self.loss:
                    self.dropped += 1
                    continue
                device = self._devices[packet[LAST_BYTE_OF_DESTINATION]]
                under_way.append((time.monotonic() + self.one_way_s, device, packet))
            while under_way and under_way[0][0] <= time.monotonic():
                _, device, packet = under_way.popleft()
                os.write(device, packet)

    def clean_up(self):
        self._stop.set()
        self._thread.join()
        for device in self._devices.values():
            os.close(device)
        super().clean_up()
