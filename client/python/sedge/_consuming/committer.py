"""Commits a member's positions, one request at a time."""

import asyncio
import math
from collections.abc import Callable
from dataclasses import dataclass

from .._net.router import Router
from .._wire import limits
from .progress import Position, Progress
from .session import Assignment

Positions = dict[Progress, Position]


@dataclass
class _Committed:
    position: Position | None = None
    """None while it is not certain."""
    highest_offset: float = -math.inf
    """That the group may have. The coordinator ignores a lower offset unless the commit says `rewind`."""


class Committer:
    def __init__(self, router: Router, group: str) -> None:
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

    async def commit(self, owner: Assignment, select: Callable[[], Positions]) -> None:
        """`select` is called after any earlier commit has ended, so that an older position never follows a newer."""
        async with self._lock:
            changes = [
                (progress, position, committed)
                for progress, position in select().items()
                if (committed := self._committed.get(progress))
                and committed.position != position
                and not progress.is_topic_deleted
            ]
            for first in range(0, len(changes), limits.OFFSETS_PER_COMMIT):
                await self._send(owner, changes[first : first + limits.OFFSETS_PER_COMMIT])

    async def _send(self, owner: Assignment, changes: list[tuple[Progress, Position, _Committed]]) -> None:
        fields = {
            "group": self._group,
            "member": owner.member,
            "epoch": owner.epoch,
            "offsets": [[*progress.partition, *position] for progress, position, _ in changes],
            "rewind": any(position.offset <= committed.highest_offset for _, position, committed in changes),
        }
        for _, position, committed in changes:
            committed.position, committed.highest_offset = None, max(committed.highest_offset, position.offset)
        await self._router.call("commit_offsets", fields)
        for _, position, committed in changes:
            committed.position, committed.highest_offset = position, position.offset
