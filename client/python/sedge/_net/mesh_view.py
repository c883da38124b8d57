"""What the client knows of the nodes and the leaders, and the task that keeps it current.

The view is refreshed after a response that hints at a leader change, when a channel is quiet or lost, and every few
seconds, because a former leader forwards requests without saying so, and topics grow. An idle client asks too, less
often, because the nodes that it knows may all be removed in time.
"""

import asyncio
import contextlib
import functools
from collections.abc import Callable
from time import monotonic
from typing import NamedTuple

from .._runtime.logs import log
from .._runtime.pacing import Signal, spawn
from .._wire import limits
from .._wire.fields import Fields
from .._wire.messages import Outcome
from ..errors import ProtocolError, SedgeError, UnreachableError
from ..records import TopicPartition
from .addresses import to_endpoint
from .channel import Channel
from .pool import Pool

_REFRESH_S = 3.0
_REFRESH_PER_PARTITION_S = 0.002  # added for large topics, whose metadata is large
_LONGEST_REFRESH_S = 30.0
_REFRESH_IDLE_S = 9.0
_REFRESH_INCOMPLETE_S = 1.0  # while a partition has no leader, or the node sees no majority
_MIN_INTERVAL_S = 0.1
_ASK_ANOTHER_AFTER_S = 0.7  # by then the silent channel counts as quiet
_TIMEOUT_S = 10.0


ShapeWatcher = Callable[[str, bytes, int], None]
"""Gets the name, the id and the number of partitions of a topic."""


class Node(NamedTuple):
    name: str
    endpoint: str
    is_down: bool
    is_voter: bool


class MeshView:
    def __init__(self, pool: Pool) -> None:
        self._pool = pool
        self._nodes: dict[str, Node] = {}
        self._leaders: dict[str, list[str | None]] = {}  # has an entry for each topic in use
        self._watchers: dict[str, ShapeWatcher] = {}
        self._asked_at = 0.0
        self._is_complete = self._is_doubted = self._is_used = self._is_stopped = False
        self._asked: Channel | None = None
        self._changed = Signal()
        self._task: asyncio.Task[None] | None = None

    def leader(self, partition: TopicPartition) -> Node | None:
        leaders = self._leaders.get(partition.topic)
        if leaders is None:
            leaders = self._leaders[partition.topic] = []
            self.doubt()
        name = leaders[partition.partition] if partition.partition < len(leaders) else None
        node = self._nodes.get(name or "")
        return None if node is None or node.is_down else node

    def watch(self, topic: str, watcher: ShapeWatcher) -> None:
        """Calls `watcher` after every refresh."""
        self._watchers[topic] = watcher
        self._leaders.setdefault(topic, [])

    def on_use(self) -> None:
        self._is_used = True

    def on_connected(self, channel: Channel) -> None:
        if not self._nodes:
            self._ask(channel)  # ahead of all other requests, so that the client never depends on one node after them
        self.doubt()

    def doubt(self) -> None:
        self._is_doubted = True
        self._changed.notify()
        if self._task is None and not self._is_stopped:
            self._task = spawn(self._keep_current())

    def stop(self) -> None:
        self._is_stopped = True

    async def _keep_current(self) -> None:
        while True:
            if not self._is_doubted:
                partitions = sum(map(len, self._leaders.values()))
                usual = min(_REFRESH_S + _REFRESH_PER_PARTITION_S * partitions, _LONGEST_REFRESH_S)
                await self._changed.wait(usual if self._is_complete else _REFRESH_INCOMPLETE_S)
            self._pool.close_idle()
            if self._is_doubted or self._is_used or monotonic() >= self._asked_at + _REFRESH_IDLE_S:
                self._is_doubted = self._is_used = False
                await self._refresh()
                await asyncio.sleep(_MIN_INTERVAL_S)

    async def _refresh(self) -> None:
        if self._nodes and not self._pool.channels and not self._is_stopped:
            with contextlib.suppress(SedgeError):  # no request may come that would connect again
                await self._pool.wait_for_home(_TIMEOUT_S)
        talking = [channel for channel in self._pool.channels.values() if not channel.is_quiet]
        connected = [channel for channel in talking if not channel.is_isolated]
        if not connected and self._pool.channels:
            self._pool.dial_any()  # another node can tell what became of these
        if not talking:
            return
        # Isolated nodes are asked in turn, to find the first that has rejoined the majority.
        channel = connected[0] if connected else min(talking, key=lambda each: (each is self._asked, each.used_at))
        await asyncio.wait([self._ask(channel)], timeout=_ASK_ANOTHER_AFTER_S)

    def _ask(self, channel: Channel) -> asyncio.Future[Outcome]:
        self._asked, self._asked_at = channel, monotonic()
        if self._leaders:
            pending = channel.request("metadata", {"topics": list(self._leaders)}, _TIMEOUT_S)
        else:
            pending = channel.request("cluster_info", {}, _TIMEOUT_S)
        pending.add_done_callback(functools.partial(self._on_response, channel))
        return pending

    def _on_response(self, channel: Channel, pending: asyncio.Future[Outcome]) -> None:
        outcome = pending.result()
        self._is_complete = False
        if isinstance(outcome, SedgeError):
            return
        try:
            self._learn_nodes(channel, outcome.fields)
            self._learn_leaders(outcome.fields)
        except (ProtocolError, ValueError) as error:
            log.debug("%s: ignoring its metadata: %s", channel, error)
            return
        has_leaders = all(leaders and all(leaders) for leaders in self._leaders.values())
        self._is_complete = has_leaders and not channel.is_isolated

    def _learn_nodes(self, source: Channel, fields: Fields) -> None:
        nodes = [_decode_node(each) for each in fields.children("nodes")[: limits.NODES]]
        self._nodes = {node.name: node for node in nodes}
        voters = [node for node in nodes if node.is_voter]
        source.is_isolated = bool(voters) and 2 * sum(not node.is_down for node in voters) <= len(voters)
        for node in nodes:
            self._pool.addresses.learn(node.endpoint, node.name, node.is_down)
            channel = self._pool.channels.get(node.name)
            if channel is None or channel is source:
                continue
            if node.is_down and channel.is_quiet:
                channel.close(UnreachableError(f"{channel}: the mesh reports it as dead"))
            elif not node.is_down and not source.is_isolated:
                channel.is_isolated = False

    def _learn_leaders(self, fields: Fields) -> None:
        for topic in fields.children("topics"):
            if (name := topic.get("name", str)) in self._leaders:
                self._leaders[name] = [each.optional("leader", str) for each in topic.children("partitions")]
                if watcher := self._watchers.get(name):
                    watcher(name, topic.get("id", bytes), len(self._leaders[name]))


def _decode_node(fields: Fields) -> Node:
    endpoint = to_endpoint("tcp://" + fields.get("address", str).removeprefix("tcp://"))
    is_down = fields.get("state", str) in ("dead", "left")
    return Node(fields.get("name", str), endpoint, is_down, fields.get("voter", bool))
