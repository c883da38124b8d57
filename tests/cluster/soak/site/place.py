"""The nodes of the hub or of a site, and what an operator does to them."""

import json
import shutil
from collections import defaultdict

from harness import Mesh, Sedge, wait_until
from harness.node import BIN
from kafka_support import with_kafka
from mqtt_support import with_mqtt

RULES = """
[[mqtt_rule]]
filter = "tele/#"
topic = "telemetry"

[[mqtt_rule]]
filter = "cmd/#"
topic = "commands"
"""


class Place(Mesh):
    """A place with keys has only the native port."""

    def __init__(self, made, name, count, program, keys=None):
        self.made, self.name, self.keys, self.program = made, name, keys, program
        self.size, self.named_so_far = count, 0
        self.nodes = [self.new_node() for _ in range(count)]
        self.found()

    @property
    def sedge(self):
        return Sedge(*self.running())

    def new_node(self, name=None):
        self.named_so_far += 1
        node = self.made.make(f"{self.name}-{self.named_so_far}", keys=self.keys)
        node.program = self.program
        node.options = ["--name", name or f"n{self.named_so_far}", "--segment-bytes", "8MB", "--max-disk", "120MB"]
        node.options += ["--replace-voter", "4s", "--default-replicas", str(self.size)]
        if not self.keys:
            rules = self.made.folder / "rules.toml"
            rules.write_text(RULES)
            with_kafka(with_mqtt(node, "--config", str(rules)))
        return node

    def join(self, node, members):
        if "--join" in node.options:
            at = node.options.index("--join")
            del node.options[at : at + 2]
        if others := [each.address for each in members if each is not node]:
            node.options += ["--join", ",".join(others)]
        return node

    def found(self):
        """Starts a new mesh on empty disks."""
        for node in self.nodes:
            shutil.rmtree(node.data, ignore_errors=True)
            self.join(node, [] if node is self.nodes[0] else self.nodes[:1])
        self.start()
        for node in self.nodes:
            self.join(node, self.nodes)

    def kill(self):
        for node in self.nodes:
            node.kill()

    def start_all(self):
        for node in self.nodes:
            node.spawn()
        for node in self.nodes:
            node.wait_ready()

    def roll(self, change=lambda node: None):
        for node in self.nodes:
            assert node.stop() == 0
            change(node)
            Sedge(node.start()).run("cluster", "wait")

    def upgrade(self):
        self.program = BIN / "sedged"
        self.roll(lambda node: setattr(node, "program", self.program))

    def copy_disks(self, folder):
        copies = {}
        self.roll(lambda node: copies.update({node: shutil.copytree(node.data, folder / node.data.name)}))
        return copies

    def records(self, topic):
        done = self.sedge.run("--json", "consume", topic, "-e", ok=False)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def logs(self, topics):
        """The values of each partition."""
        logs = defaultdict(list)
        for topic in topics:
            for each in self.records(topic):
                logs[topic, each["partition"]].append(each["value"])
        return logs

    def partitions(self, topic):
        return len(self.sedge.json("topic", "describe", topic)["partitions"])

    def problems(self, but=()):
        health = self.sedge.health()
        return [] if health["healthy"] else [each for each in health["problems"] if each["kind"] not in but]

    def wait_for_problem(self, kind, patience_s):
        wait_until(lambda: self.sedge.advice(kind), f"the health of {self.name} names {kind}", patience_s)
