"""The two rolling procedures of docs/reference/security.md, under load: securing a mesh, and replacing its key."""

import random
from types import SimpleNamespace

from .following import FollowingLoad, FollowingReader, check_log
from .node import BIN, wait_until
from .stream import check_stream_carries_records

LOADED_TOPIC = "load"


class Rollout:
    """Takes a running mesh of three nodes. Each round of restarts has its own random order."""

    def __init__(self, mesh, seed):
        self.mesh = mesh
        self.random = random.Random(seed)
        self.base_options = {node: list(node.options) for node in mesh.nodes}
        self.loads = []
        self.working = []  # the loads that run now, each with its reader
        mesh.create_topic(LOADED_TOPIC, min_insync="2")
        mesh.create_topic("t")

    def secure(self, keys):
        self._change(None, keys, ["--allow-plain"])

    def rotate(self, old_keys, new_keys):
        options = ["--previous-mesh-secret", str(old_keys.mesh.secret_file)]
        options += ["--admin-key", str(old_keys.admin.public_file)]
        self._change(old_keys, new_keys, options)

    def finish(self):
        """Stops the clients, and checks the log at every node. Returns the number of records."""
        while self.working:
            self._stop_oldest_clients()
        return min(check_log(node, self.loads) for node in self.mesh.nodes)

    def _change(self, old_keys, new_keys, transition_options):
        if not self.working:
            self._start_clients(old_keys)
        self._restart_all(new_keys, transition_options)
        self._start_clients(new_keys)
        self._check_working()
        wait_until(self._links_have_current_key, "all links between nodes have moved to the new key")
        self._stop_oldest_clients()
        self._restart_all(new_keys, [])
        self._check_stream()

    def _restart_all(self, keys, options):
        for node in self.random.sample(self.mesh.nodes, len(self.mesh.nodes)):
            assert node.stop() == 0
            node.program, node.keys, node.options = BIN / "sedged", keys, self.base_options[node] + options
            node.start()
            self.mesh.wait_together()
            for topic in (LOADED_TOPIC, "t"):
                self.mesh.wait_in_sync(topic, len(self.mesh.nodes))
            self._check_working()
            if options:
                self._check_stream()

    def _check_working(self):
        for load, reader in self.working:
            load.wait_acknowledged(20)
            reader.wait_complete()

    def _check_stream(self):
        check_stream_carries_records(self.mesh, self.mesh.leader("t"))

    def _start_clients(self, keys):
        """They keep these keys, whatever the nodes are given later."""
        view = SimpleNamespace(nodes=[SimpleNamespace(address=node.address, keys=keys) for node in self.mesh.nodes])
        load = FollowingLoad(view, LOADED_TOPIC, patience_s=0.5)
        self.loads.append(load)
        self.working.append((load.start(), FollowingReader([load]).start()))

    def _stop_oldest_clients(self):
        load, reader = self.working.pop(0)
        load.stop()
        reader.wait_complete().stop()

    def _links_have_current_key(self):
        def count(port, protection):
            name = f'sedge_connections_established{{port="{port}",protection="{protection}"}}'
            return sum(node.metric(name) for node in self.mesh.nodes)

        return all(
            count(port, "current_key") and not count(port, "plain") and not count(port, "previous_key")
            for port in ("peer", "stream")
        )
