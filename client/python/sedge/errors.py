"""The exceptions of this package. Wrong arguments raise TypeError or ValueError instead."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .records import Record


class SedgeError(Exception):
    """The base class. An error code that this package does not know arrives as a plain SedgeError."""

    code: str = "unknown"
    """The error's name in the protocol, such as "unknown_topic"."""
    reason: str = ""
    """Tells causes apart that share a code, such as "topic_permission". Empty if the node gave none."""
    outcome_unknown: bool = False
    """True if the request may have taken effect anyway; for a record, that it may be stored."""
    topic: str | None = None
    partition: int | None = None
    next_offset: int | None = None
    """Where reading can continue, if the node said so."""


class RetriableError(SedgeError):
    """A temporary condition. The client raises it only after it has retried for the whole timeout."""


class UnreachableError(RetriableError, ConnectionError):
    code = "unreachable"


class TimedOutError(RetriableError, TimeoutError):
    code = "timed_out"


class UnconfirmedError(RetriableError):
    code = "unconfirmed"


class NotLeaderError(RetriableError):
    code = "not_leader"


class NotEnoughReplicasError(RetriableError):
    code = "not_enough_replicas"


class DiskFullError(RetriableError):
    code = "disk_full"


class StorageFailedError(RetriableError):
    code = "storage_failed"


class ShuttingDownError(RetriableError):
    code = "shutting_down"


class BusyError(RetriableError):
    code = "busy"


class BufferFullError(BusyError):
    """The producer's own buffer is full. The record was not accepted."""


class BadRequestError(SedgeError):
    code = "bad_request"


class UnsupportedVersionError(SedgeError):
    code = "unsupported_version"


class UnknownApiError(SedgeError):
    code = "unknown_api"


class UnknownTopicError(SedgeError):
    code = "unknown_topic"


class UnknownPartitionError(SedgeError):
    code = "unknown_partition"


class TopicExistsError(SedgeError):
    code = "topic_exists"


class InvalidTopicNameError(SedgeError, ValueError):
    code = "invalid_topic_name"


class InvalidConfigError(SedgeError):
    code = "invalid_config"


class RecordTooLargeError(SedgeError):
    code = "record_too_large"


class CorruptBatchError(SedgeError):
    code = "corrupt_batch"


class OutOfOrderSequenceError(SedgeError):
    code = "out_of_order_sequence"


class UnknownProducerError(SedgeError):
    code = "unknown_producer"


class StaleProducerEpochError(SedgeError):
    code = "stale_producer_epoch"


class OffsetOutOfRangeError(SedgeError):
    code = "offset_out_of_range"


class LogChangedError(OffsetOutOfRangeError):
    code = "log_changed"


class DamagedError(SedgeError):
    code = "damaged"


class UnknownGroupError(SedgeError):
    code = "unknown_group"


class UnknownMemberError(SedgeError):
    code = "unknown_member"


class NotAssignedError(SedgeError):
    code = "not_assigned"


class GroupInUseError(SedgeError):
    code = "group_in_use"


class RebalancingError(SedgeError):
    code = "rebalancing"


class StaleGenerationError(SedgeError):
    code = "stale_generation"


class InconsistentProtocolError(SedgeError):
    """The group's members are Kafka clients, or read with another filter, or may read other keys."""

    code = "inconsistent_protocol"


class InvalidRecordError(SedgeError):
    """The topic does not take the record, such as one without a key in a compacted topic."""

    code = "invalid_record"


class TransactionAbortedError(SedgeError):
    """Nothing of the transaction took effect. The producer can go on with the next one."""

    code = "transaction_aborted"


class FencedError(SedgeError):
    """A newer client has taken the transactional id or the instance name. This client must stop."""

    code = "fenced"


class CommitUnknownError(SedgeError):
    """The transaction may be committed or not. Call its commit() again, or close the producer and its consumers."""

    code = "commit_unknown"
    outcome_unknown = True


class TransactionPendingError(RetriableError):
    code = "transaction_pending"


class UnknownTransactionError(SedgeError):
    code = "unknown_transaction"


class NotAuthorizedError(SedgeError):
    """The user lacks a permission. The message has the command that grants it."""

    code = "not_authorized"


class AuthenticationError(NotAuthorizedError):
    """The node refused the connection: the keys are missing, wrong or revoked."""


class UnknownUserError(SedgeError):
    code = "unknown_user"


class UserExistsError(SedgeError):
    code = "user_exists"


class UnknownLinkError(SedgeError):
    code = "unknown_link"


class LinkExistsError(SedgeError):
    code = "link_exists"


class ConditionFailedError(SedgeError):
    """The `if_offset` or `if_absent` of a write does not hold. Nothing was stored."""

    code = "condition_failed"
    present_offset: int | None = None
    """The offset of the key's value. None if the key has no value."""


class SearchIncompleteError(SedgeError):
    """The topic is not compacted, and its newest records lack the key. An older record may have it."""

    code = "search_incomplete"


class UnknownKeyError(SedgeError):
    """The HTTP API's error for a key without a value. KeyValues.get() returns None instead."""

    code = "unknown_key"


class KeyFileError(SedgeError):
    """A key file is missing, malformed, or readable by other users."""

    code = "bad_key_file"


class ProtocolError(SedgeError):
    """A response does not follow the protocol."""

    code = "bad_response"


class ClosedError(SedgeError):
    """The client is closed, or belongs to the parent of this forked process."""

    code = "closed"


class DeserializationError(SedgeError):
    """A deserializer raised the exception in `__cause__`. The next read continues after this record."""

    code = "bad_record"
    record: Record
    """The record, with its key and value as bytes."""


class JobFailedError(SedgeError):
    """A worker has given up on a record, which stays uncommitted. `__cause__` is the last exception."""

    code = "job_failed"
    record: Record
    """The record, with its key and value as bytes."""
