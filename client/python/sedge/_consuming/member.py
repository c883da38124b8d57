"""A consumer's membership in a group: it applies assignments to the fetcher, and commits."""

import asyncio
import math
from collections.abc import Callable
from fnmatch import fnmatchcase

from .._admin.decoding import decode_topic
from .._net.router import Router
from .._runtime.logs import log
from .._runtime.pacing import Signal, spawn
from .._wire.messages import restate
from ..errors import FencedError, NotAssignedError, SedgeError, UnknownMemberError, UnknownTopicError
from ..records import TopicPartition
from .committer import Committer, Positions, Texts, encode_offset
from .fetcher import Fetcher
from .progress import Position, Progress
from .session import Assignment, GroupOptions, Session

_COMMIT_STARTS_S = 0.2


class Member:
    def __init__(self, router: Router, fetcher: Fetcher, options: GroupOptions, on_change: Callable[[], None]) -> None:
        """`router` must not be the fetcher's, because heartbeats would queue behind fetched records."""
        self.session = Session(router, options, on_change)
        self.commits_automatically = options.commit_interval is not None
        self._router, self._fetcher, self._options = router, fetcher, options
        self._committer = Committer(router, options)
        self._tasks: list[asyncio.Task[None]] = []
        # Where this member began in partitions without a committed offset. That is committed at once, even without
        # automatic commits: a later owner that looked up "end" again would skip the records in between.
        self._starts: Positions = {}
        self._start_found = Signal()
        # The group loses its offsets with the disk of its only node. This member then continues from its own.
        self._earlier: dict[TopicPartition, tuple[Position, bytes]] = {}
        # A partition has gone while the application held records of it, which its next owner reads again.
        self._has_lost_records = False
        fetcher.on_start_found = self._on_start_found
        fetcher.member_name = lambda: self.session.applied.member

    async def join(self) -> None:
        if not self._tasks:
            patterns = [each for each in self._options.topics if "*" in each]
            names = [each for each in self._options.topics if "*" not in each]
            await asyncio.gather(self._note_matching_topic_ids(patterns), *map(self._note_topic_id, names))
            self._tasks = [spawn(self.session.keep_alive()), spawn(self._commit_regularly())]
        await self.session.wait_until_joined(self._router.timeout)
        await self.apply(self.session.offered)
        await self._fetcher.wait_for_starts(self._router.timeout)
        await self._commit_quietly(self._select_starts, self.session.patience)

    async def leave(self) -> None:
        if self._tasks:
            await self._commit_quietly(self._select_automatic, self.session.patience)
            for task in self._tasks:
                task.cancel()
            await self.session.leave()

    def revoked_by(self, assignment: Assignment) -> list[TopicPartition]:
        is_same_member = assignment.member == self.session.applied.member
        return [each for each in self._fetcher.assigned if not is_same_member or each not in assignment.committed]

    async def apply(self, assignment: Assignment) -> None:
        """The application must not take records meanwhile."""
        revoked = set(self.revoked_by(assignment))
        if revoked and assignment.member == self.session.applied.member:
            await self._commit_quietly(self._select_automatic, self.session.patience)
        for partition in revoked:
            progress = self._fetcher.assigned[partition]
            self._has_lost_records |= progress.has_uncommitted_records
            if (position := self._committer.remove(progress)) and not progress.is_topic_deleted:
                self._earlier[partition] = position, progress.topic_id
        kept = {partition: each for partition, each in self._fetcher.assigned.items() if partition not in revoked}
        added = [await self._take_over(each, assignment) for each in assignment.committed if each not in kept]
        self._fetcher.assign([*kept.values(), *added])
        self.session.mark_applied(assignment)
        self._start_found.notify()

    async def commit(self, positions: Positions, texts: Texts) -> None:
        self._check_membership()
        await self._committer.commit(self.session.applied, lambda: positions, texts)
        self._has_lost_records = False

    def would_lose_records(self, assignment: Assignment) -> bool:
        """Whether the assignment takes away records that this member could still commit."""
        at_stake = (self._fetcher.assigned[each].has_uncommitted_records for each in self.revoked_by(assignment))
        return assignment.member == self.session.applied.member and any(at_stake)

    def encode_for_transaction(self, positions: Positions, texts: Texts) -> dict[str, object] | None:
        """Raises if the transaction must not commit. Returns None if the group has all these positions."""
        if self._has_lost_records:
            raise NotAssignedError("a partition whose records were read has gone to another member")
        for progress in self._fetcher.assigned.values():
            if progress.is_topic_deleted and progress.has_uncommitted_records:
                raise NotAssignedError(
                    f"topic {progress.partition.topic!r} is gone, so its offsets cannot be committed"
                )
        if not positions:
            return None
        self._check_membership()
        offsets = [encode_offset(progress, position, texts) for progress, position in positions.items()]
        return {**self._options.identify(self.session.applied.member, self.session.applied.epoch), "offsets": offsets}

    async def on_transaction_committed(self, positions: Positions, texts: Texts) -> None:
        await self._committer.on_committed_elsewhere(positions, texts)

    async def rewind(self) -> None:
        """Returns to the committed offsets."""
        self._has_lost_records = False
        for progress in self._fetcher.assigned.values():
            if progress.committed is not None and progress.has_uncommitted_records:
                progress.move_to(progress.committed)
                progress.mark_committed(progress.committed, progress.metadata)
                self._fetcher.restart(progress)

    def _check_membership(self) -> None:
        if isinstance(refusal := self.session.refusal, FencedError):
            raise restate(refusal)
        if self.session.offered.member != self.session.applied.member:
            raise UnknownMemberError("the group has removed this member; the next owners read these records again")

    async def _take_over(self, partition: TopicPartition, assignment: Assignment) -> Progress:
        committed = assignment.committed[partition]
        earlier = self._earlier.pop(partition, None)
        if committed is None and earlier is not None and await self._may_be_same_topic(partition.topic, earlier[1]):
            progress = Progress(partition, earlier[0])
            self._starts[progress] = earlier[0]
        else:
            progress = Progress(partition, committed, assignment.metadata.get(partition, ""))
        self._committer.add(progress, committed)
        return progress

    async def _may_be_same_topic(self, topic: str, topic_id: bytes) -> bool:
        try:
            response = await self._router.call("describe_topic", {"topic": topic}, timeout=self.session.patience)
            return decode_topic(response.fields.child("topic")).id == topic_id
        except SedgeError:
            return True  # the reader still compares epochs, whereas starting at "end" could skip records

    async def _note_topic_id(self, topic: str) -> None:
        try:
            fields = {"topic": topic, "operation": "read"}
            response = await self._router.call("describe_topic", fields, expects_topic=True)
        except UnknownTopicError:
            log.warning("topic %r does not exist; group %r reads it once it does", topic, self._options.name)
        else:
            self._fetcher.topic_ids_at_join[topic] = decode_topic(response.fields.child("topic")).id

    async def _note_matching_topic_ids(self, patterns: list[str]) -> None:
        after = ""
        while patterns:
            page = (await self._router.call("metadata", {"after": after})).fields
            ids = {each.get("name", str): each.get("id", bytes) for each in page.children("topics")}
            matching = (name for name in ids if any(fnmatchcase(name, pattern) for pattern in patterns))
            self._fetcher.topic_ids_at_join.update({name: ids[name] for name in matching})
            if not page.get("more", bool, False) or max(ids, default="") <= after:
                return
            after = max(ids)

    def _on_start_found(self, progress: Progress) -> None:
        assert progress.cursor is not None
        self._starts[progress] = progress.cursor.finished_position()
        self._start_found.notify()

    def _select_starts(self) -> Positions:
        self._starts = {each: start for each, start in self._starts.items() if self._committer.is_unknown(each)}
        return self._starts

    def _select_automatic(self) -> Positions:
        if self._options.commit_interval is None:
            return self._select_starts()
        assigned = self._fetcher.assigned.values()
        return {progress: cursor.finished_position() for progress in assigned if (cursor := progress.cursor)}

    async def _commit_regularly(self) -> None:
        while True:
            interval = self._options.commit_interval or math.inf
            await self._start_found.wait(min(interval, _COMMIT_STARTS_S) if self._select_starts() else interval)
            if self.session.is_valid:
                await self._commit_quietly(self._select_automatic, None)

    async def _commit_quietly(self, select: Callable[[], Positions], timeout: float | None) -> None:
        """After a failure the next commit covers these positions, or another member reads the records again."""
        commit = asyncio.ensure_future(self._committer.commit(self.session.applied, select, {}))
        try:
            await asyncio.wait([commit], timeout=timeout)
        finally:
            is_late = commit.cancel()
        error = "the mesh does not respond" if is_late else commit.exception()
        if error is not None and not isinstance(error, UnknownMemberError | NotAssignedError | FencedError):
            log.warning("group %r could not commit, so records may be delivered again: %s", self._options.name, error)
