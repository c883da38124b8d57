"""Real ZeroMQ programs, used as their manuals say. Each has a round of work, and a check of all rounds."""

import importlib
import logging
import subprocess
import sys
import threading
from pathlib import Path

import zmq
from zmq.log.handlers import PUBHandler

from harness import Nodes, Sedge
from harness.plain import add_entry, add_proxy, free_endpoint, runner_of
from link_support import create_link

from .program import PATIENCE_S


def install():
    subprocess.run([Path(__file__).parents[2] / "scripts/setup", "--zmq-programs"], check=True)
    pip = [sys.executable, "-m", "pip", "install", "--quiet"]
    subprocess.run([*pip, "imagezmq==1.2.0", "numpy", "jupyter-client", "ipykernel"], check=True)
    importlib.invalidate_caches()


def in_background(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()


class Cameras:
    """imagezmq's sender at each node of the site, and its hub beyond a link. Neither has a time-out, or pauses."""

    def __init__(self, site):
        self.site, self.stopping = site, threading.Event()
        self.imagezmq, self.numpy = map(importlib.import_module, ("imagezmq", "numpy"))
        nodes = Nodes(site.logs)
        site.at_exit(lambda: nodes.clean_up(show_logs=False))
        hub, address = nodes.make("hub").start(), free_endpoint()
        site.mesh.create_topic("images")
        create_link(site.mesh.nodes[0], "up", hub, "--push", "images")
        self.sent = {node.data.name: 0 for node in site.mesh.nodes}
        self.seen = {name: [] for name in self.sent}
        in_background(self._receive, self.imagezmq.ImageHub(address))
        add_entry(hub, "hub", "req", topic="images", connect=address)
        for name in self.sent:
            address = add_entry(site.mesh.named(name), f"camera-{name}", "rep in", "--node", name, topic="images")
            in_background(self._send, name, self.imagezmq.ImageSender(address))

    def _image(self, number):
        return self.numpy.arange(number, number + 32 * 24, dtype="int32").reshape(24, 32)

    def _send(self, name, sender):
        with sender:  # pyzmq hangs if the garbage collector ends a context that has an open socket
            while not self.stopping.is_set() and sender.send_image(name, self._image(self.sent[name])) == b"OK":
                self.sent[name] += 1

    def _receive(self, hub):
        while True:
            name, image = hub.recv_image()
            self.seen[name].append(int(image[0, 0]) if (image == self._image(image[0, 0])).all() else None)
            hub.send_reply(b"OK")

    def work(self):
        before = dict(self.sent)
        self.site.wait(lambda: all(self.sent[name] > count + 20 for name, count in before.items()), "each camera sends")

    def check(self):
        self.stopping.set()
        self.site.wait(lambda: all(len(self.seen[name]) >= count for name, count in self.sent.items()), "all images")
        for name, numbers in self.seen.items():
            assert all(place == number for place, number in enumerate(numbers)), f"the images of {name} differ"
        return f"{sum(self.sent.values())} images once"


def send_images_through_proxy(site):
    """Raw 1080p frames from imagezmq's senders to its hub, which binds. Each sender gets the hub's own reply."""
    imagezmq, numpy = map(importlib.import_module, ("imagezmq", "numpy"))
    node, address, count = site.mesh.nodes[0], free_endpoint(), 20
    hub = imagezmq.ImageHub(address)
    options = ["--connect", "backend", "--node", node.data.name]
    front, _ = add_proxy(node, "video", "req-rep", *options, backend=address)

    def receive():
        while True:
            name, image = hub.recv_image()
            hub.send_reply(f"{name} {image.shape} {image.sum()}".encode())

    def send(name):
        random = numpy.random.default_rng(len(name))
        with imagezmq.ImageSender(front) as sender:
            for _ in range(count):
                image = random.integers(256, size=(1080, 1920, 3), dtype="uint8")
                matches.append(sender.send_image(name, image) == f"{name} {image.shape} {image.sum()}".encode())

    matches = []
    in_background(receive)
    for name in ("door", "street"):
        in_background(send, name)
    site.wait(lambda: len(matches) == 2 * count, "the hub has answered each frame")
    assert all(matches), "a sender has got another reply"
    return f"{len(matches)} raw 1080p frames answered through a proxy"


class Published:
    """The mesh connects to a publisher, and a subscriber with a group reads at one node."""

    def __init__(self, site, sockets, name, address, node):
        self.site, self.name, self.node, self.expected, self.received = site, name, node, [], []
        site.mesh.create_topic(name)
        add_entry(node, name, "sub", topic=name, connect=address)
        back = add_entry(node, f"{name}-out", "pub", "--node", node.data.name, "-c", f"group={name}", topic=name)
        self.subscriber = sockets.open(zmq.SUB, back, subscribe=b"")

    def work(self):
        runner_of(self.node, self.name)
        for number in range(len(self.expected), len(self.expected) + 20):
            self.expected.append(str(number))
            self.publish(number)
        while self.received[-1:] != self.expected[-1:]:
            self.received += self.texts_of(self.subscriber.recv_multipart())

    def check(self):
        assert self.received == self.expected, f"{self.name}: {self.received}"
        return f"{len(self.expected)} {self.name} once"


class Notebook(Published):
    """A Jupyter kernel's IOPub. The session checks each message's signature."""

    def __init__(self, site, sockets):
        manager = importlib.import_module("jupyter_client.manager")
        self.kernel = manager.KernelManager()
        with (site.logs / "kernel.log").open("w") as log:
            self.kernel.start_kernel(stderr=log)
        site.at_exit(lambda: self.kernel.shutdown_kernel(now=True))
        self.client = self.kernel.client()
        self.client.start_channels(hb=False)  # stop_channels() would wait for that thread without a limit
        site.at_exit(self.client.stop_channels)
        self.client.wait_for_ready(PATIENCE_S)
        self.session = self.client.session.clone()
        assert self.session.auth is not None
        super().__init__(site, sockets, "results", f"tcp://127.0.0.1:{self.kernel.iopub_port}", site.mesh.nodes[0])

    def publish(self, number):
        self.client.execute(f"{number} + 0", store_history=False, reply=True)

    def texts_of(self, frames):
        message = self.session.deserialize(self.session.feed_identities(frames)[1])
        return [message["content"]["data"]["text/plain"]] if message["msg_type"] == "execute_result" else []


class Logger(Published):
    def __init__(self, site, sockets):
        address = free_endpoint()
        self.logger = logging.Logger("plant")
        self.logger.addHandler(PUBHandler(sockets.open(zmq.PUB, bind=address), root_topic="plant"))
        super().__init__(site, sockets, "log-lines", address, site.mesh.nodes[1])

    def publish(self, number):
        self.logger.info("%d", number)

    def texts_of(self, frames):
        assert frames[0] == b"plant.INFO"
        return [frames[1].decode().strip()]


class Radio:
    """GNU Radio's REQ source, which has no time-out."""

    FLOW_GRAPH = """
import sys
from gnuradio import blocks, gr, zeromq
graph, sink = gr.top_block(), blocks.file_sink(1, sys.argv[2])
sink.set_unbuffered(True)
graph.connect(zeromq.req_source(1, 1, sys.argv[1]), sink)
graph.run()
"""

    def __init__(self, site):
        self.site, self.node, self.sent, self.file = site, site.mesh.nodes[2], b"", site.folder / "samples"
        site.mesh.create_topic("samples")
        options = ["--node", self.node.data.name, "-c", "stop_reply="]
        address = add_entry(self.node, "radio", "rep", *options, topic="samples")
        self.file.touch()
        process = subprocess.Popen(["/usr/bin/python3", "-c", self.FLOW_GRAPH, address, self.file])
        site.at_exit(process.wait)
        site.at_exit(process.kill)

    def work(self):
        chunks = [b"%064d" % (len(self.sent) + number) for number in range(50)]
        Sedge(self.node).run("produce", "samples", stdin=b"\n".join(chunks))
        self.sent += b"".join(chunks)
        self.site.wait(lambda: self.file.stat().st_size >= len(self.sent), "GNU Radio has all samples")

    def check(self):
        assert self.file.read_bytes() == self.sent, "GNU Radio's samples differ"
        return f"{len(self.sent)} samples once"
