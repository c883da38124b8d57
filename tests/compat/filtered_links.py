"""What format 4 stores for links: their memory, marked and partial cursors, and the ranges that filters brought."""

import json

from harness import Node, Sedge, wait_until
from link_support import create_link, values_of, wait_caught_up

SAMPLE_NAME = "nodes-with-filtered-links.tar.xz"


def produce(node: Node, topic: str, *keys: str) -> None:
    Sedge(node).run("topic", "create", topic, "--if-not-exists")
    records = [{"key": key, "value": key} for key in keys]
    Sedge(node).run("produce", topic, "--input", "json", stdin=json.dumps(records).encode())


def wait_for(node: Node, topic: str, value: str) -> list[str]:
    """Returns all values of the topic."""
    wait_until(lambda: value.encode() in values_of(node, topic), value)
    return [each.decode() for each in values_of(node, topic)]


def write(node: Node, far: Node) -> None:
    """Ends both nodes."""
    produce(far, "pulled", "heat/1", "alarm/1")
    create_link(node, "pull", far, "--pull", "pulled", "--key", "alarm/#")
    wait_caught_up(node, "pull")
    produce(far, "pulled", "heat/2", "alarm/2")
    wait_for(node, "pulled", "alarm/2")
    far.kill()
    produce(node, "pushed", "before")
    create_link(node, "push", far, "--push", "pushed", "--from", "end")
    produce(node, "pushed", "after")
    node.kill()
