"""Chooses the node for each request, and retries.

Any node can take any request, because it forwards what it cannot serve. A request for a partition goes straight to
the leader once a channel to it is open, and through the home node until then. Going direct saves a hop, and no request
ever waits for it.
"""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass
from time import monotonic

from .._runtime.pacing import Backoff
from .._wire.messages import Response, restate
from ..errors import RetriableError, SedgeError, TimedOutError, UnknownTopicError, UnreachableError
from ..records import TopicPartition
from .channel import Channel
from .keys import Keys
from .mesh_view import MeshView, ShapeWatcher
from .pool import Pool

REQUEST_TIMEOUT_S = 10.0
"""For one attempt. A node that cannot serve a request says so within 8 seconds."""
NEW_TOPIC_GRACE_S = 1.0
"""Other nodes may report unknown_topic for a moment after a topic was created."""
NEW_PARTITION_GRACE_S = 5.0
"""The same for unknown_partition, after a topic has grown."""


@dataclass
class Attempts:
    """What happened on the way to a response."""

    outcome_unknown: bool = False
    """An earlier attempt may have taken effect."""


class Router:
    def __init__(self, endpoints: list[str], keys: Keys | None, direct: bool, timeout: float) -> None:
        self.timeout = timeout
        self._direct = direct
        self._pool = Pool(endpoints, keys, lambda channel: self._view.on_connected(channel), lambda: self._view.doubt())
        self._view: MeshView = MeshView(self._pool)

    @property
    def mesh_id(self) -> str:
        return self._pool.mesh_id

    def close(self) -> None:
        self._view.stop()
        self._pool.close()

    def watch(self, topic: str, watcher: ShapeWatcher) -> None:
        """Calls `watcher` every few seconds."""
        self._view.watch(topic, watcher)

    def describe_silence(self) -> SedgeError:
        """The error for a caller whose own time ran out before a request failed."""
        if self._pool.channels:
            return TimedOutError("the mesh did not respond in time")
        return UnreachableError(self._pool.describe_failures())

    def best_channel(self, partition: TopicPartition | None) -> Channel | None:
        self._view.on_use()
        leader = self._view.leader(partition) if self._direct and partition is not None else None
        if leader is not None:
            if channel := self._pool.channels.get(leader.name):
                return channel
            if self._pool.channels and (address := self._pool.addresses.find(leader.endpoint)):
                self._pool.dial(address)
        return self._pool.home()

    async def channel(self, partition: TopicPartition | None, timeout: float) -> Channel:
        return self.best_channel(partition) or await self._pool.wait_for_home(timeout)

    async def request(
        self,
        api: str,
        fields: Mapping[str, object],
        *,
        partition: TopicPartition | None = None,
        timeout: float = REQUEST_TIMEOUT_S,
        hold: float = 0.0,
    ) -> Response:
        """One attempt. On a slow link that still delivers, it may take longer than `timeout`."""
        channel = await self.channel(partition, timeout)
        outcome = await channel.request(api, fields, timeout, hold=hold)
        if isinstance(outcome, SedgeError):
            raise outcome
        return outcome

    async def call(
        self,
        api: str,
        fields: Mapping[str, object],
        *,
        partition: TopicPartition | None = None,
        timeout: float | None = None,
        hold: float = 0.0,
        expects_topic: bool = False,
        attempts: Attempts | None = None,
        body: bytes = b"",
    ) -> Response:
        """Retries temporary errors until the timeout. With `expects_topic`, unknown_topic is temporary at first."""
        began, backoff, attempts = monotonic(), Backoff(), attempts or Attempts()
        deadline = began + (self.timeout if timeout is None else timeout)
        error: SedgeError | None = None
        while True:
            try:
                channel = await self.channel(partition, deadline - monotonic())
                return await self._attempt(channel, api, fields, body, hold, deadline, error)
            except RetriableError as temporary:
                error = temporary
            except UnknownTopicError as unknown:
                if not expects_topic or monotonic() >= began + NEW_TOPIC_GRACE_S:
                    raise
                error = unknown
            attempts.outcome_unknown |= error.outcome_unknown
            await backoff.pause(error, at_most=deadline - monotonic())
            if monotonic() >= deadline:
                error.outcome_unknown = attempts.outcome_unknown
                raise error

    @staticmethod
    async def _attempt(
        channel: Channel,
        api: str,
        fields: Mapping[str, object],
        body: bytes,
        hold: float,
        deadline: float,
        earlier: SedgeError | None,
    ) -> Response:
        pending = channel.request(api, fields, REQUEST_TIMEOUT_S, body, hold)
        await asyncio.wait([pending], timeout=min(deadline - monotonic(), 3600))
        if not pending.done():
            error = restate(earlier) if earlier else TimedOutError(f"{channel}: no response to {api} in time")
            error.outcome_unknown = True
            raise error
        outcome = pending.result()
        if isinstance(outcome, SedgeError):
            raise outcome
        return outcome
