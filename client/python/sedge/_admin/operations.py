"""The admin requests. sedge.aio.Admin inherits these coroutines, and sedge.Admin wraps them."""

import asyncio
import os
from collections.abc import Mapping
from time import monotonic, time_ns
from typing import Literal

from .._arguments import check_choice, check_free_name, check_int, check_seconds, check_text, check_topic, wrong_type
from .._consuming.offsets import check_partition, check_start, resolve_all, resolve_start
from .._filters import check_key_filter
from .._net.keys import KeyPath, public_key_from
from .._net.router import Attempts
from .._runtime.logs import log
from .._wire import limits
from ..descriptions import (
    ClusterHealth,
    ClusterInfo,
    Compacted,
    GroupInfo,
    GroupSummary,
    RecoveredPartition,
    TopicInfo,
    TransactionInfo,
    UserInfo,
)
from ..errors import TimedOutError, TopicExistsError, UnknownGroupError, UnknownTopicError, UnknownUserError
from ..records import ByPartition, Isolation, Start, TopicPartition
from .decoding import (
    decode_cluster,
    decode_group,
    decode_group_summary,
    decode_health,
    decode_recovered,
    decode_topic,
    decode_transaction,
    decode_user,
)
from .links import LinkOperations
from .passwords import derive_verifiers
from .scaling import ScalingOperations

Config = Mapping[str, str | int]
Operation = Literal["read", "write", "manage"]

_POLL_COMPACTION_S = 0.1


