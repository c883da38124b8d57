"""The consumer protocol of KIP-848 on the wire. Debian's clients lack it; `scripts/interop consumers` has real ones."""

import struct
from collections.abc import Callable
from contextlib import closing

from harness import Node, Sedge, wait_until
from kafka_member import NO_TAGS, NULL, Member, compact
from kafka_support import kafka_mesh, with_kafka
from kafka_wire import Wire

SHARE_HEARTBEAT, UNSUPPORTED_VERSION = 76, 35


def test_a_handover_outlasts_the_coordinator(new_node: Callable[..., Node]) -> None:
    mesh = kafka_mesh(new_node).start()
    mesh.create_topic("t", 2)
    first, second = Member("a"), Member("b")
    assert first.beat(mesh.nodes[0]) == 2
    assert first.beat(mesh.nodes[1], reports=True) == 2
    assert second.beat(mesh.nodes[2]) == 0
    wait_until(lambda: len(mesh.describe("__groups")["partitions"][0]["isr"]) == 3, "three replicas of the groups")
    mesh.leader("__groups").kill()
    node = next(each for each in mesh.nodes if each.running())
    assert [first.beat(node), first.beat(node), second.beat(node)] == [1, 1, 0]
    assert [first.beat(node, reports=True), second.beat(node)] == [1, 1]


def test_a_tool_removes_a_paused_member_through_an_old_connection(new_node: Callable[..., Node]) -> None:
    node = with_kafka(new_node()).start()
    member = Member("a", compact("press"))
    with closing(Wire(node)) as tool:
        Sedge(node).run("topic", "create", "t")
        assert member.beat(node) == 1
        member.epoch = -2
        member.beat(node)
        assert len(Sedge(node).json("group", "describe", "g")["members"]) == 1
        member.epoch = -1
        assert member.send(tool)
    assert Sedge(node).json("group", "list")["groups"] == []


def test_a_share_consumer_is_refused_and_logged(new_node: Callable[..., Node]) -> None:
    node = with_kafka(new_node()).start()
    with closing(Wire(node)) as wire:
        response = wire.ask(SHARE_HEARTBEAT, 1, NO_TAGS + compact("g") + compact("a") + bytes(4) + NULL * 2 + NO_TAGS)
    assert response is not None and struct.unpack_from(">5xh", response) == (UNSUPPORTED_VERSION,)
    wait_until(lambda: "share groups are not served" in node.log(), "the log line")
