"""Each kind of reader of the topic "t", behind one face: `values()` is all that it has got so far."""

import contextlib
import queue
import subprocess
import threading

import sedge
import zmq

from harness import Client, Sedge
from harness.plain import add_entry, await_subscription
from http_client import Api
from kafka_support import kcat
from mqtt_support import Device


class Reader:
    """`survives_disk`: its position is not on a node's disk, so it can follow a lone node too."""

    survives_disk = False

    def __init__(self, node, sockets):
        self.node, self.sockets, self.got = node, sockets, []
        self.start()

    def start(self):
        pass

    def values(self):
        self.got += self.read()
        return self.got

    def close(self):
        pass


class Threaded(Reader):
    def start(self):
        self.queue, self.is_closed = queue.SimpleQueue(), False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def read(self):
        return [self.queue.get() for _ in range(self.queue.qsize())]


class RunningCommand(Threaded):
    survives_disk = True

    def start(self):
        self.process = Sedge(self.node).spawn(
            "consume", "t", "-g", "running", stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        )
        super().start()

    def run(self):
        for line in self.process.stdout:
            self.queue.put(line.strip())

    def close(self):
        self.process.kill()
        self.thread.join()
        self.process.communicate()


class ReturningCommand(Reader):
    def read(self):
        return Sedge(self.node).run("consume", "t", "-g", "returning", "-e", ok=False).stdout.split()


class RunningPython(Threaded):
    survives_disk = True

    def run(self):
        with sedge.Consumer(self.node.address, "t", group="python") as consumer:
            while not self.is_closed:
                with contextlib.suppress(sedge.SedgeError):
                    for record in consumer.poll(0.1):
                        self.queue.put(record.value)

    def close(self):
        self.is_closed = True
        self.thread.join()


class ReturningPython(Reader):
    def read(self):
        with sedge.Consumer(self.node.address, "t", group="python-returning") as consumer:
            values = [record.value for record in consumer.poll(2)]
            consumer.commit()
        return values


class HttpCursor(Reader):
    survives_disk = True
    cursor = "earliest"

    def read(self):
        status, page = Api(self.node).request("GET", f"/topics/t/records?offset={self.cursor}&limit=7")
        if status != 200:
            return []
        self.cursor = page["next"]
        return [each["value"].encode() for each in page["records"]]


class HttpGroup(Reader):
    def read(self):
        api = Api(self.node)
        status, page = api.request("GET", "/topics/t/records?group=web&limit=7")
        if status != 200:
            return []
        api.ok("POST", f"/groups/web/commit?topic=t&next={page['next']}")
        return [each["value"].encode() for each in page["records"]]


class KafkaGroup(Reader):
    def read(self):
        return kcat(self.node, "-G", "kafka", "-X", "auto.offset.reset=earliest", "-e", "-q", "t").stdout.split()


class ZmqPull(Reader):
    def start(self):
        endpoint = add_entry(self.node, "pull", "push", "--node", self.node.options[1])
        self.socket = self.sockets.open(zmq.PULL, endpoint)

    def read(self):
        values = []
        while self.socket.poll(50):
            values.append(self.socket.recv_multipart()[-1])
        return values


class ZmqSub(ZmqPull):
    def start(self):
        endpoint = add_entry(self.node, "sub", "pub", "--node", self.node.options[1])
        self.socket = self.sockets.open(zmq.SUB, endpoint, subscribe=b"")
        with Client(self.node) as client:
            await_subscription(client, self.socket)


class MqttSubscriber(Reader):
    def start(self):
        self.device = Device("live").connect(self.node).subscribe("plant/#")

    def read(self):
        return [self.device.next().payload for _ in range(self.device.messages.qsize())]

    def close(self):
        self.device.disconnect()


READERS = [
    ZmqSub,
    ZmqPull,
    RunningCommand,
    ReturningCommand,
    RunningPython,
    ReturningPython,
    HttpCursor,
    HttpGroup,
    KafkaGroup,
    MqttSubscriber,
]
