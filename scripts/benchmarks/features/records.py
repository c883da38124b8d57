"""Workloads of many small records, and of one large record."""

import json
import random
import subprocess
import urllib.request

import zmq

from harness import Node, Sedge, wait_until
from mqtt_wire import PUBACK, PUBLISH, Wire, publish

from .fleet import stored_records
from .rig import Rig

PAGE_RECORDS = 1_000
HTTP_PORT_OFFSET = 79


def http(node: Node, path: str) -> bytes:
    with urllib.request.urlopen(f"http://127.0.0.1:{node.port + HTTP_PORT_OFFSET}/api/v1{path}") as response:
        return bytes(response.read())


def small_records(rig: Rig, count: int) -> None:
    site, hub = rig.start("site"), rig.start("hub")
    sedge, draw = Sedge(site), random.Random(count)
    sedge.run("topic", "create", "t")
    lines = (f'plant/s{draw.randrange(count // 10)}:{{"id":"{draw.randbytes(45).hex()}"}}\n' for _ in range(count))
    sedge.run("produce", "t", "-K", ":", stdin="".join(lines).encode())
    with rig.timed("`consume -g` into a pipe"):
        sedge.run("consume", "t", "-g", "g", "-e")
    with rig.timed("`consume --output frames`"):
        sedge.run("consume", "t", "-e", "--output", "frames")
    with rig.timed("`kv list`"):
        sedge.run("kv", "list", "t")
    with rig.timed("HTTP reads pages of 1,000"):
        cursor = "earliest"
        for _ in range(count // PAGE_RECORDS):
            cursor = json.loads(http(site, f"/topics/t/records?limit={PAGE_RECORDS}&offset={cursor}"))["next"]
    with zmq.Context() as context, context.socket(zmq.PULL) as reader:
        address = f"tcp://127.0.0.1:{reader.bind_to_random_port('tcp://127.0.0.1')}"
        words = ("replay", "t", "--connect", address, "--socket", "push", "--speed", "max")
        with rig.timed("`replay --speed max` to Python"), sedge.spawn(*words, stdout=subprocess.DEVNULL):
            for _ in range(2 * count):
                reader.recv()
    with rig.timed("A link with `--key-prefix`"):
        sedge.run("link", "create", "up", "--remote", hub.address, "--push", "t", "--key-prefix", "oslo/", "--no-wait")
        wait_until(lambda: stored_records(site) == count, "the copy")


def large_record(rig: Rig, kilobytes: int) -> None:
    node = rig.start()
    sedge, image = Sedge(node), random.randbytes(kilobytes * 1_000)
    sedge.run("topic", "create", "t")
    with rig.timed("One record through the command line and back"):
        sedge.run("produce", "t", "--input", "raw", stdin=image)
        sedge.run("consume", "t", "-e")
    sedge.run("mqtt", "rule", "add", "image", "t")
    camera, viewer = Wire(node).connected(), Wire(node).connected()
    viewer.subscribed("image")
    with rig.timed("The same through MQTT"):
        camera.send(publish("image", image, 1)).expect(PUBACK)
        viewer.expect(PUBLISH)
