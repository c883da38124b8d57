"""The admin requests that move replicas. AdminOperations inherits them."""

import asyncio
from collections.abc import Iterable
from time import monotonic

from .._arguments import check_int, check_seconds, check_text, check_topic, wrong_type
from ..descriptions import Moves
from ..errors import TimedOutError
from .base import AdminBase
from .decoding import decode_cluster, decode_moves

_POLL_S = 0.2


class ScalingOperations(AdminBase):
    async def move_partition(self, topic: str, partition: int, to: Iterable[str], *, rate: int | None = None) -> Moves:
        """Starts a move to the nodes `to`, the preferred leader first. `rate` is in bytes per second and node."""
        if isinstance(to, str | bytes) or not isinstance(to, Iterable):
            raise wrong_type("to", "a list of node names", to)
        fields = {
            "topic": check_topic(topic),
            "partition": check_int("partition", partition),
            "to": [check_text("a node's name", node) for node in to],
            "rate": _encode_rate(rate),
        }
        return decode_moves(await self._call("move_partition", fields))

    async def list_moves(self) -> Moves:
        return decode_moves(await self._call("list_moves", {}))

    async def cancel_moves(self, topic: str | None = None, partition: int | None = None) -> Moves:
        """The partitions return to the replicas that they had. Without arguments, this cancels all moves."""
        fields: dict[str, object] = {} if topic is None else {"topic": check_topic(topic)}
        if partition is not None:
            if topic is None:
                raise ValueError("partition= needs a topic")
            fields["partition"] = check_int("partition", partition)
        return decode_moves(await self._call("cancel_moves", fields))

    async def rebalance(self, *, dry_run: bool = False, rate: int | None = None) -> Moves:
        """Starts the fewest moves that even out racks, disks and leaders."""
        return decode_moves(await self._call("rebalance", {"dry_run": dry_run, "rate": _encode_rate(rate)}))

    async def drain_node(
        self, node: str, *, undo: bool = False, dry_run: bool = False, rate: int | None = None
    ) -> Moves:
        """Starts to move all replicas off the node. `undo` ends a drain, or a removal that has not finished."""
        fields = {"node": check_text("node", node), "undo": undo, "dry_run": dry_run, "rate": _encode_rate(rate)}
        return decode_moves(await self._call("drain_node", fields))

    async def remove_node(
        self, node: str, *, accept_loss: bool = False, dry_run: bool = False, rate: int | None = None
    ) -> Moves:
        """Like drain_node(), and the mesh then forgets the node. `accept_loss` gives up what only a dead node has."""
        fields = {
            "node": check_text("node", node),
            "accept_loss": accept_loss,
            "dry_run": dry_run,
            "rate": _encode_rate(rate),
        }
        return decode_moves(await self._call("remove_node", fields))

    async def wait_for_moves(self, timeout: float | None = None) -> None:
        """Returns once no partition moves and no node is being drained or removed. A cancel also ends a move."""
        deadline = monotonic() + check_seconds("timeout", timeout)
        while unfinished := await _describe_unfinished(self):
            if monotonic() >= deadline:
                raise TimedOutError(f"not finished after {timeout:g} s: {unfinished}")
            await self._run(asyncio.sleep(min(_POLL_S, deadline - monotonic())))


async def _describe_unfinished(admin: AdminBase) -> str:
    moves = decode_moves(await admin._call("list_moves", {}))
    if moves.count:
        stuck = (f"; {each.topic}/{each.partition} waits: {each.reason}" for each in moves.moves if each.reason)
        return f"moves under way: {moves.count}{next(stuck, '')}"
    nodes = decode_cluster(await admin._call("cluster_info", {})).nodes
    return ", ".join(f"{node.retiring} {node.name}" for node in nodes if node.retiring in ("draining", "removing"))


def _encode_rate(rate: int | None) -> int:
    return 0 if rate is None else check_int("rate", rate, 1)
