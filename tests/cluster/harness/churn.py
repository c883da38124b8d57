"""Creates and deletes many topics."""

from .client import Client
from .node import Node

AT_ONCE = 250


def request_all(client: Client, api: str, requests: list[dict[str, object]]) -> None:
    """Sends the requests at once, and checks every response."""
    for fields in requests:
        client.send(api, **fields)
    for _ in requests:
        answer = client.receive()
        assert answer is not None, f"{api}: no response"
        answer.check()


def churn(node: Node, count: int, replicas: int, prefix: str = "churn") -> None:
    """Creates and deletes `count` topics through this node, each with a name of its own."""
    with Client(node) as client:
        for first in range(0, count, AT_ONCE):
            names = [f"{prefix}-{i}" for i in range(first, min(first + AT_ONCE, count))]
            request_all(
                client, "create_topic", [{"topic": name, "partitions": 1, "replicas": replicas} for name in names]
            )
            request_all(client, "delete_topic", [{"topic": name} for name in names])
