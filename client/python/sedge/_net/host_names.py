"""Looks up host names for the pool.

libzmq would look a name up on the thread that moves all messages, so a silent name server would stop every link, and
close() too. Here each lookup has a daemon thread, and libzmq gets numbers. The event loop's own getaddrinfo() will not
do: the interpreter joins its threads at exit.
"""

import asyncio
import contextlib
import ipaddress
import socket
from dataclasses import dataclass, field

from .._runtime.threads import start_native_thread, unpatched
from ..errors import UnreachableError

_PATIENCE_S = 0.15  # then the numbers of an earlier lookup stand in
_FIRST_PATIENCE_S = 2.0  # then the attempt fails, and a later one takes the lookup's result


@dataclass
class HostName:
    """What is known of one address's host."""

    _numbers: list[str] = field(default_factory=list)
    _failure: str = ""
    _lookup: asyncio.Future[None] | None = None

    async def resolve(self, endpoint: str, ipv6: bool) -> str:
        """The endpoint with a number for its host: of the wanted family, if it has one. Raises UnreachableError."""
        address = endpoint.removeprefix("tcp://")
        host, _, port = address.rpartition(":")
        if address == endpoint or _is_number(host):
            return endpoint
        if self._lookup is None or self._lookup.done():
            self._lookup = self._begin_lookup(host)
        await asyncio.wait([self._lookup], timeout=_PATIENCE_S if self._numbers else _FIRST_PATIENCE_S)
        if not self._numbers:
            cause = self._failure if self._lookup.done() else "the name server does not respond"
            raise UnreachableError(f"{address}: the host name cannot be resolved: {cause}")
        number = next((each for each in self._numbers if each.startswith("[") == ipv6), self._numbers[0])
        return f"tcp://{number}:{port}"

    def _begin_lookup(self, host: str) -> asyncio.Future[None]:
        loop = asyncio.get_running_loop()
        lookup: asyncio.Future[None] = loop.create_future()

        def end(numbers: list[str] | None, failure: str) -> None:
            self._numbers, self._failure = self._numbers if numbers is None else numbers, failure
            lookup.set_result(None)

        def look_up() -> None:
            outcome = _numbers_of(host)
            with contextlib.suppress(RuntimeError):  # the client was closed meanwhile
                loop.call_soon_threadsafe(end, *outcome)

        try:
            start_native_thread("sedge-lookup", look_up)
        except RuntimeError as error:
            end(None, str(error))
        return lookup


def _is_number(host: str) -> bool:
    with contextlib.suppress(ValueError):
        return host.startswith("[") or bool(ipaddress.IPv4Address(host))
    return False


def _numbers_of(host: str) -> tuple[list[str] | None, str]:
    """The numbers, or None if the name server has failed; and the cause if there are none."""
    try:
        found = unpatched(socket, "getaddrinfo")(host.encode(), None, type=socket.SOCK_STREAM)
        flags = socket.NI_NUMERICHOST | socket.NI_NUMERICSERV
        to_text = unpatched(socket, "getnameinfo")
        texts = [to_text(each[4], flags)[0] for each in found]  # with the zone of a link-local address
    except OSError as error:
        # A name that no longer exists has no numbers: its old ones may belong to another host by now.
        return [] if error.errno == socket.EAI_NONAME else None, error.strerror or str(error)
    return [f"[{each}]" if ":" in each else each for each in texts], ""
