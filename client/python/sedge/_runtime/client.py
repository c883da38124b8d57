"""What producers, consumers and admin clients have in common."""

import math
import weakref
from collections.abc import Coroutine
from typing import Any, ClassVar, NoReturn

from .._arguments import check_seconds
from .._net.keys import KeyPath
from .._net.router import Router
from .._net.target import Nodes, find_target
from .io_thread import IoThread, Service
from .logs import log, log_relay
from .process_exit import watch_worker_exit
from .relay import callback_relay
from .threads import is_in_hub
from .waiting import AsyncioWaiter, Waiter

DEFAULT_TIMEOUT_S = 10.0
_LOG_PATIENCE_S = 0.5


class Client:
    _waiter_type: ClassVar[type[Waiter]] = AsyncioWaiter

    def __init__(
        self, name: str, nodes: Nodes, mesh_key: KeyPath | None, identity: KeyPath | None, timeout: float
    ) -> None:
        target = find_target(nodes, mesh_key, identity)
        self._endpoints, self._keys = target.endpoints, target.keys
        if check_seconds("timeout", timeout) == 0:
            raise ValueError("timeout must be more than 0 seconds")
        self._timeout = check_seconds("timeout", timeout)
        self._routers: list[Router] = []
        self._io = IoThread(name)
        self._waiter = self._waiter_type(self._io)

    def __repr__(self) -> str:
        nodes = ",".join(endpoint.removeprefix("tcp://") for endpoint in self._endpoints)
        return f"<{type(self).__module__}.{type(self).__name__} {nodes}{'' if self._io.is_open else ' closed'}>"

    def __reduce__(self) -> NoReturn:
        raise TypeError(f"a {type(self).__name__} cannot be copied or pickled; create one in each process")

    def _new_router(self, direct: bool) -> Router:
        """Each router has its own connections."""
        self._routers.append(Router(self._endpoints, self._keys, direct, self._timeout))
        return self._routers[-1]

    def _start_io(self, service: Service) -> None:
        """`service` must not refer to this object, so that dropping the last reference closes the client."""
        self._io.start(service, [router.close for router in self._routers])
        weakref.finalize(self, self._io.close, math.inf).atexit = False
        watch_worker_exit(is_producer=self._io.flush is not None)

    async def _run[T](self, work: Coroutine[Any, Any, T]) -> T:
        return await self._waiter.run(self._io, work)

    async def _stop_io(self, grace: float) -> None:
        """If the caller is interrupted or cancelled, or cannot wait, closing continues in the background."""
        self._io.close(grace)
        if not self._io.is_forked and not self._io.would_deadlock():
            await self._waiter.wait(self._io.ended)
            await self._wait_for_relays()

    async def _wait_for_relays(self) -> None:
        """Lets the callbacks and warnings that the I/O thread has passed on take effect."""
        if is_in_hub():
            return  # they cannot run until the caller returns
        await self._waiter.wait(callback_relay.caught_up(), self._timeout)
        if log.has_pending_warnings:
            await self._waiter.wait(log_relay.caught_up(), _LOG_PATIENCE_S)
