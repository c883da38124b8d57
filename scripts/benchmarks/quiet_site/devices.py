"""50 MQTT devices, each of which publishes 100 B of JSON every 10 s: retained, with QoS 1."""

import json
import random
import select
import socket
import time

from harness.node import PATIENCE_S

from .box import Boxes

COUNT, MESSAGES_PER_S, PORT = 50, 5, 1883
CONNACK, PUBACK = b"\x20\2\0\0", b"\x40\2\0\1"


class Devices:
    def __init__(self, boxes: Boxes, hosts: list[str]) -> None:
        self.random, self.sent, self.sockets = random.Random(1), 0, []
        self.sent_at: dict[socket.socket, float] = {}
        self.waits_s: list[float] = []
        for number in range(COUNT):
            device = boxes.enter_context(socket.create_connection((hosts[number % len(hosts)], PORT), PATIENCE_S))
            device.sendall(b"\x10\x0f\0\4MQTT\4\2\0\0\0\3d%02d" % number)
            self.sockets.append(device)
        for device in self.sockets:
            assert device.recv(4) == CONNACK

    def live(self, seconds: float) -> None:
        began = time.monotonic()
        for count in range(1, int(seconds * MESSAGES_PER_S) + 1):
            self._publish()
            while (left_s := began + count / MESSAGES_PER_S - time.monotonic()) > 0:
                self._take_acknowledgements(left_s)

    def hurry(self, messages: int) -> None:
        """Each message still has a sync of its own."""
        for _ in range(messages):
            self._publish()
            assert self._take_acknowledgements(PATIENCE_S)

    def _publish(self) -> None:
        number = self.sent % COUNT
        while self.sockets[number] in self.sent_at:
            assert self._take_acknowledgements(PATIENCE_S)
        reading = {
            "time": 1_800_000_000 + self.sent // MESSAGES_PER_S,
            "temperature": round(self.random.uniform(18, 25), 2),
            "battery": 90 + number % 10,
            "humidity": round(self.random.uniform(40, 45), 1),
            "linkquality": self.random.randrange(90, 140),
        }
        body = b"\0\x11plant/dev%02d/state\0\1" % number + json.dumps(reading).encode().ljust(100)
        self.sockets[number].sendall(bytes([0x33, len(body)]) + body)
        self.sent_at[self.sockets[number]] = time.monotonic()
        self.sent += 1

    def _take_acknowledgements(self, within_s: float) -> list[socket.socket]:
        ready = select.select(list(self.sent_at), [], [], within_s)[0]
        for device in ready:
            assert device.recv(4) == PUBACK
            self.waits_s.append(time.monotonic() - self.sent_at.pop(device))
        return ready
