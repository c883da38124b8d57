"""Clients while topics grow and partitions move."""

import asyncio

import pytest
import sedge

from harness import Mesh, wait_until
from scaling import replace_node_of_idle_client
from support import PATIENCE_S, fill, numbers, take, values


def test_clients_notice_new_partitions(node, admin, topic):
    connect = {"nodes": node.address, "timeout": PATIENCE_S}
    assigned = []
    with (
        sedge.Producer(**connect) as keyed,
        sedge.Producer(**connect) as explicit,
        sedge.Consumer(topics=topic, start="end", on_assign=assigned.extend, **connect) as alone,
        sedge.Consumer(topics=topic, start="end", group=topic, **connect) as member,
    ):
        for producer in (keyed, explicit):
            producer.send(topic, b"before", key=b"k").result()
        assert len(admin.alter_topic(topic, partitions=3).partitions) == 3
        assert explicit.send(topic, b"first", partition=2).result().offset == 0
        for consumer in (alone, member):
            assert sorted(values(take(consumer, 3))) == [b"before", b"before", b"first"]
        assert sorted(each.partition for each in assigned) == [0, 1, 2]
        key = next(key for key in numbers(100) if sedge.partition_for_key(key, 3) == 1)
        wait_until(lambda: keyed.send(topic, b"x", key=key).result().partition == 1, "the producer to notice")
    with pytest.raises(sedge.InvalidConfigError, match="can only grow"):
        admin.alter_topic(topic, partitions=2)


def test_purge(node, admin, topic):
    fill(node.address, topic, numbers(10))
    assert admin.purge_topic(topic, 4, partition=0) == {(topic, 0): 4}
    assert admin.purge_topic(topic) == admin.list_offsets(topic, "beginning") == {(topic, 0): 10}


def test_moves_and_the_removal_of_the_only_node_given(new_node):
    mesh = Mesh(new_node, 2, ["--default-replicas", "2"]).start()
    address = mesh.nodes[0].address
    with sedge.Admin(address, timeout=PATIENCE_S) as admin, sedge.Producer(address, timeout=PATIENCE_S) as producer:
        assert len(admin.create_topic("t", config={"max_batch_bytes": "16KB"}).partitions[0].replicas) == 2
        admin.move_partition("t", 0, ["n1"])
        admin.alter_topic("t", replicas=1)
        admin.wait_for_moves(PATIENCE_S)
        fill(address, "t", [b"x" * 1000] * 3000)
        producer.send("t", b"before").result()

        (move,) = admin.move_partition("t", 0, ["n2"], rate=1000).moves
        assert (move.from_nodes, move.to_nodes) == (("n1",), ("n2",))
        assert admin.describe_topic("t").partitions[0].moving_to == ("n2",)
        with pytest.raises(sedge.TimedOutError, match="moves under way: 1"):
            admin.wait_for_moves(timeout=0.1)
        assert admin.cancel_moves("t").count == 1
        admin.wait_for_moves(PATIENCE_S)
        assert admin.list_moves().count == admin.rebalance(dry_run=True).count == 0
        assert [each.state for each in admin.drain_node("n1", dry_run=True).moves] == ["planned"]

        async def remove():
            async with sedge.aio.Admin(address, timeout=PATIENCE_S) as other:
                await other.remove_node("n1")
                await other.wait_for_moves(PATIENCE_S)

        asyncio.run(remove())
        assert mesh.nodes[0].wait_end() == 0
        assert [each.name for each in admin.cluster_info().nodes] == ["n2"]
        assert producer.send("t", b"after").result().offset == 3001


def test_an_idle_producer_follows_when_its_only_node_is_replaced(new_node):
    mesh = Mesh(lambda name: new_node(name=f"replaced-{name}"), 2)
    address = mesh.nodes[0].start().address
    with sedge.Admin(address, timeout=PATIENCE_S) as admin:
        admin.create_topic("t")
    with sedge.Producer(address, timeout=PATIENCE_S) as producer:
        producer.send("t", b"before").result()
        replace_node_of_idle_client(mesh)
        assert producer.send("t", b"after").result().offset == 1
