"""A node with --max-memory 64MB gets large messages at every port, while readers stall at every port. It stays within
that memory, and each reader gets every message once it reads again."""

import concurrent.futures
import contextlib
import os
import threading

import zmq

import kafka_wire
import mqtt_wire
from harness import Client, Sedge
from harness.plain import Sockets, add_entry
from http_client import Api
from kafka_support import with_kafka
from mqtt_support import with_mqtt

from .figures import Row

MAX_MEMORY_MB, ROUNDS, WRITERS, STALLED = 64, 3, 6, 8
LARGE_BYTES, PICTURE_BYTES = 3_000_000, 900_000  # MQTT and HTTP take less than the other ports
TOPIC, NAME_BYTES = "mqtt", 16


def message(size):
    """It begins with its name."""
    return os.urandom(size // 2).hex().encode()


class Writers:
    """Each method stores one message, and returns it."""

    def __init__(self, node, sockets):
        self.node, self.sockets = node, sockets
        self.address = add_entry(node, "in", "rep in", topic=TOPIC)

    def native(self):
        Sedge(self.node).run("produce", TOPIC, "-k", "a", "--input", "raw", stdin=(value := message(LARGE_BYTES)))
        return value

    def zeromq(self):
        socket = self.sockets.open(zmq.REQ, self.address)
        socket.send_multipart([b"a", value := message(LARGE_BYTES)])
        assert socket.recv() == b"OK"
        return value

    def mqtt(self):
        with contextlib.closing(mqtt_wire.Wire(self.node).connected()) as wire:
            wire.send(mqtt_wire.publish("a", value := message(PICTURE_BYTES), qos=1))
            assert wire.outcome(mqtt_wire.PUBACK) == 0
        return value

    def kafka(self):
        with contextlib.closing(kafka_wire.Wire(self.node)) as wire:
            assert wire.produce(TOPIC, kafka_wire.batch(kafka_wire.records(value := message(LARGE_BYTES)), 1))[0] == 0
        return value

    def http(self):
        value = message(PICTURE_BYTES)
        while True:
            with contextlib.suppress(ConnectionError):  # the refusal may come before the body has left
                if (status := Api(self.node).request("POST", f"/topics/{TOPIC}/records?key=a", value)[0]) != 503:
                    assert status == 200
                    return value


def stall_requests(node, stack):
    """Clients that ask for records, and read no response."""
    for number in range(STALLED):
        deaf = stack.enter_context(Client(node))
        deaf.socket.disconnect(f"tcp://{node.address}")
        deaf.socket.rcvhwm, deaf.socket.rcvbuf = 1, 4096
        deaf.socket.connect(f"tcp://{node.address}")
        kafka = stack.enter_context(contextlib.closing(kafka_wire.Wire(node)))
        for offset in range(number, number + 4):
            deaf.send("fetch", topic=TOPIC, partition=0, offset=offset)
            kafka.socket.sendall(kafka_wire.frame(kafka_wire.FETCH, 4, kafka_wire.fetch_body(TOPIC, offset)))
        api = Api(node)
        stack.callback(api.connection.close)
        api.send("GET", f"/topics/{TOPIC}/records?partition=0&offset={number}")


def read_mqtt(node, client_id, wanted):
    """A device that the node has disconnected connects again."""
    names = set()
    while not wanted <= names:
        with contextlib.closing(mqtt_wire.Wire(node).connected(client_id, persistent=True)) as wire:
            while not wanted <= names and (packet := wire.receive()):
                at = 2 + int.from_bytes(packet.body[:2])
                wire.send(mqtt_wire.acknowledge(mqtt_wire.PUBACK, int.from_bytes(packet.body[at : at + 2])))
                names.add(packet.body[at + 3 + packet.body[at + 2] :][:NAME_BYTES])
    return names


def crowded(nodes, _options):
    node = with_mqtt(with_kafka(nodes.make(options=["--max-memory", f"{MAX_MEMORY_MB}MB"]))).start()
    Sedge(node).run("topic", "create", TOPIC)
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(64) as pool:
        sockets = stack.enter_context(contextlib.closing(Sockets()))
        writers, deaf = Writers(node, sockets), {"rcvhwm": 1, "rcvbuf": 4096}
        addresses = [add_entry(node, f"work{each}", "push", topic=TOPIC) for each in range(STALLED)]
        live_address = add_entry(node, "live", "pub", topic=TOPIC)
        idle_mb = peak_mb = node.memory_kb() / 1024
        workers = [sockets.open(zmq.PULL, address, rcvhwm=1) for address in addresses]
        devices = [f"device{each}" for each in range(STALLED)]
        for device in devices:
            wire = stack.enter_context(contextlib.closing(mqtt_wire.Wire(node).connected(device, persistent=True)))
            wire.subscribed("#", qos=1)
        is_over, sent = threading.Event(), set()

        def watch():
            nonlocal peak_mb
            while not is_over.wait(0.005):
                peak_mb = max(peak_mb, node.memory_kb() / 1024)

        pool.submit(watch)
        try:
            for _ in range(ROUNDS):
                sockets.open(zmq.SUB, live_address, subscribe=b"", **deaf)
                kinds = [writers.native, writers.zeromq, writers.mqtt, writers.kafka, writers.http]
                sent |= set(pool.map(lambda write: write()[:NAME_BYTES], kinds * WRITERS))
                stall_requests(node, stack)
            got = [
                pool.submit(lambda worker: {worker.recv_multipart()[-1][:NAME_BYTES] for _ in sent}, each)
                for each in workers
            ]
            got += [pool.submit(read_mqtt, node, each, sent) for each in devices]
            stored = [each.encode()[:NAME_BYTES] for each in Sedge(node).lines("consume", TOPIC, "-e")]
            whole = sum(each.result() == sent for each in got)
        finally:
            is_over.set()
    return [
        Row(
            "memory",
            f"{peak_mb:.0f} MB, of which {idle_mb:.0f} when idle",
            f"{MAX_MEMORY_MB} MB more",
            peak_mb - idle_mb <= MAX_MEMORY_MB,
        ),
        Row("stored", f"{len(stored)} messages", f"the {len(sent)} that were sent", sorted(stored) == sorted(sent)),
        Row("stalled readers", f"{whole} got every message later", f"all {len(got)}", whole == len(got)),
    ]


WORK = {"crowded": crowded}
