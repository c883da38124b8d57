"""Patterns, static members, metadata, expiry and Kafka's classic groups, with real nodes and the command line."""

import json
import subprocess
from pathlib import Path
from typing import Any

import msgpack
import pytest

from harness import Client, Mesh, RequestFailed, Sedge, wait_until
from harness.client import Answer
from harness.users import add_user

RETRIABLE = {"not_leader", "busy", "unconfirmed", "timed_out", "not_enough_replicas"}
# Kafka's consumer protocol: a subscription to topic "t", and an assignment of its partition 0.
SUBSCRIPTION = b"\0\0\0\0\0\1\0\1t\xff\xff\xff\xff"
ASSIGNMENT = b"\0\0\0\0\0\1\0\1t\0\0\0\1\0\0\0\0\xff\xff\xff\xff"


class GroupClient(Client):
    """Speaks version 2, and repeats a request while there is no coordinator."""

    def send(self, api: str, body: bytes | None = None, **fields: Any) -> int:
        correlation_id: int = next(self.ids)
        self.socket.send(msgpack.packb([2, api, correlation_id, fields], use_bin_type=True))
        return correlation_id

    def receive(self, timeout_s: float = 60) -> Answer | None:
        if not self.socket.poll(timeout_s * 1000):
            return None
        _version, *response = msgpack.unpackb(self.socket.recv())
        return Answer([msgpack.packb([1, *response])])

    def ask(self, api: str, **fields: Any) -> dict[str, Any]:
        responses: list[dict[str, Any]] = []

        def has_response() -> bool:
            try:
                responses.append(self.request(api, **fields).fields)
            except RequestFailed as failure:
                if failure.error not in RETRIABLE:
                    raise
            return bool(responses)

        wait_until(has_response, f"a response to {api}")
        return responses[0]


class Reader:
    """A running `sedge consume`."""

    def __init__(self, sedge: Sedge, path: Path, *words: str) -> None:
        self.path = path
        with open(path, "wb") as out:
            self.process = sedge.spawn("consume", *words, stdout=out, stderr=subprocess.PIPE)

    def __enter__(self) -> Reader:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.communicate()

    def wait_for(self, *lines: str) -> None:
        wait_until(lambda: sorted(self.path.read_text().split()) == sorted(lines), f"the reader prints {lines}")


def create_with(sedge: Sedge, topic: str, *values: str) -> None:
    sedge.run("topic", "create", topic)
    sedge.run("produce", topic, stdin="".join(value + "\n" for value in values).encode())


def test_a_pattern_covers_present_and_later_topics(node: Any, tmp_path: Path) -> None:
    sedge = Sedge(node)
    refused = sedge.run("consume", "plant.*", "-g", "g", "-e", ok=False)
    assert refused.returncode != 0 and b"no topic matches 'plant.*'" in refused.stderr
    refused = sedge.run("consume", "^plant\\..*", "-g", "g", ok=False)
    assert refused.returncode == 2 and b"not a regular expression" in refused.stderr

    with Reader(sedge, tmp_path / "out", "plant.*", "-g", "g") as reader:
        wait_until(lambda: sedge.json("group", "list")["groups"], "the reader has joined")
        create_with(sedge, "office", "o")
        create_with(sedge, "plant.a", "a")
        reader.wait_for("a")
        create_with(sedge, "plant.b", "b")
        reader.wait_for("a", "b")
    assert sedge.lines("consume", "*", "-g", "g", "-e") == ["o"]
    assert sorted(sedge.lines("consume", "plant.*", "-e")) == ["a", "b"]


def test_a_pattern_needs_a_permission_that_covers_it(new_node: Any, keys: Any) -> None:
    node = new_node(keys=keys).start()
    create_with(Sedge(node), "plant.a", "a")
    worker = Sedge(node, keys=add_user([node], "worker", [("read", "topic", "plant.*"), ("read", "group", "g")]))
    assert worker.lines("consume", "plant.*a", "-g", "g", "-e") == ["a"]
    for pattern in ("*.a", "plant*"):
        refused = worker.run("consume", pattern, "-g", "g", ok=False)
        assert refused.returncode != 0 and pattern.encode() in refused.stderr


def test_a_static_member_is_replaced_at_once(node: Any, tmp_path: Path) -> None:
    sedge = Sedge(node)
    create_with(sedge, "t", "a")
    assert b"need a group" in sedge.run("consume", "t", "--instance", "edge", ok=False).stderr
    words = ("t", "-g", "g", "--instance", "edge", "--session-timeout", "1h")
    assert sedge.lines("consume", *words, "-e") == ["a"]
    assert [each["instance"] for each in sedge.json("group", "describe", "g")["members"]] == ["edge"]

    sedge.run("produce", "t", stdin=b"b\n")
    with Reader(sedge, tmp_path / "first", *words) as first:
        first.wait_for("b")
        with Reader(sedge, tmp_path / "second", *words):
            assert first.process.wait(60) != 0
            assert b"another process has joined the group as instance 'edge'" in first.process.stderr.read()
            assert len(sedge.json("group", "describe", "g")["members"]) == 1


