"""A topic grows while clients use it, and new topics get the node's default replicas."""

import contextlib

import zmq

from harness import Client, Mesh, Sedge, wait_until
from harness.plain import await_subscription, configure, free_endpoint
from scaling import Running, SteadyProducer, check_read_once


def test_readers_that_began_at_the_end_miss_nothing_of_new_partitions(new_node, sockets):
    published = free_endpoint()
    node = configure(new_node(), {"socket": "pub", "bind": published}).start()
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    sedge.run("produce", "t", stdin=b"old\n")
    with Client(node) as client, contextlib.ExitStack() as stack:
        subscriber = sockets.open(zmq.SUB, published, subscribe=b"k")
        await_subscription(client, subscriber, key=b"k")
        readers = [
            stack.enter_context(Running(sedge, "consume", "t", "-o", "end", *more)) for more in ([], ["-g", "running"])
        ]
        wait_until(lambda: client.produce("t", b"probe") and all(each.lines for each in readers), "the readers")
        sedge.run("group", "seek", "stopped", "--topic", "t", "--to", "end")

        producer = stack.enter_context(SteadyProducer(sedge, "t"))
        producer.wait_for_more()
        assert len(sedge.json("topic", "alter", "t", "partitions=4")["partitions"]) == 4
        client.produce("t", b"first", key=b"k", partition=3)
        producer.wait_for_partition(3)
        values = [*producer.finish(), "first"]

        for reader in readers:
            check_read_once(reader, values)
        assert sorted(sedge.lines("consume", "t", "-g", "stopped", "-o", "end", "-e")) == sorted(values)
        wait_until(lambda: subscriber.recv_multipart()[1] == b"first", "the PUB socket to send the first record")
    assert sedge.lines("consume", "t", "-g", "later", "-o", "end", "-e") == []


def test_default_replicas(new_node):
    mesh = Mesh(new_node, 3, ["--default-replicas", "3"])
    sedge = Sedge(mesh.nodes[0].start())

    def replicas(*words):
        return len(sedge.json("topic", "create", *words)["partitions"][0]["replicas"])

    assert replicas("alone") == 1
    for node in mesh.nodes[1:]:
        node.start()
    mesh.wait_together()
    assert (replicas("default"), replicas("named", "-r", "1")) == (3, 1)
    assert not sedge.run("topic", "create", "default", "--if-not-exists").stderr
    with Client(mesh.nodes[1]) as client:
        assert len(client.request("create_topic", topic="wire").fields["topic"]["partitions"][0]["replicas"]) == 3

    mesh.nodes[2].stop()
    wait_until(lambda: sum(each["state"] == "alive" for each in mesh.info(mesh.nodes[0])) == 2, "the node to be gone")
    assert b"2 nodes alive" in sedge.run("topic", "create", "outage", ok=False).stderr
