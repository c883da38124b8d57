"""The open channels, at most one for each node.

An advertised address may belong to another host on the client's network, even to another mesh. A channel therefore
joins the pool only after `hello` has returned the expected node and mesh.
"""

import functools
import math
from collections.abc import Callable
from time import monotonic

import zmq

from .._runtime.logs import log
from .._runtime.pacing import Signal, spawn
from .._wire.messages import restate
from ..errors import AuthenticationError, ProtocolError, SedgeError, UnreachableError
from .addresses import Address, AddressBook
from .channel import Channel
from .keys import Keys
from .link import HandshakeAborted, Link

_MAX_CHANNELS = 32
_IDLE_S = 60.0
_HELLO_TIMEOUT_S = 9.0
_STAGGER_S = 0.25  # an address that drops packets delays the next one by this long
_REFUSAL_GRACE_S = 1.0  # a user that was just added at one node takes a moment to reach the others


class Pool:
    def __init__(
        self,
        endpoints: list[str],
        keys: Keys | None,
        on_connected: Callable[[Channel], None],
        on_doubt: Callable[[], None],
    ) -> None:
        self.addresses = AddressBook(endpoints)
        self.channels: dict[str, Channel] = {}
        self.on_doubt = on_doubt
        self._on_connected = on_connected
        self._keys = keys
        self._context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self._mesh_id: str | None = None
        self._home: Channel | None = None
        self._dialling: dict[str, float] = {}  # by endpoint: since when
        self._changed = Signal()

    @property
    def mesh_id(self) -> str:
        """Empty until a node has responded."""
        return self._mesh_id or ""

    def home(self) -> Channel | None:
        """The channel for requests that any node can take. It changes only when another one is in better health."""
        best = min(self.channels.values(), key=_trouble, default=None)
        if self._home is None or self._home.is_closed or (best is not None and _trouble(best) < _trouble(self._home)):
            self._home = best
        return self._home

    async def wait_for_home(self, timeout: float) -> Channel:
        """Raises UnreachableError after the timeout, and AuthenticationError as soon as it is certain."""
        began = monotonic()
        while (channel := self.home()) is None:
            waited = monotonic() - began
            if waited >= min(_REFUSAL_GRACE_S, timeout) and (refusal := self._refusal()):
                raise restate(refusal)
            if waited >= timeout:
                raise UnreachableError(self.describe_failures())
            await self._changed.wait(min(self.dial_any(), timeout - waited, _STAGGER_S))
        return channel

    def dial_any(self) -> float:
        """Starts to connect to one more node, if it is time to. Returns the seconds until it may be."""
        now = monotonic()
        wait = max(self._dialling.values(), default=-math.inf) + _STAGGER_S - now
        if wait > 0:
            return wait
        unused = [
            each
            for each in self.addresses.all()
            if each.endpoint not in self._dialling and each.node not in self.channels
        ]
        if not unused:
            return math.inf
        best = min(unused, key=lambda each: (max(each.retry_at, now), each.is_down, not each.is_given, each.retry_at))
        self.dial(best)
        return best.retry_at - now if best.retry_at > now else _STAGGER_S

    def dial(self, address: Address) -> None:
        """Starts to connect, unless the address has failed recently."""
        now = monotonic()
        has_capacity = len(self.channels) + len(self._dialling) < _MAX_CHANNELS
        if has_capacity and address.endpoint not in self._dialling and now >= address.retry_at:
            self._dialling[address.endpoint] = now
            spawn(self._connect(address))

    def close_idle(self) -> None:
        for channel in list(self.channels.values()):
            if channel is not self.home() and channel.is_idle and monotonic() >= channel.used_at + _IDLE_S:
                del self.channels[channel.node]
                channel.close(UnreachableError(f"{channel}: the connection was idle"))

    def close(self) -> None:
        for channel in list(self.channels.values()):
            channel.close(UnreachableError("the client is closed"))
        self._context.term()

    def on_lost(self, channel: Channel, cause: SedgeError) -> None:
        if self.channels.get(channel.node) is not channel:
            return
        log.debug("disconnected from node %s: %s", channel.node, cause)
        del self.channels[channel.node]
        if address := self.addresses.find(channel.endpoint):
            address.on_failure(cause, monotonic())
        self.on_doubt()

    async def _connect(self, address: Address) -> None:
        channel = None
        try:
            numeric = await address.host.resolve(address.endpoint, address.tries_ipv6)
            link = functools.partial(Link, self._context, address.endpoint, numeric, self._keys)
            channel = Channel(address.endpoint, link, self)
            await self._greet(channel, address)
        except SedgeError as error:
            self._on_connect_failed(address, error)
        except zmq.ZMQError as error:
            self._on_connect_failed(address, UnreachableError(f"{address.endpoint}: {error}"))
        finally:
            if channel is not None and self.channels.get(channel.node) is not channel:
                channel.close(UnreachableError(f"{channel}: the connection is not needed"))
            del self._dialling[address.endpoint]
            self._changed.notify()

    async def _greet(self, channel: Channel, address: Address) -> None:
        hello = await channel.request("hello", {}, _HELLO_TIMEOUT_S)
        if isinstance(hello, SedgeError):
            raise hello
        try:
            node, mesh_id = hello.fields.get("node", str), hello.fields.get("mesh_id", str)
            bytes_in, bytes_out = hello.fields.get("bytes_in", int, 0), hello.fields.get("bytes_out", int, 0)
        except ProtocolError as error:
            raise UnreachableError(f"{channel}: {error}") from error
        if address.is_given and not self.channels:
            self._mesh_id = mesh_id  # the application's addresses define the mesh, even if it was created anew
        if mesh_id != self._mesh_id or not (address.is_given or node == address.node):
            raise UnreachableError(f"{channel}: another node responds there")
        channel.set_quotas(bytes_in, bytes_out)
        if channel.is_closed:
            raise UnreachableError(f"{channel}: the connection was lost")
        log.debug("connected to node %s at %s", node, channel)
        channel.node = node
        address.on_connected(node)
        if self.channels.setdefault(node, channel) is channel:
            self._on_connected(channel)

    def _on_connect_failed(self, address: Address, error: SedgeError) -> None:
        log.debug("cannot connect: %s", error)
        if isinstance(error, HandshakeAborted) and self._mesh_id is not None:
            error = UnreachableError(str(error))  # these keys have worked before, so keep retrying
        address.on_failure(error, monotonic())

    def _refusal(self) -> AuthenticationError | None:
        # An advertised address that has never worked may belong to another mesh.
        failures = (each.failure for each in self.addresses.all() if each.is_given or each.is_proven)
        return next((each for each in failures if isinstance(each, AuthenticationError)), None)

    def describe_failures(self) -> str:
        addresses = self.addresses.all()[:5]
        causes = (str(each.failure or f"{each.endpoint.removeprefix('tcp://')}: no response") for each in addresses)
        return f"no node can be reached ({'; '.join(causes)})"


def _trouble(channel: Channel) -> tuple[bool, bool]:
    return channel.is_quiet, channel.is_isolated
