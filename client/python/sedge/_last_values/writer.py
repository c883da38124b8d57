"""Puts and deletes keys.

The leader of the key's partition checks a condition. If the topic has gained partitions, the key's value may still lie
in a former one, where nobody writes it any more. The writer then checks the condition against that value itself.
"""

import contextlib
import secrets
from collections.abc import Iterator
from time import time_ns
from typing import NamedTuple

import msgpack

from .._admin.decoding import decode_topic
from .._net.router import Attempts, Router
from .._wire import limits
from .._wire.batches import Numbering, encode_batch, encode_rows
from ..errors import (
    ConditionFailedError,
    NotAuthorizedError,
    RecordTooLargeError,
    SearchIncompleteError,
    SedgeError,
    UnconfirmedError,
)
from ..partitioners import partition_for_key
from ..records import Delivery, TopicPartition
from .lookup import Found, look_up

_LAST_EPOCH = 2**15 - 2  # Kafka's clients read an epoch as a signed 16-bit number


class Condition(NamedTuple):
    """At most one of the first two is set."""

    if_offset: int | None = None
    if_absent: bool = False
    min_offset: int = 0
    """Above the offsets of former partitions, so that no revision of the key comes twice."""

    @property
    def is_empty(self) -> bool:
        return self.if_offset is None and not self.if_absent

    def encode(self) -> dict[str, object]:
        if self.is_empty:
            return {}
        name, value = ("if_absent", True) if self.if_absent else ("if_offset", self.if_offset)
        return {name: value, "if_epoch": getattr(self.if_offset, "epoch", None), "min_offset": self.min_offset}


class _Write(NamedTuple):
    key: bytes
    value: bytes | None
    timestamp_ms: int


class KeyWriter:
    def __init__(self, router: Router) -> None:
        self._router = router
        self._idle: list[Numbering] = []

    async def change(self, topic: str, key: bytes, value: bytes | None, condition: Condition) -> Delivery:
        """The value None deletes the key."""
        found = await self._prepare(topic, key, value is None, condition)
        own, timestamp_ms = partition_for_key(key, found.partitions), time_ns() // 1_000_000
        former_offsets = [offset for partition, offset in found.value_offsets.items() if partition != own]
        if (last := found.record) is not None and last.partition != own:
            former_offsets.append(last.offset)
            timestamp_ms = max(timestamp_ms, last.timestamp_ms)  # readers may order two partitions' records by time
            if not condition.is_empty:
                present = None if last.value is None else last.offset
                if present != condition.if_offset:
                    raise _condition_failed(TopicPartition(topic, last.partition), present)
                condition = Condition(found.value_offsets.get(own), own not in found.value_offsets)
        condition = condition._replace(min_offset=max(former_offsets, default=-1) + 1)
        write = _Write(key, value, timestamp_ms)
        delivery = await self._store(TopicPartition(topic, own), write, condition)
        if value is None:
            for former in sorted(found.value_offsets.keys() - {own}):
                await self._delete_former(TopicPartition(topic, former), write)
        return delivery

    async def _prepare(self, topic: str, key: bytes, deletes: bool, condition: Condition) -> Found:
        partitions = await self._count_partitions(topic)
        if partitions > 1 and (deletes or not condition.is_empty):
            # A user who may only write, or a key that is far back in a long log, still gets a plain write.
            with contextlib.suppress(SearchIncompleteError, *([NotAuthorizedError] if condition.is_empty else [])):
                return await look_up(self._router, topic, key)
        return Found(None, {}, partitions)

    async def _count_partitions(self, topic: str) -> int:
        topics = (await self._router.call("metadata", {"topics": [topic]})).fields.children("topics")
        if topics and (partitions := topics[0].children("partitions")):
            return len(partitions)
        # This request's error says whether the topic is missing or forbidden.
        response = await self._router.call("describe_topic", {"topic": topic, "operation": "write"}, expects_topic=True)
        return len(decode_topic(response.fields.child("topic")).partitions)

    async def _delete_former(self, partition: TopicPartition, tombstone: _Write) -> None:
        try:
            await self._store(partition, tombstone, Condition())
        except SedgeError as cause:
            state = "the key is deleted, but an older value in a former partition would return after compaction"
            message = f"{state}; repeat the delete without a condition. The cause: {cause}"
            raise _unconfirmed(partition, message) from cause

    async def _store(self, partition: TopicPartition, write: _Write, condition: Condition) -> Delivery:
        api, fields = "produce" if condition.is_empty else "produce_if", {**partition._asdict(), **condition.encode()}
        if write.value is not None:
            fields["put"] = True
        attempts = Attempts()
        try:
            with self._new_epoch() as numbering:
                batch = _encode(write, numbering)
                response = await self._router.call(
                    api, fields, partition=partition, expects_topic=True, attempts=attempts, body=batch
                )
            attempts.outcome_unknown = True  # in case the response is malformed
            return Delivery(*partition, response.fields.get("offset", int), response.fields.get("copies", int, 0))
        except ConditionFailedError as error:
            # An attempt without a response may still arrive. A key can become absent again, but never returns to an
            # offset.
            if attempts.outcome_unknown and condition.if_absent:
                raise _unconfirmed(partition, f"an earlier attempt may still be stored, although {error}") from error
            error.topic, error.partition = partition
            raise
        except SedgeError as error:
            error.topic, error.partition = partition
            error.outcome_unknown |= attempts.outcome_unknown
            raise

    @contextlib.contextmanager
    def _new_epoch(self) -> Iterator[Numbering]:
        """With an epoch of its own, a write needs no sequence, and the leader recognises its retries.

        A higher epoch fences the lower ones, so writes that overlap have different producer ids.
        """
        last = self._idle.pop() if self._idle else Numbering(1 + secrets.randbelow(2**63 - 1))
        numbering = last._replace(epoch=last.epoch + 1)
        try:
            yield numbering
        finally:
            if numbering.epoch < _LAST_EPOCH:
                self._idle.append(numbering)


def _encode(write: _Write, numbering: Numbering) -> bytes:
    batch = encode_batch(encode_rows(msgpack.Packer(), [(0, write.key, write.value)], write.timestamp_ms), numbering, 0)
    if len(batch) > limits.BATCH_BYTES:
        raise RecordTooLargeError(f"a key and its value need {len(batch)} bytes; the limit is {limits.BATCH_BYTES}")
    return batch


def _condition_failed(partition: TopicPartition, present: int | None) -> ConditionFailedError:
    state = "the key has no value" if present is None else f"the key's value is at offset {present}"
    error = ConditionFailedError(f"the condition does not hold: {state}; nothing was stored")
    error.topic, error.partition = partition
    error.present_offset = present
    return error


def _unconfirmed(partition: TopicPartition, message: str) -> UnconfirmedError:
    error = UnconfirmedError(message)
    error.topic, error.partition = partition
    error.outcome_unknown = True
    return error
