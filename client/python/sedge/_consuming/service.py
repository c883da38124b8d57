"""The consumer on its I/O thread. The application takes no records while one of these operations runs."""

import asyncio

from .._admin.decoding import decode_topic
from .._net.router import Router
from ..errors import OffsetOutOfRangeError, UnknownPartitionError
from ..records import Start, TopicPartition
from .fetcher import Fetcher
from .inbox import Inbox
from .member import Member
from .offsets import resolve_start
from .progress import Mark, Position, Progress


class ConsumerService:
    def __init__(self, router: Router, inbox: Inbox, fetcher: Fetcher, member: Member | None) -> None:
        self._router, self._inbox, self._fetcher, self._member = router, inbox, fetcher, member
        self._followed: dict[str, tuple[bytes, int]] = {}  # the id and partition count of each whole topic

    async def assign(self, topics: list[str], partitions: dict[TopicPartition, Start | Mark | None]) -> None:
        """Reads all partitions of `topics`, and `partitions`. None stands for the consumer's `start`."""
        counts, ids = {}, {}
        for topic in dict.fromkeys([*topics, *(each.topic for each in partitions)]):
            fields = {"topic": topic, "operation": "read"}
            response = await self._router.call("describe_topic", fields, expects_topic=True)
            info = decode_topic(response.fields.child("topic"))
            counts[topic], ids[topic] = len(info.partitions), info.id
        for topic, index in partitions:
            if index >= counts[topic]:
                raise UnknownPartitionError(f"topic {topic!r} has no partition {index}; it has {counts[topic]}")
        whole = (TopicPartition(topic, index) for topic in topics for index in range(counts[topic]))
        starts = {**dict.fromkeys(whole), **partitions}
        self._fetcher.assign(await asyncio.gather(*(self._new_progress(*each) for each in starts.items())))
        for topic in topics:
            self._followed[topic] = ids[topic], counts[topic]
            self._router.watch(topic, self._on_shape)
        await self._fetcher.wait_for_starts(self._router.timeout)

    def _on_shape(self, topic: str, topic_id: bytes, count: int) -> None:
        """All records of an added partition are newer than the consumer, so its `start` does not apply."""
        known_id, known_count = self._followed[topic]
        if topic_id != known_id or count <= known_count:
            return
        self._followed[topic] = topic_id, count
        added = [Progress(TopicPartition(topic, index), Position(0)) for index in range(known_count, count)]
        self._fetcher.assign([*self._fetcher.assigned.values(), *added])
        self._inbox.interrupt()

    async def _new_progress(self, partition: TopicPartition, start: Start | Mark | None) -> Progress:
        if isinstance(start, Mark):
            progress = Progress(partition, start.position)
            progress.topic_id = start.topic_id
            return progress
        return Progress(partition, None if start is None else Position(await self._fetcher.resolve(partition, start)))

    async def seek(self, progress: Progress, to: Start) -> None:
        partition = progress.partition
        offset = await self._fetcher.resolve(partition, to)
        if offset == to and offset > (end := await resolve_start(self._router, partition, "end", "uncommitted")):
            raise OffsetOutOfRangeError(f"cannot seek to offset {offset}: {partition} ends at {end}")
        progress.move_to(Position(offset))
        progress.topic_id = b""
        self._fetcher.restart(progress)

    async def rewind(self, offsets: dict[Progress, int]) -> None:
        for progress, offset in offsets.items():
            progress.move_to(Position(offset))
            self._fetcher.restart(progress)

    async def fetch_again(self, partitions: list[Progress]) -> None:
        for progress in partitions:
            self._fetcher.restart(progress)

    async def set_paused(self, partitions: list[Progress], is_paused: bool) -> None:
        for progress in partitions:
            if progress.is_paused != is_paused:
                progress.is_paused = is_paused
                self._fetcher.restart(progress)

    async def finish(self) -> None:
        if self._member is not None:
            await self._member.leave()

    def disable(self) -> None:
        self._inbox.interrupt()
