"""The nodes of one workload, and what its steps cost them."""

import contextlib
import os
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from harness import Keys, Node, Nodes
from mqtt_support import with_mqtt


class Cost(NamedTuple):
    seconds: float
    node_cpu_s: float


class Rig:
    def __init__(self, folder: Path) -> None:
        self.folder, self.nodes = folder, Nodes(folder)
        self.costs: dict[str, Cost] = {}

    def start(self, name: str = "node", *, is_secured: bool = False) -> Node:
        """A node with an MQTT port. It does not poll, because that would count as its processor time."""
        node: Node = self.nodes.make(name, keys=Keys(self.folder / f"{name}.keys") if is_secured else None)
        with_mqtt(node, "--busy-poll", "false").start()
        return node

    @contextlib.contextmanager
    def timed(self, step: str) -> Iterator[None]:
        cpu_s, began = self._cpu_s(), time.perf_counter()
        yield
        seconds, cpu_s = time.perf_counter() - began, self._cpu_s() - cpu_s
        self.costs[step] = Cost(seconds, cpu_s)

    def _cpu_s(self) -> float:
        fields = ((node.proc / "stat").read_text().split()[13:15] for node in self.nodes.made)
        return sum(int(each) for pair in fields for each in pair) / os.sysconf("SC_CLK_TCK")
