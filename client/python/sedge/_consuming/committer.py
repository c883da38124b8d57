"""Commits a member's positions, one request at a time."""

import asyncio
import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from .._net.router import Router
from .._runtime.logs import log
from .._wire import limits
from ..records import TopicPartition
from .progress import Position, Progress
from .session import Assignment, GroupOptions

Positions = dict[Progress, Position]
Texts = Mapping[TopicPartition, str]
"""The metadata of a commit."""


def encode_offset(progress: Progress, position: Position, texts: Texts) -> list[object]:
    text = texts.get(progress.partition)
    return [*progress.partition, *position, *([text] if text else [])]


@dataclass
class _Committed:
    position: Position | None = None
    """None while it is not certain."""
    highest_offset: float = -math.inf
    """That the group may have. The coordinator ignores a lower offset unless the commit says `rewind`."""


class Committer:
    def __init__(self, router: Router, group: GroupOptions) -> None:
        self._router, self._group = router, group
        self._committed: dict[Progress, _Committed] = {}
        self._lock = asyncio.Lock()

    def add(self, progress: Progress, position: Position | None) -> None:
        self._committed[progress] = _Committed() if position is None else _Committed(position, position.offset)

    def remove(self, progress: Progress) -> Position | None:
        return self._committed.pop(progress).position

    def is_unknown(self, progress: Progress) -> bool:
        """Whether the group may have no offset for the partition."""
        committed = self._committed.get(progress)
        return committed is not None and committed.position is None and not progress.is_topic_deleted

    async def commit(self, owner: Assignment, select: Callable[[], Positions], texts: Texts) -> None:
        """`select` is called after any earlier commit has ended, so that an older position never follows a newer."""
        async with self._lock:
            changes = [
                (progress, position)
                for progress, position in select().items()
                if (committed := self._committed.get(progress))
                and (committed.position != position or progress.partition in texts)
                and not progress.is_topic_deleted
            ]
            most = limits.OFFSETS_WITH_METADATA_PER_COMMIT if texts else limits.OFFSETS_PER_COMMIT
            for first in range(0, len(changes), most):
                await self._send(owner, dict(changes[first : first + most]), texts)

    async def on_committed_elsewhere(self, positions: Positions, texts: Texts) -> None:
        """A transaction has committed them."""
        async with self._lock:
            self._note(positions, texts)

    async def _send(self, owner: Assignment, positions: Positions, texts: Texts) -> None:
        known = [
            (each, position, self._committed[each]) for each, position in positions.items() if each in self._committed
        ]
        fields = {
            **self._group.identify(owner.member, owner.epoch),
            "offsets": [encode_offset(progress, position, texts) for progress, position, _ in known],
            # A repeated first commit must not rewind, because it could arrive after that of a transaction.
            "rewind": any(
                position.offset < committed.highest_offset
                or (position.offset == committed.highest_offset and (position != progress.committed or bool(texts)))
                for progress, position, committed in known
            ),
        }
        for _, position, committed in known:
            committed.position, committed.highest_offset = None, max(committed.highest_offset, position.offset)
        response = await self._router.call("commit_offsets", fields)
        self._note(positions, texts)
        if warning := response.fields.optional("warning", str):
            log.warning("group %r: %s", self._group.name, warning)

    def _note(self, positions: Positions, texts: Texts) -> None:
        for progress, position in positions.items():
            if progress in self._committed:
                self._committed[progress] = _Committed(position, position.offset)
                if position != progress.committed or progress.partition in texts:
                    progress.mark_committed(position, texts.get(progress.partition, ""))
