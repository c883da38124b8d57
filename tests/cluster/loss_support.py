"""The mesh's list of losses, and nodes whose default retention is a second."""

from typing import Any

from harness import Node, Sedge, wait_until

SHORT_RETENTION = ["--default-retention", "1s", "--retention-check-interval", "100ms"]


def losses(node: Node, kind: str | None = None) -> list[dict[str, Any]]:
    return [each for each in Sedge(node).json("loss", "list")["losses"] if kind in (None, each["kind"])]


def wait_for_loss(node: Node, kind: str) -> dict[str, Any]:
    """Returns the first entry of that kind, once the mesh has stored it."""
    return wait_until(lambda: next((each for each in losses(node, kind) if each["id"]), None), f"the loss {kind}")


def notices(node: Node, kind: str) -> list[str]:
    return [each["message"] for each in Sedge(node).health()["problems"] if each["kind"] == kind]


def wait_for_reader_notice(node: Node, reader: str) -> None:
    """By then retention would have deleted the records."""
    wait_until(lambda: any(reader in each for each in notices(node, "reader_keeps_records")), f"a notice of {reader}")


def log_start(node: Node, topic: str) -> int:
    return Sedge(node).json("topic", "describe", topic)["partitions"][0]["start"]
