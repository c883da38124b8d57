"""Leaves out the records of a watch that later ones have replaced.

A consumer reads each partition at its own pace. After a key has moved, its older records may therefore come last.
"""

from collections.abc import Mapping

from ..descriptions import TopicInfo
from ..records import Record
from .key_order import Past, Sighting, is_later, partition_counts, sighting_of

WATCHED_KEYS = 1_000_000
"""A watch remembers between this many and twice as many of the keys that have changed last."""
_UNKNOWN_PAST = Past((1,), "")


class ChangeSieve:
    def __init__(self, topic_id: bytes, sightings: Mapping[bytes, Sighting]) -> None:
        self.needs_topic = False
        """The next records wait for on_described()."""
        self._topic_id = topic_id
        self._recent: dict[bytes, Sighting] = {}
        self._older = sightings
        self._past: Past | None = None

    def sift(self, records: list[Record]) -> list[Record] | None:
        """None if a key has moved: only a description that is newer than a record can tell where it belongs."""
        past, self._past = self._past, None
        if past is None and any(self._find_elsewhere(each) for each in records):
            self.needs_topic = True
            return None
        return [each for each in records if self._admit(each, past or _UNKNOWN_PAST)]

    def on_described(self, topic: TopicInfo | None, mesh_id: str) -> None:
        """Without a description, the timestamps decide."""
        if topic is not None and topic.id != self._topic_id:
            self._topic_id, self._recent, self._older = topic.id, {}, {}
        self._past = _UNKNOWN_PAST if topic is None else Past(partition_counts(topic), mesh_id)
        self.needs_topic = False

    def _find_elsewhere(self, record: Record) -> Sighting | None:
        last = self._recent.get(record.key) or self._older.get(record.key)
        return last if last is not None and last.partition != record.partition else None

    def _admit(self, record: Record, past: Past) -> bool:
        if record.key is None:
            return True
        sighting, last = sighting_of(record), self._find_elsewhere(record)
        if last is not None and not is_later(record.key, sighting, last, past):
            return False
        if len(self._recent) >= WATCHED_KEYS:
            self._older, self._recent = self._recent, {}
        self._recent[record.key] = sighting
        return True