class AdminOperations(ScalingOperations, LinkOperations):
    async def create_topic(
        self,
        topic: str,
        partitions: int = 1,
        replicas: int | None = None,
        *,
        config: Config | None = None,
        exist_ok: bool = False,
    ) -> TopicInfo:
        """`replicas` defaults to the node's default_replicas. `exist_ok` returns an existing topic as it is."""
        fields = {
            "topic": check_topic(topic),
            "partitions": check_int("partitions", partitions, 1),
            "config": _encode_config({} if config is None else config),
        }
        if replicas is not None:
            fields["replicas"] = check_int("replicas", replicas, 1)
        attempts = Attempts()
        try:
            return decode_topic((await self._call("create_topic", fields, attempts)).child("topic"))
        except TopicExistsError:
            if not (exist_ok or attempts.outcome_unknown):
                raise
            # An attempt whose response was lost may have created it.
            found = await self._describe(topic, expects_topic=True)
            if exist_ok or (
                len(found.partitions) == partitions and replicas in (None, len(found.partitions[0].replicas))
            ):
                return found
            raise

    async def alter_topic(
        self, topic: str, config: Config | None = None, *, partitions: int | None = None, replicas: int | None = None
    ) -> TopicInfo:
        """Changes what is given. Partitions only grow. Changing the replicas starts moves; see wait_for_moves()."""
        settings = _encode_config({} if config is None else config)
        for name, count in (("partitions", partitions), ("replicas", replicas)):
            if count is not None:
                settings[name] = str(check_int(name, count, 1))
        fields = {"topic": check_topic(topic), "config": settings}
        return decode_topic((await self._call("alter_topic", fields)).child("topic"))

    async def delete_topic(self, topic: str) -> None:
        await self._delete("delete_topic", {"topic": check_topic(topic)}, UnknownTopicError)

    async def describe_topic(self, topic: str) -> TopicInfo:
        return await self._describe(check_topic(topic), expects_topic=False)

    async def list_topics(self) -> list[str]:
        return sorted(each.get("name", str) for each in await self._list("metadata", "topics"))

    async def list_offsets(
        self, topic: str, at: Start = "end", *, isolation: Isolation = "committed"
    ) -> dict[TopicPartition, int]:
        """The offset of a place in each partition. "end" is where a consumer with that isolation would stop now."""
        place = check_start("at", at)
        check_choice("isolation", isolation, ("committed", "uncommitted"))
        return await self._run(resolve_all(self._router, await self._choose_partitions(topic, None), place, isolation))

    async def purge_topic(
        self, topic: str, before: Start = "end", *, partition: int | None = None
    ) -> dict[TopicPartition, int]:
        """Deletes the records before a place, in one partition or in all. Returns the new start offsets."""
        place = check_start("before", before)
        offsets = await self._run(resolve_all(self._router, await self._choose_partitions(topic, partition), place))
        for each, offset in offsets.items():
            fields = {"topic": topic, "partition": each.partition, "before": offset}
            offsets[each] = (await self._call("purge", fields)).get("offset", int)
        return offsets

    async def compact_topic(
        self, topic: str, *, partition: int | None = None, timeout: float | None = None
    ) -> dict[TopicPartition, Compacted]:
        """Compacts one partition or all of them now, and waits. After the timeout a pass that has begun goes on."""
        deadline = monotonic() + check_seconds("timeout", timeout)
        compacted = {}
        for each in await self._choose_partitions(topic, partition):
            fields = each._asdict()
            while not (progress := await self._call("compact", fields)).get("done", bool):
                if monotonic() >= deadline:
                    reason = progress.optional("reason", str) or "the pass is under way"
                    raise TimedOutError(f"{each} is not compacted after {timeout:g} s: {reason}")
                fields["up_to"] = progress.get("up_to", int)
                await self._run(asyncio.sleep(_POLL_COMPACTION_S))
            up_to, size = progress.get("up_to", int), progress.get("bytes", int)
            compacted[each] = Compacted(up_to, size, progress.get("reason", str, ""))
        return compacted

    async def recover_topic(
        self, topic: str, *, accept_loss: bool, partition: int | None = None, damaged: bool = False
    ) -> list[RecoveredPartition]:
        """Gives up acknowledged records so that a replicated partition can continue. `accept_loss` must be true."""
        fields: dict[str, object] = {"topic": check_topic(topic), "accept_loss": accept_loss, "damaged": damaged}
        if partition is not None:
            fields["partition"] = check_int("partition", partition)
        return [decode_recovered(each) for each in (await self._call("recover_topic", fields)).children("partitions")]

    async def list_groups(self) -> list[GroupSummary]:
        groups = (await self._call("list_groups", {})).children("groups")
        return [decode_group_summary(each) for each in groups]

    async def describe_group(self, group: str) -> GroupInfo:
        return decode_group(group, await self._call("describe_group", {"group": check_free_name("group", group)}))

    async def seek_group(self, group: str, offsets: ByPartition[Start]) -> None:
        """Sets the committed offsets of a group that has no members."""
        check_free_name("group", group)
        if not isinstance(offsets, Mapping):
            raise wrong_type("offsets", "a dict from (topic, partition) to an offset", offsets)
        rows = []
        for key, place in offsets.items():
            partition = check_partition(key)
            offset = await self._run(resolve_start(self._router, partition, check_start("an offset", place)))
            rows.append([*partition, offset])
        for first in range(0, len(rows), limits.OFFSETS_PER_COMMIT):
            part = rows[first : first + limits.OFFSETS_PER_COMMIT]
            response = await self._call("commit_offsets", {"group": group, "offsets": part, "rewind": True})
            if warning := response.optional("warning", str):
                log.warning("group %r: %s", group, warning)

    async def delete_group(self, group: str) -> None:
        await self._delete("delete_group", {"group": check_free_name("group", group)}, UnknownGroupError)

    async def list_transactions(self, *, idle: bool = False) -> list[TransactionInfo]:
        """The unfinished transactions; with `idle`, also the transactional ids that have none."""
        found = await self._list("list_transactions", "transactions", "transactional_id", all=idle)
        return [decode_transaction(each) for each in found]

    async def abort_transaction(self, transactional_id: str) -> TransactionInfo | None:
        """Aborts the id's open transaction, and returns it. None if it has none. Its producer can go on."""
        fields = {"transactional_id": check_free_name("transactional_id", transactional_id)}
        aborted = (await self._call("abort_transaction", fields)).children("transactions")
        return decode_transaction(aborted[0]) if aborted else None

    async def cluster_info(self) -> ClusterInfo:
        return decode_cluster(await self._call("cluster_info", {}))

    async def cluster_health(self) -> ClusterHealth:
        return decode_health(await self._call("cluster_health", {}))

    async def add_user(
        self,
        user: str,
        *,
        public_key: KeyPath | bytes | None = None,
        password: str | None = None,
        max_connections: int | None = None,
        max_bytes_in: int | None = None,
        max_bytes_out: int | None = None,
    ) -> UserInfo:
        """`public_key` is 40 characters of Z85, or the path of a key file. The byte quotas are per second."""
        fields = _encode_user(user, public_key, password, max_connections, max_bytes_in, max_bytes_out)
        return decode_user((await self._call("add_user", fields)).child("user"))

    async def alter_user(
        self,
        user: str,
        *,
        public_key: KeyPath | bytes | None = None,
        password: str | None = None,
        max_connections: int | None = None,
        max_bytes_in: int | None = None,
        max_bytes_out: int | None = None,
    ) -> UserInfo:
        """Replaces what is given. "" removes the key or the password, and 0 removes a quota."""
        fields = _encode_user(user, public_key, password, max_connections, max_bytes_in, max_bytes_out)
        return decode_user((await self._call("alter_user", fields)).child("user"))

    async def remove_user(self, user: str) -> None:
        await self._delete("remove_user", {"user": check_text("user", user)}, UnknownUserError)

    async def revoke_user(self, user: str) -> int:
        """Voids the user's key, password and client certificates, and closes its connections.

        Returns a Unix time in milliseconds: a new certificate must begin after it.
        """
        fields = {"user": check_text("user", user), "until_ms": time_ns() // 1_000_000}
        revoked = (await self._call("revoke_user", fields)).children("revocations")
        return max((each.get("until_ms", int) for each in revoked), default=0)

    async def list_users(self) -> list[UserInfo]:
        """The admin sees all users, and any other user sees itself."""
        return [decode_user(each) for each in await self._list("list_users", "users")]

    async def add_permission(
        self,
        user: str,
        operation: Operation,
        *,
        topic: str | None = None,
        group: str | None = None,
        transaction: str | None = None,
        key: str | None = None,
    ) -> UserInfo:
        """Give one of `topic`, `group` and `transaction`: a name, or a prefix followed by "*".

        The user "*" stands for every user. `key` limits reading or writing a topic to the keys that match this filter,
        in which a level "{user}" stands for the user's name, as in "dev/{user}/#".
        """
        fields = _encode_permission(user, operation, key, topic=topic, group=group, transaction=transaction)
        api = "add_permission" if key is None else "add_key_permission"
        return decode_user((await self._call(api, fields)).child("user"))

    async def remove_permission(
        self,
        user: str,
        operation: Operation,
        *,
        topic: str | None = None,
        group: str | None = None,
        transaction: str | None = None,
        key: str | None = None,
    ) -> UserInfo:
        """Removes exactly this permission, if the user has it."""
        fields = _encode_permission(user, operation, key, topic=topic, group=group, transaction=transaction)
        api = "remove_permission" if key is None else "remove_key_permission"
        return decode_user((await self._call(api, fields)).child("user"))


def _encode_config(config: Config) -> dict[str, str]:
    if not isinstance(config, Mapping):
        raise wrong_type("config", "a dict", config)
    for key, value in config.items():
        if not isinstance(value, str | int):
            raise wrong_type(f"the setting {key!r}", "a str or an int", value)
    return {check_text("a setting's name", key): _encode_setting(value) for key, value in config.items()}


def _encode_setting(value: str | int) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _encode_user(
    user: str,
    public_key: KeyPath | bytes | None,
    password: str | None,
    connections: int | None,
    bytes_in: int | None,
    bytes_out: int | None,
) -> dict[str, object]:
    quotas = {"connections": connections, "bytes_in": bytes_in, "bytes_out": bytes_out}
    fields: dict[str, object] = {
        "user": check_text("user", user),
        "quota": {name: check_int(f"max_{name}", limit) for name, limit in quotas.items() if limit is not None},
    }
    if public_key is not None:
        fields["public_key"] = public_key_from(os.fsdecode(public_key)) if public_key else ""
    if password is not None:
        fields["password"] = derive_verifiers(password) if check_text("password", password) else []
    return fields


def _encode_permission(user: str, operation: Operation, key: str | None, **resources: str | None) -> dict[str, object]:
    check_choice("operation", operation, ("read", "write", "manage"))
    given = [each for each in resources.items() if each[1] is not None]
    if len(given) != 1:
        raise ValueError("give one of topic=, group= and transaction=")
    resource, pattern = given[0]
    if key is not None and (resource != "topic" or operation == "manage"):
        raise ValueError('key= needs topic=, and the operation "read" or "write"')
    return {
        "user": check_text("user", user),
        "operation": operation,
        "resource": resource,
        "pattern": check_text(resource, pattern),
        **({} if key is None else {"key": check_key_filter(key)}),
    }
