"""The state of one transaction, which the application's thread and the producer's I/O thread share."""

import enum

from .._net.router import Attempts
from .._wire.messages import restate
from ..errors import (
    NotAssignedError,
    OutOfOrderSequenceError,
    RetriableError,
    SedgeError,
    StaleProducerEpochError,
    TransactionAbortedError,
    UnknownMemberError,
    UnknownProducerError,
    UnknownTransactionError,
)
from ..records import TopicPartition

# After these, the same work can succeed in the next transaction. Any other error would only come back.
_PASSING_CAUSES = (
    RetriableError,
    StaleProducerEpochError,
    OutOfOrderSequenceError,
    UnknownProducerError,
    UnknownMemberError,
    NotAssignedError,
    UnknownTransactionError,
)


class State(enum.Enum):
    """The application's thread advances a transaction as far as ENDING, and the I/O thread from there."""

    BEGINNING = enum.auto()
    OPEN = enum.auto()
    ENDING = enum.auto()
    COMMITTING = enum.auto()
    """The commit was sent, and the response is outstanding or was lost."""
    COMMITTED = enum.auto()
    ABORTED = enum.auto()


class Work:
    def __init__(self) -> None:
        self.state = State.BEGINNING
        self.partitions: set[TopicPartition] = set()
        self.groups: list[dict[str, object]] = []
        """The offsets to commit, as end_transaction takes them."""
        self.failure: SedgeError | None = None
        """Why the transaction cannot commit."""
        self.attempts = Attempts()

    @property
    def is_running(self) -> bool:
        return self.state in (State.BEGINNING, State.OPEN)

    @property
    def is_decided(self) -> bool:
        """Whether the outcome is certain. The coordinator may not know of an abort yet."""
        return self.state is State.COMMITTED or (self.failure is not None and not self.is_running)

    def doom(self, cause: SedgeError) -> None:
        if self.failure is not None:
            return
        if isinstance(cause, _PASSING_CAUSES):
            failure: SedgeError = TransactionAbortedError(f"the transaction is aborted: {cause}")
            failure.topic, failure.partition = cause.topic, cause.partition
        else:
            failure = restate(cause)
            failure.outcome_unknown = False
        self.failure = failure
