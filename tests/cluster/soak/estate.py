"""A secured hub and its sites, with telemetry going up and commands coming down, and the model of what must arrive."""

import json
import queue
from collections import Counter, defaultdict

from harness import Keys, Mesh, Sedge, wait_until
from harness.users import add_user
from link_support import remote_options
from mqtt_support import V311, Device, with_mqtt

SETTLE_S = 120
SENSORS = 3


def records(node, topic):
    done = Sedge(node).run("--json", "consume", topic, "-e", ok=False)
    return [json.loads(line) for line in done.stdout.splitlines()]


class Site:
    def __init__(self, name, nodes, hub):
        self.name, self.nodes, self.hub = name, nodes, hub
        self.keys = add_user(hub.nodes, name, [("manage", "topic", f"{name}.*"), ("read", "topic", "commands")])
        self.readings = []  # that were acknowledged
        self.door = Device(f"door-{name}", V311, expiry_s=3_600)
        self.heard = []
        self.may_repeat = 0  # so many commands: the site has gone back to a time before them
        self.sedge.run("mqtt", "rule", "add", "tele/#", "telemetry")
        self.sedge.run("mqtt", "rule", "add", "cmd/#", "commands")
        self.door.connect(nodes[0]).subscribe("cmd/#", 2).disconnect()
        self.link()

    @property
    def sedge(self):
        return Sedge(*self.nodes)

    def link(self):
        remotes = ",".join(node.address for node in self.hub.nodes)
        common = ["--remote", remotes, *remote_options(self.keys), "--no-wait"]
        self.sedge.run("link", "create", "up", *common, "--push", "telemetry*", "--as", self.name + ".{topic}")
        self.sedge.run("link", "create", "down", *common, "--pull", "commands")

    def measure(self, node, count):
        device = Device(version=V311).connect(node)
        for _ in range(count):
            number = len(self.readings)
            device.publish(f"tele/{number % SENSORS}", str(number))
            self.readings.append(str(number))
        device.disconnect()

    def at_hub(self):
        """The values of each partition of the site's topics at the hub."""
        logs = defaultdict(list)
        for topic in (f"{self.name}.telemetry", f"{self.name}.telemetry2"):
            for each in records(self.hub.nodes[0], topic):
                logs[topic, each["partition"]].append(each["value"])
        return list(logs.values())

    def check_readings(self):
        def arrived():
            return Counter(value for log in self.at_hub() for value in log)

        wait_until(lambda: set(self.readings) <= set(arrived()), f"the readings of {self.name}", self.hub.patience_s)
        assert arrived() == Counter(self.readings), f"the hub has readings of {self.name} twice"
        for log in self.at_hub():
            assert log == sorted(log, key=int), f"the hub has readings of {self.name} out of order"

    def check_commands(self, node, commands):
        assert self.door.connect(node).has_session, f"the door of {self.name} has lost its session"
        while commands and self.heard[-1:] != commands[-1:]:
            try:
                command = self.door.messages.get(timeout=self.hub.patience_s).payload.decode()
            except queue.Empty:
                raise AssertionError(f"the door of {self.name} lacks commands") from None
            if command in self.heard:
                self.may_repeat -= 1
                assert self.may_repeat >= 0, f"the door of {self.name} gets command {command} twice"
            else:
                self.heard.append(command)
        assert self.heard == commands, f"the door of {self.name} has missed commands, or their order"
        self.door.unsubscribe("nothing")  # the node has handled the acknowledgements before it
        self.door.disconnect()


class Estate:
    """Two sites of one node, and one of three."""

    def __init__(self, nodes):
        self.made = nodes
        self.hub = self._mesh("hub", 3, Keys(nodes.folder / "hub-keys"))
        self.hub.patience_s = SETTLE_S
        self.hub.create_topic("commands")
        self.commands = []
        sizes = {"north": 1, "south": 1, "plant": 3}
        self.sites = [Site(name, self._mesh(name, size).nodes, self.hub) for name, size in sizes.items()]

    def _mesh(self, prefix, count, keys=None):
        mesh = Mesh(lambda name: self.made.make(f"{prefix}-{name}", keys=None), count, ["--max-disk", "1GB"], keys=keys)
        for node in [] if keys else mesh.nodes:
            with_mqtt(node)
        return mesh.start()

    def new_node(self, like):
        node = self.made.make(f"node-{len(self.made.made)}", keys=None)
        node.options = ["--name", like.options[1], "--segment-bytes", "16MB"]
        return with_mqtt(node)

    def work(self, draw):
        for site in self.sites:
            site.measure(draw.choice(site.nodes), draw.randint(1, 20))
        new = [str(len(self.commands) + number) for number in range(draw.randint(1, 5))]
        lines = "".join(f"cmd/door={each}\n" for each in new)
        Sedge(*self.hub.nodes).run("produce", "commands", "-K", "=", stdin=lines.encode())
        self.commands += new

    def check(self, draw):
        """All has arrived, once and in order, and every mesh has returned to green by itself."""
        for site in self.sites:
            site.check_readings()
            site.check_commands(draw.choice(site.nodes), self.commands)
        for nodes in (self.hub.nodes, *(site.nodes for site in self.sites)):
            try:
                wait_until(lambda nodes=nodes: Sedge(*nodes).health()["healthy"], "health", SETTLE_S)
            except AssertionError:
                raise AssertionError(f"not healthy: {Sedge(*nodes).health()['problems']}") from None
