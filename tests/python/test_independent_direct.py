"""The independent client in a mesh of three, going to the leaders and to replicas nearby."""

import urllib.request

import pytest

from conftest import until, until_ok, values
from independent_client import Client, Record
from independent_direct import DirectClient
from independent_producer import IdempotentProducer


@pytest.fixture
def mesh(make_node):
    first = make_node("--name", "n0", "--label", "site=s0")
    nodes = [first] + [make_node("--name", f"n{i}", "--label", f"site=s{i}", "--join", first.address.removeprefix("tcp://")) for i in (1, 2)]

    def together():
        with Client(first.address) as client:
            return sum(node["voter"] for node in client.cluster_info()["nodes"] if node["state"] == "alive") == 3
    until(together)
    return nodes


def make_topic(node, replicas):
    with Client(node.address) as client:
        client.create_topic("t", partitions=3, replicas=replicas, min_insync=str(min(replicas, 2)))
        until(lambda: all(len(partition["isr"]) == replicas for partition in client.describe_topic("t")["partitions"]))


def leader_of(asked, partition):
    with Client(asked.address) as client:
        return client.describe_topic("t")["partitions"][partition]["leader"]


def metric(node, name):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.port + 79}/metrics") as answer:
        return next(float(line.split()[1]) for line in answer.read().decode().splitlines() if line.startswith(name + " "))


def test_requests_go_straight_to_the_leaders(mesh):
    make_topic(mesh[0], 1)
    for partition in range(3):
        with DirectClient(mesh[0].address, "t", partition) as client:
            def forwarded(client=client):
                before = sum(metric(node, "sedge_forwarded_total") for node in mesh)
                for _ in range(10):
                    until_ok(lambda: client.produce("t", b"x"))
                return sum(metric(node, "sedge_forwarded_total") for node in mesh) - before
            until(lambda: forwarded() == 0)


def test_producer_follows_a_failover(mesh):
    make_topic(mesh[0], 3)
    leader = next(node for node, name in zip(mesh, ("n0", "n1", "n2")) if name == leader_of(mesh[0], 1))
    with DirectClient(leader.address, "t", 1) as client:
        producer = IdempotentProducer(client, "t", 1)
        batches = [[Record(b"%d" % n), Record(b"%d again" % n)] for n in range(200)]
        for n, batch in enumerate(batches):
            producer.send(batch)
            if n == 100:
                leader.process.kill()
                leader.process.wait()
        producer.flush()
        wanted = [record.value for batch in batches for record in batch]
        assert until_ok(lambda: values(client.consume("t", 1, 0, len(wanted)))) == wanted
        assert until_ok(lambda: client.list_offsets("t", 1)) == len(wanted)


def test_reading_from_the_replica_nearby(mesh):
    make_topic(mesh[0], 3)
    follower = next(node for node, name in zip(mesh, ("n0", "n1", "n2")) if name != leader_of(mesh[0], 0))
    with DirectClient(mesh[0].address, "t", labels=[("site", f"s{mesh.index(follower)}")], timeout_s=30) as client:
        before = metric(follower, "sedge_fetch_bytes_total")
        offset = 0
        while metric(follower, "sedge_fetch_bytes_total") == before:
            until_ok(lambda: client.produce("t", b"%d" % offset))
            assert until_ok(lambda: values(client.consume("t", 0, offset, offset + 1))) == [b"%d" % offset]
            offset += 1
