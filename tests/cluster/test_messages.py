"""Messages say what has happened, and to whom."""

import contextlib
import subprocess

import pytest

import mqtt_wire as wire
from harness import Node, Sedge, wait_until
from http_client import Api
from mqtt_support import with_mqtt


def test_one_of_a_kind_is_singular(node: Node) -> None:
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    assert sedge.run("produce", "t", stdin=b"one\n").stderr == b"1 record acknowledged\n"
    assert b"1 record committed" in sedge.run("produce", "t", "--transactional-id", "id", stdin=b"one\n").stderr


def test_a_rule_that_replaces_another_says_so(node: Node) -> None:
    said = [Sedge(node).lines("mqtt", "rule", "add", "plant/#", topic) for topic in ("a", "a", "b")]
    assert said == [
        ["rule 'plant/#' -> a added"],
        ["rule 'plant/#' -> a exists already"],
        ["rule 'plant/#' -> b replaces the one to a"],
    ]


@pytest.mark.parametrize(
    ("body", "message"),
    [
        (b"[" * 200, "the body nests JSON deeper than 128 levels"),
        (b"[" + b"1," * 2000 + b"1]", "the body has more than 1000 JSON values"),
        (b'"\xff"', "the body is not UTF-8"),
    ],
    ids=["depth", "values", "encoding"],
)
def test_a_body_is_rejected_in_a_whole_sentence(node: Node, body: bytes, message: str) -> None:
    assert message in Api(node).refusal("POST", "/topics", body)


def test_a_published_wildcard_is_logged_with_its_client_and_topic(new_node) -> None:
    node = with_mqtt(new_node()).start()
    wire.Wire(node).connected("boiler").send(wire.publish("plant/#", b"x")).disconnected()
    logged = "client 'boiler': a topic name must not contain '+' or '#': 'plant/#'"
    wait_until(lambda: logged in node.log(), "the log's line")


def test_a_write_that_finds_the_disk_full_says_so(new_small_disk, new_node) -> None:
    disk = new_small_disk(96)
    node = new_node(data=disk.path / "data", options=["--segment-bytes", "16MB"]).start()
    sedge = Sedge(node, timeout="2s")
    sedge.run("topic", "create", "t")
    # As on a file system that copies on write, the space that the node has reserved is not there.
    for segment in [each for each in node.data.rglob("*") if each.stat().st_size > 8 << 20]:
        subprocess.run(["fallocate", "--punch-hole", "--offset", "4MiB", "--length", "12MiB", segment], check=True)
    with contextlib.suppress(OSError):
        (disk.path / "filler").write_bytes(bytes(96 << 20))
    sedge.run("produce", "t", stdin=(b"x" * 500_000 + b"\n") * 16, ok=False)
    assert node.wait_end() == 74
    assert "the disk is full" in node.log() and "check the disk" not in node.log()
