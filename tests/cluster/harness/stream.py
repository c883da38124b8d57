"""What the tests of the replication stream ask of a mesh."""

import os

from .batch import batch
from .client import Client
from .node import wait_until

BATCH = batch([os.urandom(1000) for _ in range(100)])


def produce(node, batches, partition=0):
    """Writes to topic `t` with acks=all, eight requests at a time. Returns the bytes written."""
    with Client(node) as client:
        for start in range(0, batches, 8):
            numbers = range(start, min(start + 8, batches))
            for _ in numbers:
                client.send("produce", BATCH, topic="t", partition=partition)
            for _ in numbers:
                client.receive().check()
    return batches * len(BATCH)


def total(mesh, metric):
    return sum(node.metric(metric) for node in mesh.running())


def lane_bytes(mesh, lane):
    return total(mesh, f'sedge_replicated_lane_bytes_total{{lane="{lane}"}}')


def wait_subscribed(leader, followers):
    def count():
        return sum(value for name, value in leader.metrics().items() if name.startswith("sedge_stream_follower{"))

    wait_until(lambda: count() == followers, f"{followers} followers are subscribed")


def stream_notices(node):
    """The stream's problems in the health of the mesh, as {(kind, subject)}. The mesh must count as healthy."""
    with Client(node) as client:
        health = wait_until(lambda: (got := client.request("cluster_health").fields)["healthy"] and got, "health")
    return {(each["kind"], each["subject"]) for each in health["problems"] if each["kind"].startswith("stream_")}


def check_stream_carries_records(mesh, leader):
    """Keeps writing, because the metrics are up to a second old."""
    wait_subscribed(leader, len(mesh.nodes) - 1)
    before = lane_bytes(mesh, "stream")
    wait_until(lambda: produce(leader, 1) and lane_bytes(mesh, "stream") > before, "records take the stream")
