"""The keys that a watch has shown, and which of them have gone. It makes no requests.

Once the reader has caught up, the listing with all changes applied equals a new listing. A key can go without a
tombstone that the reader sees. If the log's start has passed the key's record, that proves it. After every other sign
the partition gets a *review*: the reader goes back, and the records that it does not meet again have gone.
docs/design/keys.md lists the signs.
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from .._consuming.log_news import LogBounds, Loss
from ..records import Record
from .key_order import Past, Sighting, is_later, sighting_of

_TOMBSTONES_PER_GENERATION = 500_000
_MOST_AIMS = 4  # compaction may have replaced a record by one behind the end at which a review aimed


class _Entry(NamedTuple):
    """A key's last record in one partition."""

    sighting: Sighting
    offset: int
    value_hash: int | None
    generation: int

    @property
    def has_value(self) -> bool:
        return self.value_hash is not None


@dataclass
class _Review:
    seen_to: int
    """The records from here on may be new."""
    new_from: int
    """From here on they are. It is higher only in a log that was replaced."""
    in_doubt: set[bytes]
    """The keys whose entries the review has not met yet."""
    differing: dict[bytes, Record] = field(default_factory=dict)
    """The last records below `new_from` that match no entry."""
    aim: int = 0
    aims_reached: int = 0
    has_horizon_moved: bool = False


@dataclass
class _Log:
    entries: dict[bytes, _Entry] = field(default_factory=dict)
    position: int = 0
    start: int = 0
    horizon: int = 0
    replaced_to: int = 0
    """How far a log was read that has been replaced since the last review began."""
    trimmed: LogBounds | None = None
    """A new start, which counts once the reader has reached that response's end."""
    review: _Review | None = None


