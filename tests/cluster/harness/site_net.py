"""A Net of boxes as a site has them: the nodes listen on all addresses, single paths break, and addresses change."""

import contextlib
from types import SimpleNamespace

import pytest

from .mesh import Mesh
from .net import PORT, Net, ip, network_missing
from .node import Node, Nodes, wait_until
from .sedge import Sedge

MQTT_PORT = 1883
UNUSED_MAC = "02:00:00:00:00:01"


def mqtt_at(host):
    """Stands for a node in the calls of the tests' MQTT clients."""
    return SimpleNamespace(options=["--mqtt-listen", f"{host}:{MQTT_PORT}"])


def wait_healthy(mesh):
    for box in mesh.nodes:
        wait_until(
            lambda box=box: Sedge(box).run("cluster", "health", ok=False).returncode == 0, f"{box.name} is healthy"
        )


class Box(Node):
    def __init__(self, data, place):
        super().__init__(data, port=PORT)
        self.name, self.place = self.data.name, place

    @property
    def host(self):
        return self.address.split(":")[0]

    def command(self, *more):
        words = super().command(*more)
        words[words.index("--listen") + 1] = "0.0.0.0"
        return words

    def is_ready(self):
        return self.run_to_end("--ready").returncode == 0


class SiteNet(Net):
    def __init__(self, count, folder):
        if reason := network_missing():
            pytest.skip(reason)
        super().__init__(count)
        self._boxes = Nodes(folder)

    def start_mesh(self, count, *options, keys=None):
        """At the next free places. An open mesh has MQTT ports."""
        folder = self._boxes.folder / f"mesh{len(self._boxes.made)}"
        folder.mkdir()
        mqtt = [] if keys else ["--mqtt-listen", f"0.0.0.0:{MQTT_PORT}"]
        options = ["--bootstrap-expect", str(count), "--default-replicas", str(count), *mqtt, *options]
        mesh = Mesh(lambda name: self._add_box(folder / name), count, options, keys=keys)
        mesh.nodes[0].options += ["--join", mesh.nodes[0].address]
        for box in mesh.nodes:
            box.options += [word for other in mesh.nodes[1:] for word in ("--join", other.address)]
            box.spawn()
        for box in mesh.nodes:
            box.wait_ready()
        mesh.wait_together()
        return mesh

    def _add_box(self, data):
        box = Box(data, len(self._boxes.made) + 1)
        self._boxes.made.append(box)
        return self.place(box, box.place)

    def ip_at(self, place, *words):
        return ip("-n", self.space(place), *words).stdout.decode()

    @contextlib.contextmanager
    def losing_packets(self, *paths):
        """Each path is (sender, receiver). Its unicast packets vanish without an error; multicast passes."""
        for sender, receiver in paths:
            self.ip_at(sender.place, "neighbour", "replace", receiver.host, "lladdr", UNUSED_MAC, "dev", "eth0")
        yield
        for sender, receiver in paths:
            self.ip_at(sender.place, "neighbour", "del", receiver.host, "dev", "eth0")

    @contextlib.contextmanager
    def blocking_connections(self, caller, called):
        """As a firewall on one side: the connections that `called` makes to `caller` still work."""
        rule = ["to", called.host, "ipproto", "tcp", "dport", f"{PORT}-{PORT + 2}", "blackhole"]
        self.ip_at(caller.place, "rule", "add", *rule)
        yield
        self.ip_at(caller.place, "rule", "del", *rule)

    def renumber(self, boxes, hosts):
        """All lose their addresses before any gets its new one."""
        for box in boxes:
            self.ip_at(box.place, "-4", "address", "flush", "dev", "eth0")
        for box, host in zip(boxes, hosts, strict=True):
            self.ip_at(box.place, "address", "add", f"{host}/24", "dev", "eth0")
            box.address = f"{host}:{PORT}"
        for place in range(self.count + 1):
            self.ip_at(place, "neighbour", "flush", "dev", "eth0")

    def clean_up(self):
        try:
            self._boxes.clean_up()
        finally:
            super().clean_up()
