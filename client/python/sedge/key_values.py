"""The blocking client for the last values of keys."""

from __future__ import annotations

import math

from ._filters import KeyFilters
from ._last_values.base import KeyValuesBase
from ._last_values.watch import WatchBase
from ._producing.record_parts import Data
from ._runtime.waiting import BlockingWaiter, run_blocking
from .consumer import Consumer
from .records import Delivery, KeyListing, Record


class Watch(WatchBase, Consumer):
    """A consumer of the records that follow the values in `present`. KeyValues.watch() creates it.

        with store.watch("settings", "boiler/#") as watch:
            settings = {record.key: record.value for record in watch.present}
            for record in watch:
                settings[record.key] = record.value  # None if the key was deleted

    No write is missed or repeated between the two. Before the first read, positions() are the offsets that divide them.
    After a key has moved to another partition, the watch leaves out its older records that are read last.

    A key that goes without a tombstone that the watch could read comes with the value None too, and with the offset and
    the timestamp of the value that has gone. To find such keys the watch may read records again, so positions() may go
    back. If the topic is deleted, all keys go, and every further read raises UnknownTopicError; begin a new watch then.
    """

    def __enter__(self) -> Watch:
        return self


class KeyValues(KeyValuesBase):
    """Gets, puts, deletes, lists and watches the last value of each key in a topic. Thread-safe.

        with sedge.KeyValues("127.0.0.1:7701") as store:
            record = store.get("settings", "boiler/setpoint")
            store.put("settings", "boiler/setpoint", "72", if_offset=record.offset)

    Keys are bytes or str, and return as bytes. A read is never stale: it sees every write that was acknowledged with
    acks="all" before it began.
    """

    _waiter_type = BlockingWaiter

    def get(self, topic: str, key: Data) -> Record | None:
        """The key's last record. None if the key was never written, or was deleted.

        Raises:
            SearchIncompleteError: The topic is not compacted, and the newest 64 MB of a partition lack the key.
        """
        return run_blocking(self._get(topic, key))

    def put(
        self, topic: str, key: Data, value: object, *, if_offset: int | None = None, if_absent: bool = False
    ) -> Delivery:
        """Returns when the value is acknowledged. A retry is stored once, and does not fail against its own write.

        A condition needs a topic with cleanup=compact and partitions_fixed=true.

        Args:
            if_offset: Store it only if the key's value is still the record at this offset. None is no condition.
            if_absent: Store it only if the key has no value.

        Raises:
            ConditionFailedError: Nothing was stored. It has the `present_offset` of the key's value.
            SedgeError: If it has `outcome_unknown` set, the value may be stored anyway.
        """
        return run_blocking(self._put(topic, key, value, if_offset, if_absent))

    def delete(self, topic: str, key: Data, *, if_offset: int | None = None, if_absent: bool = False) -> Delivery:
        """Stores a tombstone, with the conditions and errors of put()."""
        return run_blocking(self._write(topic, key, None, if_offset, if_absent))

    def list(self, topic: str, keys: KeyFilters | None = None) -> KeyListing:
        """The values of all keys, or of those that match the filters, as for a Consumer.

        It reads the topic and keeps the values in memory. The client's timeout bounds each pause, not the whole.
        """
        return run_blocking(self._list(topic, keys))

    def watch(self, topic: str, keys: KeyFilters | None = None) -> Watch:
        """Lists the values, and returns them with a consumer of all later changes. Close it when you are done."""
        return run_blocking(self._watch(Watch, topic, keys))

    def close(self) -> None:
        """Watches stay open."""
        run_blocking(self._stop_io(math.inf))

    def __enter__(self) -> KeyValues:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
