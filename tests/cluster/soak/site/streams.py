"""Writers that never stop and never repeat a record, and what each was promised."""

import random
import select
import socket
import subprocess
import sys
import threading
from collections import Counter

import mqtt_wire as wire
from harness import Client, RequestFailed
from kafka_support import kafka_address
from mqtt_support import mqtt_address

KEYS = 3
PAUSE_S = 0.15
PATIENCE_S = 5
UPWARD = ("telemetry", "telemetry2", "events")  # the topics that they write


class Stream:
    """Its records are NAME-0, NAME-1 and so on. One that is not acknowledged may arrive or not, but never twice."""

    def __init__(self, name):
        self.name, self.sent = name, 0
        self.forgiven = set()  # the operator has given them up
        self._acknowledged = []

    def take(self):
        self.sent += 1
        return self.sent - 1

    def acknowledge(self, number):
        self._acknowledged.append(number)

    def acknowledged(self):
        return set(self._acknowledged[:])

    def owed(self):
        return self.acknowledged() - self.forgiven

    def numbers_in(self, values):
        return [int(number) for name, number in (value.rsplit("-", 1) for value in values) if name == self.name]


def first_lacking(receiver, site_name, owed, logs):
    """`owed` has the numbers of each stream that must be in one of the logs."""
    for stream, numbers in owed.items():
        if lacking := numbers.difference(*map(stream.numbers_in, logs)):
            return f"{receiver} lacks {len(lacking)} records of {site_name}, from {stream.name}-{min(lacking)} on"
    return None


def check_once(receiver, site_name, logs):
    twice = [value for value, count in Counter(value for log in logs for value in log).items() if count > 1]
    assert not twice, f"{receiver} has {len(twice)} records of {site_name} twice, such as {twice[0]}"


class MqttSensor:
    def __init__(self, node, name):
        self.line = socket.create_connection(mqtt_address(node), PATIENCE_S)
        self.line.sendall(wire.connect(name))
        if self._receive()[:3] != b"\x20\x00\x00":
            self.close()
            raise ConnectionRefusedError

    def _receive(self):
        """The first byte and the body of a short packet."""
        head = self.line.recv(2, socket.MSG_WAITALL)
        return head[:1] + self.line.recv(head[1], socket.MSG_WAITALL) if len(head) == 2 else b""

    def write(self, key, value):
        self.line.sendall(wire.publish(f"tele/{key}", value.encode(), qos=1))
        return self._receive()[:4] in (b"\x40\x00\x01", b"\x40\x00\x01\x00")

    def close(self):
        self.line.close()


class ZmqSensor:
    def __init__(self, node, _name):
        self.client = Client(node)

    def write(self, key, value):
        try:
            self.client.produce("events", value.encode(), key.encode(), timeout_s=PATIENCE_S)
        except RequestFailed, AssertionError:
            return False
        return True

    def close(self):
        self.client.close()


class KafkaSensor:
    """librdkafka repeats a record by itself, as an idempotent producer."""

    def __init__(self, node, _name):
        command = [sys.executable, "-B", "-m", "soak.site.kafka_sensor", kafka_address(node), str(PATIENCE_S)]
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0
        )

    def write(self, key, value):
        self.process.stdin.write(f"{key} {value}\n".encode())
        is_answered = select.select([self.process.stdout], [], [], 3 * PATIENCE_S)[0]
        return bool(is_answered) and self.process.stdout.read(1) == b"\n"

    def close(self):
        with self.process:
            self.process.kill()


SENSORS = {"mqtt": MqttSensor, "zmq": ZmqSensor, "kafka": KafkaSensor}


class Writer(threading.Thread):
    """After each failure it connects to another of `nodes()`."""

    def __init__(self, protocol, stream, nodes):
        super().__init__(daemon=True)
        self.protocol, self.stream, self.nodes = protocol, stream, nodes
        self.stopping = threading.Event()
        self.start()

    def run(self):
        while not self.stopping.wait(PAUSE_S):
            running = [node for node in self.nodes() if node.running()]
            try:
                if running:
                    self._write_with(SENSORS[self.protocol](random.choice(running), self.stream.name))
            except OSError:
                continue

    def _write_with(self, sensor):
        try:
            while not self.stopping.wait(PAUSE_S):
                number = self.stream.take()
                if not sensor.write(str(number % KEYS), f"{self.stream.name}-{number}"):
                    return
                self.stream.acknowledge(number)
        finally:
            sensor.close()

    def stop(self):
        self.stopping.set()
        self.join()