@pytest.mark.parametrize(("policy", "printed", "committed"), [("start", ["c"], 3), ("end", [], 3), ("stop", [], 1)])
def test_records_that_are_removed_unread(node: Any, policy: str, printed: list[str], committed: int) -> None:
    sedge = Sedge(node)
    create_with(sedge, "t", "a")
    assert sedge.lines("consume", "t", "-g", "g", "-e") == ["a"]
    for value in (b"b\n", b"c\n"):
        sedge.run("produce", "t", stdin=value)
    sedge.run("topic", "purge", "t", "--before", "2")
    done = sedge.run("consume", "t", "-g", "g", "-e", "--if-expired", policy, ok=False)
    assert done.stdout.decode().split() == printed
    assert done.returncode != 0 and b"removed" in done.stderr
    assert sedge.json("group", "describe", "g")["partitions"][0]["committed"] == committed


def test_a_commit_beyond_the_end_warns_and_its_group_expires(new_node: Any) -> None:
    node = new_node().start()
    sedge = Sedge(node)
    create_with(sedge, "t", "a")
    with GroupClient(node) as client:
        assert "warning" not in client.ask("commit_offsets", group="g", offsets=[["t", 0, 1]])
        response = client.ask("commit_offsets", group="g", offsets=[["t", 0, 7, 0, "file\x1b[2J"]])
    assert "offset 7 of t/0 is beyond" in response["warning"]
    wait_until(lambda: "commit_beyond_end" in node.log(), "the node logs the commit")
    described = sedge.run("group", "describe", "g")
    assert b"beyond its end, 1" in described.stderr
    assert b"file\\x1b[2J" in described.stdout

    node.stop()
    node.options = [*node.options, "--group-expiry", "1s"]
    node.start()
    wait_until(lambda: "group_expired" in node.log(), "the group expires")
    assert sedge.json("group", "list")["groups"] == []


def test_every_node_refuses_a_commit_for_what_does_not_exist(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t")
    for node in mesh.nodes:
        with GroupClient(node) as client:
            client.ask("commit_offsets", group="g", classic=True, offsets=[["t", 0, 0]])
            for topic, code in (("t", "unknown_partition"), ("gone", "unknown_topic")):
                with pytest.raises(RequestFailed, match=code):
                    client.ask("commit_offsets", group="g", classic=True, offsets=[["t", 0, 0], [topic, 5, 0]])


def test_a_classic_group_outlives_its_coordinator(new_node: Any) -> None:
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t")
    Sedge(*mesh.nodes).run("produce", "t", stdin=b"a\nb\n")
    with GroupClient(mesh.nodes[0]) as client:
        client.ask("commit_offsets", group="first", classic=True, offsets=[["t", 0, 0]])
    mesh.wait_in_sync("__groups", 3)
    coordinator = mesh.leader("__groups")
    other = next(each for each in mesh.nodes if each is not coordinator)
    sedge = Sedge(other)

    with GroupClient(other) as client:
        join = {"group": "g", "protocol_type": "consumer", "protocols": [{"name": "range", "bytes": SUBSCRIPTION}]}
        name = client.ask("join_group", **join, session_ms=600_000, wants_member_id=True)["member"]
        generation = client.ask("join_group", **join, session_ms=600_000, member=name)["generation"]
        member = {"group": "g", "member": name, "generation": generation}
        client.ask("sync_group", **member, assignments=[{"name": name, "bytes": ASSIGNMENT}])
        coordinator.kill()
        client.ask("classic_heartbeat", **member)
        client.ask("commit_offsets", group="g", classic=True, member=name, epoch=generation, offsets=[["t", 0, 1]])

        described = json.loads(sedge.run("--json", "group", "describe", "g").stdout)
        assert (described["classic"]["state"], described["classic"]["generation"]) == ("stable", generation)
        assert [(each["member"], each["committed"]) for each in described["partitions"]] == [(name, 1)]
        assert b"Kafka's protocol" in sedge.run("consume", "t", "-g", "g", "-e", ok=False).stderr
        client.ask("leave_group", group="g", member=name)
    assert sedge.lines("consume", "t", "-g", "g", "-e") == ["b"]


def test_the_command_line_manages_a_group_of_any_name(node: Any) -> None:
    sedge, name = Sedge(node), "orders: größe/1"
    create_with(sedge, "t", "a", "b")
    with GroupClient(node) as client:
        client.ask("commit_offsets", group=name, classic=True, offsets=[["t", 0, 2]])
    sedge.run("group", "seek", name, "--topic", "t", "--to", "beginning")
    assert sedge.json("group", "list")["groups"] == [{"group": name, "members": 0, "lag": 2}]
    assert sedge.json("group", "describe", name)["partitions"][0]["committed"] == 0
    sedge.run("group", "delete", name)
    assert sedge.json("group", "list")["groups"] == []