class WatchedKeys:
    def __init__(self, topic: str, past: Past) -> None:
        self.past = past
        self._topic = topic
        self._logs: defaultdict[int, _Log] = defaultdict(_Log)
        self._shown: dict[bytes, int] = {}  # the partition whose entry counts
        self._rivalled: set[bytes] = set()  # other partitions may have entries of these keys
        self._wanted_reviews: set[int] = set()
        self._tombstones = 0

    def on_listed(self, records: Iterable[Record]) -> None:
        """Takes the records of the listing, and then each key's last one again."""
        for record in records:
            if record.key is not None:
                self._logs[record.partition].entries[record.key] = self._entry_of(record)
                if self.is_elsewhere(record):
                    self._rivalled.add(record.key)
                self._shown[record.key] = record.partition

    def on_moved(self, partition: int, position: int) -> None:
        """The listing or a seek has put the reader there."""
        log = self._logs[partition]
        if log.review is not None:
            self._wanted_reviews.add(partition)
        log.position, log.review = position, None

    def has_read(self, partition: int | None) -> bool:
        return partition in self._logs

    def is_elsewhere(self, record: Record) -> bool:
        return self._shown.get(record.key, record.partition) != record.partition

    def on_record(self, record: Record) -> bool:
        """Whether the application gets it."""
        if record.key is None:
            review = self._logs[record.partition].review
            return review is None or record.offset >= review.seen_to
        log = self._logs[record.partition]
        if (review := log.review) is None:
            return self._admit(record)
        review.differing.pop(record.key, None)
        if record.offset >= review.new_from:
            review.in_doubt.discard(record.key)
            return self._admit(record)
        known = log.entries.get(record.key)
        if known and (known.offset, known.value_hash) == (record.offset, self._entry_of(record).value_hash):
            review.in_doubt.discard(record.key)
        else:
            review.differing[record.key] = record
        return False

    def on_horizon(self, partition: int, offset: int, horizon: int) -> None:
        """Takes the horizon of a response that began at `offset`. on_bounds() includes this."""
        log = self._logs[partition]
        before, log.horizon = log.horizon, horizon
        if horizon == before or horizon <= offset:
            return
        if log.review is not None:
            log.review.has_horizon_moved = True
            if horizon <= log.review.seen_to:
                return
        if any(each.has_value and each.offset < horizon for each in log.entries.values()):
            self._wanted_reviews.add(partition)

    def on_bounds(self, bounds: LogBounds) -> list[Record]:
        """Returns the changes that are certain now."""
        log = self._logs[bounds.partition]
        self.on_horizon(bounds.partition, log.position, bounds.tombstone_horizon)
        log.position = bounds.position
        return self._advance_review(log, bounds) + self._advance_start(log, bounds)

    def on_loss(self, loss: Loss) -> None:
        log = self._logs[loss.partition]
        if log.review is None or not loss.is_ahead:
            self._wanted_reviews.add(loss.partition)

    def on_replaced(self, partition: int, read_to: int, offset: int) -> None:
        """The reader has gone back to `offset`, perhaps so far that it meets overwritten values again."""
        log = self._logs[partition]
        log.replaced_to = max(log.replaced_to, read_to, log.review.new_from if log.review else 0)
        self.on_moved(partition, offset)
        self._wanted_reviews.add(partition)
        log.start, log.trimmed = 0, None

    def on_topic_deleted(self) -> list[Record]:
        return [each for partition, log in self._logs.items() for each in self._remove(partition, list(log.entries))]

    def due_reviews(self) -> set[int]:
        """A review is not interrupted for the next one, or a slow reader might never finish any."""
        return {each for each in self._wanted_reviews if self._logs[each].review is None}

    def begin_review(self, partition: int, position: int) -> int:
        """Takes the reader's position, and returns the offset to which it must go back."""
        log = self._logs[partition]
        # Older values count again when newer ones are lost, which may also happen unnoticed during the review.
        log.position = first = min(log.start, position)
        self._wanted_reviews.remove(partition)
        in_doubt = {key for key, entry in log.entries.items() if entry.offset >= first}
        log.review, log.replaced_to = _Review(position, max(position, log.replaced_to), in_doubt), 0
        return first

    def _entry_of(self, record: Record) -> _Entry:
        value_hash = None if record.value is None else hash(record.value)
        return _Entry(sighting_of(record), record.offset, value_hash, self._tombstones // _TOMBSTONES_PER_GENERATION)

    def _admit(self, record: Record) -> bool:
        key = record.key
        if record.value is None:
            self._count_tombstone()
        self._logs[record.partition].entries[key] = entry = self._entry_of(record)
        if self.is_elsewhere(record):
            self._rivalled.add(key)
            if not is_later(key, entry.sighting, self._logs[self._shown[key]].entries[key].sighting, self.past):
                return False
        self._shown[key] = record.partition
        return True

    def _advance_review(self, log: _Log, bounds: LogBounds) -> list[Record]:
        review = log.review
        # A new leader's stable end may lie below what the reader has seen.
        if review is None or bounds.position < min(max(review.seen_to, review.aim), bounds.end):
            return []
        review.aim, review.aims_reached = bounds.stable_end, review.aims_reached + 1
        if bounds.position < bounds.stable_end and review.aims_reached <= _MOST_AIMS:
            return []
        log.review = None
        return self._conclude(review, log, bounds)

    def _conclude(self, review: _Review, log: _Log, bounds: LogBounds) -> list[Record]:
        differing = [
            each
            for each in review.differing.values()
            if each.offset >= bounds.start and (each.value is not None or each.key in self._shown)
        ]
        missing = {key: log.entries[key] for key in review.in_doubt if key in log.entries}
        # If the log was also replaced meanwhile, the tombstones that have expired below `seen_to` may have been new.
        if review.has_horizon_moved and (
            differing or any(each.has_value or each.offset >= log.horizon for each in missing.values())
        ):
            self._wanted_reviews.add(bounds.partition)
        changes = []
        for record in differing:
            # Its tombstone may have expired between two responses.
            may_be_deleted = record.value is not None and review.has_horizon_moved and record.offset < log.horizon
            if not may_be_deleted or (record.key in log.entries and log.entries[record.key].has_value):
                missing.pop(record.key, None)
                if self._admit(record):
                    changes.append(record)
        return changes + self._remove(bounds.partition, missing.keys() & log.entries.keys())

    def _advance_start(self, log: _Log, bounds: LogBounds) -> list[Record]:
        """A key below the start has not gone if it has a newer record that the reader has yet to reach."""
        changes = []
        while log.trimmed or bounds.start > log.start:
            log.trimmed = trimmed = log.trimmed or bounds
            if bounds.position < min(trimmed.stable_end, bounds.end):
                break
            log.start, log.trimmed = trimmed.start, None
            gone = [key for key, entry in log.entries.items() if entry.offset < log.start]
            changes += self._remove(bounds.partition, gone)
        return changes

    def _remove(self, partition: int, keys: Iterable[bytes]) -> list[Record]:
        changes = []
        for key in keys:
            entry = self._logs[partition].entries.pop(key)
            if self._shown[key] != partition:
                continue
            del self._shown[key]
            if entry.has_value:
                changes.append(Record(self._topic, partition, entry.offset, key, None, (), entry.sighting.timestamp_ms))
            if key in self._rivalled:
                self._uncover_rivals(key)
        return sorted(changes, key=lambda each: each.offset)

    def _uncover_rivals(self, key: bytes) -> None:
        """A value in another partition is the key's last one now. Entries hold no values, so a review fetches it."""
        self._rivalled.remove(key)
        rivals = [log.entries.pop(key) for log in self._logs.values() if key in log.entries]
        if any(each.has_value for each in rivals):
            self._wanted_reviews.update(each.sighting.partition for each in rivals)

    def _count_tombstone(self) -> None:
        """A tombstone's entry only hides the older records that a slower partition has yet to deliver."""
        self._tombstones += 1
        generation, rest = divmod(self._tombstones, _TOMBSTONES_PER_GENERATION)
        if rest == 0:
            for partition, log in self._logs.items():
                old = {
                    key for key, each in log.entries.items() if not each.has_value and each.generation + 2 < generation
                }
                self._remove(partition, old - self._rivalled)
