"""A transactional producer on its I/O thread: it gets the epochs from the coordinator, and ends the transactions.

These rules make a transaction atomic:
- Each transaction has an epoch of its own. No batch is accepted from the end of one transaction until the coordinator
  has named the epoch of the next.
- A commit is sent only after every batch was acknowledged. One failed batch dooms the transaction.
- Once a commit was sent, only the coordinator's response to that same request decides. Until a commit was sent, the
  transaction can only abort, so an abort is certain even if the coordinator does not hear of it.
"""

import asyncio
import contextlib
import math
import secrets
from typing import Any

from .._net.router import Attempts, Router
from .._producing.service import ProducerService
from .._runtime.io_thread import IoThread
from .._runtime.logs import log
from .._wire import limits
from .._wire.batches import Numbering
from .._wire.messages import Response, restate
from ..errors import (
    CommitUnknownError,
    FencedError,
    ProtocolError,
    SedgeError,
    TransactionAbortedError,
    UnknownTransactionError,
)
from ..records import TopicPartition
from .work import State, Work


class Transactor:
    def __init__(
        self, io: IoThread, router: Router, producer: ProducerService[Any], name: str, timeout_ms: int, patience: float
    ) -> None:
        """`patience` is how long a request to the coordinator is retried."""
        self.work: Work | None = None
        """The latest transaction. The application's thread sets it."""
        self._io, self._router, self._producer = io, router, producer
        self._name, self._timeout_ms, self._patience = name, timeout_ms, patience
        self._nonce = _new_nonce()
        self._numbering: Numbering | None = None
        self._expired: Numbering | None = None
        self._unreported_abort: Work | None = None
        self._fenced: SedgeError | None = None
        self._lock = asyncio.Lock()
        producer.accumulator.on_new_batch = self._on_new_batch
        producer.accumulator.on_failure = self._on_failure

    async def prepare(self, previous: Work | None) -> None:
        """Gets the epoch for the next transaction, unless the producer has it. `previous` is decided."""
        if previous is not None and previous.state is not State.COMMITTED:
            self._mark_aborted(previous)
        async with self._lock:
            await self._report_abort(self._patience)
            if self._fenced is not None:
                raise restate(self._fenced)
            if self._numbering is None:
                fields = {"transactional_id": self._name, "nonce": self._nonce, "timeout_ms": self._timeout_ms}
                if self._expired is not None:  # so that this producer cannot fence one that has taken the id since
                    fields |= {"producer_id": self._expired.producer_id, "epoch": self._expired.epoch}
                self._adopt(await self._call("init_transactions", fields, self._patience))

    async def commit(self, work: Work) -> None:
        """Can be repeated. An error means that the transaction is aborted, unless it has `outcome_unknown`."""
        async with self._lock:
            if not work.is_decided and work.state is State.ENDING:
                await self._producer.flush(math.inf)
                if work.failure is None:
                    work.state = State.COMMITTING if work.partitions or work.groups else State.COMMITTED
            if not work.is_decided:
                await self._request_commit(work)
        if work.failure is not None:
            await self.abort(work, self._router.timeout)
            raise restate(work.failure)

    async def abort(self, work: Work, patience: float) -> None:
        """Requires a doomed transaction. If the coordinator does not respond, prepare() tells it later."""
        self._mark_aborted(work)
        async with self._lock:
            with contextlib.suppress(SedgeError):
                await self._report_abort(patience)
        if self._fenced is not None:
            raise restate(self._fenced)

    async def finish(self) -> None:
        try:
            if (work := self.work) is not None and work.state is State.OPEN:
                log.warning("the producer is closed within a transaction, which is aborted")
                work.doom(self._io.closed_error())
                with contextlib.suppress(FencedError):
                    await self.abort(work, self._router.timeout)
            async with self._lock:  # waits for a commit or an abort whose caller was interrupted
                pass
        finally:
            await self._producer.finish()

    def disable(self) -> None:
        self._producer.disable()

    def _on_new_batch(self, partition: TopicPartition) -> None:
        work = self.work
        if work is None or work.state is not State.OPEN:
            raise RuntimeError("a producer with transactional_id= sends only within `with producer.transaction():`")
        if len(work.partitions) >= limits.TRANSACTION_PARTITIONS and partition not in work.partitions:
            raise ValueError(f"a transaction can write to {limits.TRANSACTION_PARTITIONS} partitions")
        if work.failure is not None:
            raise restate(work.failure)
        work.partitions.add(partition)

    def _on_failure(self, error: SedgeError) -> None:
        if (work := self.work) is not None:
            work.doom(error)
            asyncio.get_running_loop().call_soon(self._withdraw, work)  # the failing sender is in mid-step

    def _withdraw(self, work: Work) -> None:
        if work.failure is not None and work.state is not State.ABORTED:
            self._producer.withdraw(work.failure)

    def _mark_aborted(self, work: Work) -> None:
        if work.state is not State.ABORTED:
            self._withdraw(work)
            self._producer.accumulator.failures.forget()
            if work.partitions or work.state is State.COMMITTING:
                self._unreported_abort = work
            work.state = State.ABORTED

    async def _request_commit(self, work: Work) -> None:
        try:
            self._adopt(await self._end(work, True, self._patience))
            work.state = State.COMMITTED
        except SedgeError as error:
            # Only transaction_aborted rules out that an earlier attempt, whose response was lost, has committed.
            is_in_doubt = work.attempts.outcome_unknown or isinstance(error, ProtocolError)
            if is_in_doubt and not isinstance(error, TransactionAbortedError):
                work.attempts.outcome_unknown = error.outcome_unknown = True
                if isinstance(error, FencedError):
                    raise
                raise CommitUnknownError(f"the transaction may be committed or not: {error}") from error
            work.doom(error)

    async def _report_abort(self, patience: float) -> None:
        if self._unreported_abort is None or self._fenced is not None:
            return
        try:
            self._adopt(await self._end(self._unreported_abort, False, patience))
        except UnknownTransactionError:  # the id has expired; its partitions abort the batches as strays
            self._expired, self._numbering, self._nonce = self._numbering, None, _new_nonce()
        self._unreported_abort = None

    async def _end(self, work: Work, commit: bool, patience: float) -> Response:
        assert self._numbering is not None
        fields = {
            "transactional_id": self._name,
            "producer_id": self._numbering.producer_id,
            "epoch": self._numbering.epoch,
            "commit": commit,
            "partitions": [each._asdict() for each in sorted(work.partitions)],
            "groups": work.groups if commit else [],
        }
        return await self._call("end_transaction", fields, patience, work.attempts)

    async def _call(
        self, api: str, fields: dict[str, Any], patience: float, attempts: Attempts | None = None
    ) -> Response:
        try:
            return await self._router.call(api, fields, timeout=patience, attempts=attempts)
        except FencedError as error:
            self._fenced = restate(error)
            raise

    def _adopt(self, response: Response) -> None:
        self._numbering = Numbering(response.fields.get("producer_id", int), response.fields.get("epoch", int), True)
        self._producer.renumber(self._numbering)


def _new_nonce() -> int:
    return 1 + secrets.randbelow(2**64 - 1)
