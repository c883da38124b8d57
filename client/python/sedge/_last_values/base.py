"""The client for last values on the application's side."""

import dataclasses
from collections.abc import Callable
from typing import Any

from .._arguments import check_callables, check_int, check_topic, wrong_type
from .._consuming.handout import Deserializer, deserialization_error
from .._filters import KeyFilters, check_key_filters, check_record_filter
from .._net.keys import KeyPath
from .._net.target import Nodes, Target
from .._producing.record_parts import Data, to_bytes
from .._runtime.client import DEFAULT_TIMEOUT_S, Client
from .._runtime.io_thread import NoBackgroundWork
from .._wire import limits
from ..records import Delivery, KeyListing, Record
from .listing import Snapshot, read_snapshot
from .lookup import look_up
from .watch import WatchBase
from .writer import Condition, KeyWriter


class KeyValuesBase(Client):
    def __init__(
        self,
        nodes: Nodes = None,
        *,
        value_serializer: Callable[[Any], Data] | None = None,
        value_deserializer: Deserializer | None = None,
        mesh_key: KeyPath | None = None,
        identity: KeyPath | None = None,
        direct: bool = True,
        timeout: float = DEFAULT_TIMEOUT_S,
    ) -> None:
        """Returns at once; the first call connects.

        Args:
            nodes: "host:port", several separated by commas, or a list. One reachable node is enough. Without it,
                the client reads SEDGE_NODES (or uses 127.0.0.1:7701), SEDGE_MESH_KEY and SEDGE_IDENTITY.
            value_serializer: Converts the value of put() to bytes.
            value_deserializer: Converts the values that get(), list() and watch() return.
            mesh_key: The path of the mesh's public key file.
            identity: The path of the user's secret key file.
            direct: Connect to the partitions' leaders. If false, one node forwards everything.
            timeout: The seconds for which each request is retried.
        """
        super().__init__("key-value client", nodes, mesh_key, identity, timeout)
        check_callables(value_serializer=value_serializer, value_deserializer=value_deserializer)
        self._serializer, self._deserializer, self._direct = value_serializer, value_deserializer, direct
        self._router = self._new_router(direct)
        self._writer = KeyWriter(self._router)
        self._start_io(NoBackgroundWork())

    async def _get(self, topic: str, key: Data) -> Record | None:
        record = (await self._run(look_up(self._router, check_topic(topic), _check_key(key)))).record
        return None if record is None or record.value is None else self._deserialize(record)

    async def _put(self, topic: str, key: Data, value: object, if_offset: int | None, if_absent: bool) -> Delivery:
        if value is None:
            raise TypeError("value must not be None; delete() removes a key")
        data = value if self._serializer is None else self._serializer(value)
        hint = "; KeyValues(value_serializer=...) converts other types"
        return await self._write(topic, key, to_bytes("value", data, hint), if_offset, if_absent)

    async def _write(
        self, topic: str, key: Data, value: bytes | None, if_offset: int | None, if_absent: bool
    ) -> Delivery:
        condition = _check_condition(if_offset, if_absent)
        return await self._run(self._writer.change(check_topic(topic), _check_key(key), value, condition))

    async def _list(self, topic: str, keys: KeyFilters | None) -> KeyListing:
        return (await self._read_snapshot(topic, keys, for_watch=False)).listing

    async def _watch[WatchT: WatchBase](self, kind: type[WatchT], topic: str, keys: KeyFilters | None) -> WatchT:
        filters = None if keys is None else check_key_filters(keys)  # an iterator can be read only once
        snapshot = await self._read_snapshot(topic, filters, for_watch=True)
        target = Target(self._endpoints, self._keys)
        options = {"value_deserializer": self._deserializer, "direct": self._direct, "timeout": self._timeout}
        return kind(target, topic, snapshot, keys=filters, **options)

    async def _read_snapshot(self, topic: str, keys: KeyFilters | None, for_watch: bool) -> Snapshot:
        snapshot = await self._run(
            read_snapshot(self._router, check_topic(topic), check_record_filter(keys), for_watch)
        )
        records = tuple(map(self._deserialize, snapshot.listing))
        return snapshot._replace(listing=dataclasses.replace(snapshot.listing, records=records))

    def _deserialize(self, record: Record) -> Record:
        if self._deserializer is None:
            return record
        try:
            return record._replace(value=self._deserializer(record.value))
        except Exception as cause:
            raise deserialization_error(record, cause) from cause


def _check_key(key: Data) -> bytes:
    data = to_bytes("key", key)
    if len(data) > limits.LOOKUP_KEY_BYTES:
        raise ValueError(f"key can have {limits.LOOKUP_KEY_BYTES} bytes, not {len(data)}")
    return data


def _check_condition(if_offset: int | None, if_absent: bool) -> Condition:
    if not isinstance(if_absent, bool):
        raise wrong_type("if_absent", "a bool", if_absent)
    if if_offset is not None and if_absent:
        raise ValueError("give either if_offset= or if_absent=")
    return Condition(None if if_offset is None else check_int("if_offset", if_offset), if_absent)
