"""Several nodes as one mesh."""

from .client import Client, RequestFailed
from .journal import stored_log
from .node import wait_until


class Mesh:
    """Nodes n1, n2, ...; all but the first join the first."""

    def __init__(self, new_node, count, options=(), segment_bytes="16MB", keys=None):
        self.nodes = []
        for i in range(count):
            node = new_node(name=f"n{i + 1}")
            node.keys = keys or node.keys
            node.options = ["--name", f"n{i + 1}", "--segment-bytes", segment_bytes, *options]
            if i > 0:
                node.options += ["--join", self.nodes[0].address]
            self.nodes.append(node)

    def move_to(self, net):
        """Before the start: each node to a place of its own in that network."""
        for place, node in enumerate(self.nodes, start=1):
            net.place(node, place)
            if "--join" in node.options:
                node.options[node.options.index("--join") + 1] = self.nodes[0].address
        return self

    def start(self):
        self.nodes[0].start()
        for node in self.nodes[1:]:
            node.spawn()
        for node in self.nodes[1:]:
            node.wait_ready()
        self.wait_together()
        return self

    def wait_together(self):
        """Every running node sees all running nodes alive, and as many vote as should."""
        running = self.running()
        wanted = len(running) if len(running) % 2 else len(running) - 1

        def together():
            for node in running:
                infos = self.info(node)
                alive = [each for each in infos if each["state"] == "alive"]
                if len(alive) < len(running) or sum(each["voter"] for each in infos) < min(wanted, 5):
                    return False
            return True

        wait_until(together, "the mesh comes together")

    def wait_for_feature_level(self):
        """A new mesh begins at level 1, and rises once every member is known."""
        wait_until(lambda: any(" feature_level " in node.log() for node in self.nodes), "the mesh has its feature level")

    def running(self):
        return [node for node in self.nodes if node.running()]

    @staticmethod
    def info(node):
        with Client(node) as client:
            return client.request("cluster_info").fields["nodes"]

    def named(self, name):
        return next(node for node in self.nodes if node.options[1] == name)

    def describe(self, topic, asked=None):
        """What a node says of a topic, as soon as it can: one that has just started does not know of all."""
        def answer(client):
            try:
                return client.request("describe_topic", topic=topic).fields["topic"]
            except RequestFailed as failure:
                if failure.error != "not_leader":
                    raise
                return None

        with Client(asked or self.running()[0]) as client:
            return wait_until(lambda: answer(client), f"a node that knows topic {topic}")

    def partition(self, topic, partition=0, asked=None):
        """What a node says of a partition."""
        return next((each for each in self.describe(topic, asked)["partitions"] if each["partition"] == partition), None)

    def leader(self, topic, partition=0, asked=None):
        name = wait_until(lambda: self.partition(topic, partition, asked).get("leader"), f"a leader of {topic}/{partition}")
        return self.named(name)

    def wait_in_sync(self, topic, replicas, partition=0, timeout_s=120):
        for node in self.running():
            wait_until(lambda: len(self.partition(topic, partition, node)["isr"]) == replicas, f"{replicas} replicas of {topic} in sync", timeout_s)

    def create_topic(self, topic, partitions=1, replicas=3, **config):
        with Client(self.running()[0]) as client:
            client.request("create_topic", topic=topic, partitions=partitions, replicas=replicas, config=config)
        for partition in range(partitions):
            self.wait_in_sync(topic, replicas, partition)

    def check_replicas_equal(self, topic, partition=0):
        """Once nothing is written any more: the same bytes on every disk. Returns how many batches there are."""
        topic_id = self.describe(topic)["id"]
        first, *others = [stored_log(node, topic_id, partition) for node in self.nodes]
        assert first, "no batch was found on the disk"
        for node, log in zip(self.nodes[1:], others):
            differing = sorted(base for base in first.keys() | log.keys() if first.get(base) != log.get(base))
            assert not differing, f"{len(differing)} batches of {node.data.name} differ from those of the first node, from offset {differing[0]} on"
        return len(first)
