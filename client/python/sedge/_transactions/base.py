"""A transaction on the application's side. sedge.Transaction and sedge.aio.Transaction inherit it."""

import contextlib
from collections.abc import Coroutine, Sequence
from typing import Any

from .._arguments import wrong_type
from .._consuming.base import ConsumerBase
from .._consuming.offsets import Metadata
from .._producing.base import ProducerBase
from .._wire.messages import restate
from ..errors import ClosedError, CommitUnknownError, FencedError, SedgeError, TransactionAbortedError
from .work import State, Work

_INTERRUPTED_ABORT_S = 2.0


class TransactionBase:
    def __init__(self, producer: ProducerBase[Any], consumers: Sequence[ConsumerBase]) -> None:
        if producer._transactor is None:
            raise RuntimeError("only a producer with transactional_id= has transactions")
        for consumer in consumers:
            if not isinstance(consumer, ConsumerBase) or consumer._waiter_type is not producer._waiter_type:
                raise wrong_type(
                    "each consumer", f"a {type(self).__module__.removesuffix('.producer')}.Consumer", consumer
                )
            consumer._check_transactional()
        self._transactor, self._io, self._waiter = producer._transactor, producer._io, producer._waiter
        self._timeout = producer._timeout
        self._consumers = list(dict.fromkeys(consumers))
        self._work = Work()

    async def _begin(self) -> None:
        work = self._work
        with self._io.lock:
            self._io.check_open()
            previous = self._transactor.work
            if work.state is not State.BEGINNING:
                raise RuntimeError("a transaction can be used once; call transaction() again")
            if previous is not None and previous.is_running:
                raise RuntimeError("a producer has one transaction at a time")
            if previous is not None and not previous.is_decided:
                raise CommitUnknownError("the previous transaction may be committed or not; call its commit() again")
            self._transactor.work = work
        try:
            for consumer in self._consumers:
                await consumer._enlist(work)
            await self._waiter.run(self._io, self._transactor.prepare(previous))
        except BaseException:
            # The application may hold records that it has read for this transaction, so the consumers go back.
            self._stop_running(TransactionAbortedError("the transaction could not begin"))
            raise
        work.state = State.OPEN

    def _check_open(self) -> None:
        if self._work.state is not State.OPEN:
            raise RuntimeError("the transaction is not open; use it within its `with` block")

    async def _commit(self, metadata: Metadata | None) -> None:
        work = self._work
        if work.state is State.BEGINNING:
            self._check_open()
        if work.state is State.OPEN:
            try:
                offsets = [await consumer._offsets_to_commit(metadata) for consumer in self._consumers]
                work.groups = [each for each in offsets if each is not None]
            except SedgeError as error:
                work.doom(error)
            self._stop_running(None)
        await self._end(self._transactor.commit(work))

    async def _abort(self, patience: float | None = None) -> None:
        work = self._work
        if work.state is State.BEGINNING:
            self._check_open()
        if work.state is State.OPEN:
            self._stop_running(TransactionAbortedError("the application has aborted the transaction"))
        elif work.state is State.COMMITTED:
            raise RuntimeError("the transaction is committed")
        elif not work.is_decided:
            raise CommitUnknownError("the transaction may be committed already; call commit() again to find out")
        await self._end(self._transactor.abort(work, patience or self._timeout))

    async def _exit(self, error: BaseException | None) -> None:
        if self._work.state is not State.OPEN:
            return
        if error is None:
            try:
                return await self._commit(None)
            finally:
                if self._work.state is State.OPEN:  # it was interrupted before anything was sent
                    await self._abort(_INTERRUPTED_ABORT_S)
        failure = self._work.failure
        try:
            await self._abort(None if isinstance(error, Exception) else _INTERRUPTED_ABORT_S)
        except FencedError, ClosedError:
            if isinstance(error, SedgeError):
                raise  # otherwise it would hide the application's own exception
        if failure is not None and isinstance(error, SedgeError) and type(error) is not type(failure):
            raise restate(failure) from error  # flush() or a future has raised the error of a batch

    def _stop_running(self, failure: SedgeError | None) -> None:
        for consumer in self._consumers:
            consumer._inbox.interrupt()  # its next read looks at the outcome first
        with self._io.lock:
            if failure is not None:
                self._work.doom(failure)
            if self._work.is_running:
                self._work.state = State.ENDING

    async def _end(self, ending: Coroutine[Any, Any, None]) -> None:
        """`ending` outlives a caller that is interrupted or cancelled."""
        job = self._io.submit(ending)
        await self._waiter.wait(job)
        if self._work.is_decided:
            for consumer in self._consumers:
                with contextlib.suppress(SedgeError):  # such as that it is closed; its next read says so
                    await consumer._start()
        try:
            self._io.result_of(job)
        except ClosedError as error:
            if self._work.state is State.COMMITTING:
                raise CommitUnknownError("the producer was closed while its commit was under way") from error
            raise
