"""The consumer on the application's side."""

import asyncio
import math
from collections.abc import Callable, Coroutine, Iterable, Mapping
from time import monotonic
from typing import Any

from .._arguments import check_callables, check_group, check_int, check_topic, wrong_type
from .._net.keys import KeyPath
from .._runtime.client import DEFAULT_NODES, DEFAULT_TIMEOUT_S, Client, Nodes
from .._runtime.promise import Job
from .._wire import limits
from .._wire.messages import restate
from ..errors import ClosedError, DeserializationError, NotAssignedError, SedgeError
from ..records import ByPartition, Gap, Record, Start, TopicPartition
from .fetcher import Fetcher
from .handout import Deserializer, Handout
from .inbox import Inbox
from .member import GroupOptions, Member
from .offsets import check_partition, check_start
from .progress import Cursor, Position, Progress
from .service import ConsumerService

Pair = tuple[str, int]
PartitionCallback = Callable[[list[TopicPartition]], object]

DEFAULT_MAX_RECORDS = 500


class ConsumerBase(Client):
    def __init__(
        self,
        nodes: Nodes = DEFAULT_NODES,
        topics: str | Iterable[str] = (),
        *,
        group: str | None = None,
        start: Start = "beginning",
        partitions: Iterable[Pair] | ByPartition[Start] = (),
        auto_commit: bool = True,
        commit_every_ms: int = 5_000,
        session_ms: int = 10_000,
        on_assign: PartitionCallback | None = None,
        on_revoke: PartitionCallback | None = None,
        on_gap: Callable[[Gap], object] | None = None,
        key_deserializer: Deserializer | None = None,
        value_deserializer: Deserializer | None = None,
        fetch_bytes: int = 1 << 20,
        buffer_bytes: int = 16 << 20,
        mesh_key: KeyPath | None = None,
        identity: KeyPath | None = None,
        direct: bool = True,
        timeout: float = DEFAULT_TIMEOUT_S,
    ) -> None:
        """The blocking consumer connects and finds its starting offsets here; the asyncio consumer does in start().

        Args:
            nodes: "host:port", several separated by commas, or a list. One reachable node is enough.
            topics: Without a group, the consumer reads all their partitions, including those added later.
            group: Share the partitions with this group's members, and continue at its committed offsets.
            start: Where to begin in a partition that has no committed offset.
            partitions: Without a group: (topic, partition) pairs to read, or a dict from such pairs to their starts.
            auto_commit: Commit finished records regularly, before a partition moves, and on close().
            commit_every_ms: The interval of automatic commits.
            session_ms: A member that is unreachable for this long loses its partitions.
            on_assign: Called with the new partitions, before their first records.
            on_revoke: Called with the partitions that go to other members. It may call commit().
            on_gap: Called when records are skipped or offsets are reused. A warning is logged either way.
            key_deserializer: Converts a key that is not None.
            value_deserializer: Converts a value that is not None.
            fetch_bytes: The size of one fetch.
            buffer_bytes: Fetching ahead pauses at this size.
            mesh_key: The path of the mesh's public key file.
            identity: The path of the user's secret key file.
            direct: Connect to the partitions' leaders. If false, one node forwards everything.
            timeout: The seconds for which starting, seek() and commit() retry. Reading retries without a limit.
        """
        super().__init__("consumer", nodes, mesh_key, identity, timeout)
        check_callables(on_assign=on_assign, on_revoke=on_revoke, on_gap=on_gap)
        check_callables(key_deserializer=key_deserializer, value_deserializer=value_deserializer)
        self._topics, self._partitions = _check_topics(topics), _check_partitions(partitions)
        if not self._topics and not self._partitions:
            raise ValueError('a consumer needs something to read, such as topics=["readings"]')
        start = check_start("start", start)
        fetch_bytes = check_int("fetch_bytes", fetch_bytes, 1, limits.BATCH_BYTES)
        self._inbox = Inbox(self._io, check_int("buffer_bytes", buffer_bytes, 1))
        interval = check_int("commit_every_ms", commit_every_ms, 1) / 1000 if auto_commit else None
        options = None if group is None else self._check_group(group, session_ms, interval)

        router = self._new_router(direct)
        self._fetcher = Fetcher(router, self._inbox, fetch_bytes, start, is_in_group=options is not None)
        self._member: Member | None = None
        if options is not None:
            self._member = Member(self._new_router(direct=False), self._fetcher, options, self._inbox.interrupt)
        self._service = ConsumerService(router, self._inbox, self._fetcher, self._member)
        self._handout = Handout(self._inbox, key_deserializer, value_deserializer)
        self._on_assign, self._on_revoke, self._on_gap = on_assign, on_revoke, on_gap
        self._announced: dict[TopicPartition, Progress] = {}  # what the callbacks have reported as assigned
        self._change: Job[None] | None = None
        self._starting: Job[None] | None = None
        self._is_reading = False
        self._inbox.has_news = True
        self._start_io(self._service)
        self._on_created()

    def _on_created(self) -> None:
        pass

    def _check_group(self, group: str, session_ms: int, commit_interval: float | None) -> GroupOptions:
        if self._partitions:
            raise ValueError("the group assigns the partitions; give either group= or partitions=")
        if len(self._topics) > limits.GROUP_TOPICS:
            raise ValueError(f"a group member can read {limits.GROUP_TOPICS} topics, not {len(self._topics)}")
        check_int("session_ms", session_ms, limits.MIN_SESSION_MS, limits.MAX_SESSION_MS)
        return GroupOptions(check_group(group), self._topics, session_ms, commit_interval)

    def assignment(self) -> list[TopicPartition]:
        """The partitions that this consumer reads. In a group they change only while the application reads."""
        return sorted(self._fetcher.assigned)

    def positions(self) -> dict[TopicPartition, int]:
        """The offset of the next record in each partition. Pass this as `partitions=` to continue there later."""
        return {progress.partition: position.offset for progress, position in self._handed_positions().items()}

    def _begin_start(self) -> None:
        """Does nothing if starting has succeeded, or is under way."""
        if self._starting is None:
            start = self._member.join() if self._member else self._service.assign(self._topics, self._partitions)
            self._begin_change(start)
            self._starting = self._change

    async def _start(self) -> None:
        """Also waits for an operation whose caller was cancelled."""
        self._io.check_open()
        self._begin_start()
        await self._finish_change()

    def _take(self, cursor: Cursor | None, max_records: int) -> list[Record]:
        try:
            return [] if cursor is None else self._handout.take(cursor, max_records)
        except DeserializationError:
            raise
        except BaseException:  # such as KeyboardInterrupt: the application never gets what was taken so far
            rewound = self._handout.take_back(self._fetcher.assigned.values())
            if self._io.is_open:
                self._begin_change(self._service.fetch_again(rewound))
            raise

    async def _next_cursor(self, timeout: float) -> Cursor | None:
        """Marks the handed records as finished, and waits for more. None after the timeout, or after close()."""
        self._io.check_open()
        if self._is_reading:
            raise RuntimeError("this consumer is already being read; use it from one thread or task at a time")
        self._is_reading = True
        try:
            self._handout.finish_handed()
            await self._waiter.share_loop()
            self._begin_start()
            return await self._wait_for_cursor(monotonic() + timeout)
        except ClosedError:
            if self._io.is_open:
                raise
            return None
        finally:
            self._is_reading = False

    async def _wait_for_cursor(self, deadline: float) -> Cursor | None:
        inbox, session = self._inbox, self._member.session if self._member else None
        while self._io.is_open:
            if not await self._finish_change(deadline - monotonic()):
                return None
            if inbox.has_news:
                await self._handle_news()
                continue
            may_read = session is None or session.is_valid
            if may_read and (cursor := self._handout.next_cursor()):
                return cursor
            if may_read and not inbox.has_news and (notice := self._handout.take_notice()):
                if isinstance(notice, SedgeError):
                    raise notice
                if self._on_gap is not None:
                    await self._waiter.call_back(self._on_gap, notice)
            elif not await self._waiter.wait(inbox.watch(for_items=may_read), deadline - monotonic()):
                return None
        return None

    async def _handle_news(self) -> None:
        self._inbox.has_news = False
        try:
            await self._announce_assigned()
            if self._member is not None:
                await self._follow_group(self._member)
        except BaseException:
            self._inbox.has_news = True  # the next read continues here
            raise

    async def _announce_assigned(self) -> None:
        previous, self._announced = self._announced, self._fetcher.assigned
        added = [each for each, progress in self._announced.items() if previous.get(each) is not progress]
        if added and self._on_assign is not None:
            try:
                await self._waiter.call_back(self._on_assign, sorted(added))
            except (asyncio.CancelledError, KeyboardInterrupt):
                self._announced = previous  # the next read calls it again
                raise

    async def _follow_group(self, member: Member) -> None:
        session = member.session
        refusal, session.refusal = session.refusal, None
        if refusal is not None:
            raise restate(refusal)
        if not session.has_new_assignment:
            return
        assignment = session.offered
        try:
            if (revoked := member.revoked_by(assignment)) and self._on_revoke is not None:
                await self._waiter.call_back(self._on_revoke, sorted(revoked))
        except Exception:
            self._begin_change(member.apply(assignment))  # a failing callback must not block the group
            raise
        self._begin_change(member.apply(assignment))

    def _begin_change(self, work: Coroutine[Any, Any, None]) -> None:
        """Starts an operation that changes positions. It outlives a cancelled caller, and reads wait for it."""
        self._inbox.interrupt()
        self._change = self._io.submit(work)

    async def _finish_change(self, timeout: float = math.inf) -> bool:
        change = self._change
        if change is None:
            return True
        if not await self._waiter.wait(change, timeout):
            return False
        self._change = None
        try:
            self._io.result_of(change)
        except SedgeError:
            if change is self._starting:
                self._starting = None  # the next call tries again
            raise
        return True

    async def _make_change(self, work: Coroutine[Any, Any, None]) -> None:
        self._begin_change(work)
        await self._finish_change()

    async def _seek(self, topic: str, partition: int, to: Start) -> None:
        to = check_start("to", to)
        await self._start()
        await self._make_change(self._service.seek(self._progress_of((topic, partition)), to))

    async def _set_paused(self, partitions: tuple[Pair, ...], is_paused: bool) -> None:
        await self._start()
        chosen = [self._progress_of(each) for each in partitions or self._fetcher.assigned]
        await self._make_change(self._service.set_paused(chosen, is_paused))

    async def _commit(self, offsets: ByPartition[int] | None) -> None:
        if self._member is None:
            raise RuntimeError("only a consumer with group= can commit; without one, save positions() yourself")
        await self._start()
        positions = self._handed_positions()
        if offsets is None:
            self._handout.finish_handed()
        elif isinstance(offsets, Mapping):
            chosen = {self._progress_of(pair): check_int("an offset", offset) for pair, offset in offsets.items()}
            positions = {each: _position_up_to(positions.get(each), each, offset) for each, offset in chosen.items()}
        else:
            raise wrong_type("offsets", "a dict from (topic, partition) to the next offset", offsets)
        await self._run(self._member.commit(positions))

    def _handed_positions(self) -> dict[Progress, Position]:
        assigned = self._fetcher.assigned.values()
        return {progress: cursor.handed_position() for progress in assigned if (cursor := progress.cursor)}

    def _progress_of(self, pair: Pair) -> Progress:
        partition = check_partition(pair)
        progress = self._fetcher.assigned.get(partition)
        if progress is None:
            raise NotAssignedError(f"{partition} is not assigned to this consumer")
        return progress


def _position_up_to(handed: Position | None, progress: Progress, offset: int) -> Position:
    if handed is None or offset > handed.offset:
        raise ValueError(
            f"cannot commit offset {offset} of {progress.partition}, which is not read that far; use seek()"
        )
    return handed if offset == handed.offset else Position(offset)


def _check_topics(topics: str | Iterable[str]) -> list[str]:
    if isinstance(topics, bytes) or not isinstance(topics, Iterable):
        raise wrong_type("topics", "a topic name or a list of them", topics)
    return list(dict.fromkeys(map(check_topic, [topics] if isinstance(topics, str) else topics)))


def _check_partitions(
    partitions: Iterable[Pair] | ByPartition[Start],
) -> dict[TopicPartition, Start | None]:
    if isinstance(partitions, Mapping):
        return {check_partition(pair): check_start("a partition's start", start) for pair, start in partitions.items()}
    if not isinstance(partitions, Iterable):
        raise wrong_type("partitions", "a list of (topic, partition) pairs", partitions)
    return dict.fromkeys(map(check_partition, partitions))
