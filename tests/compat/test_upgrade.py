"""A mesh of the last release is upgraded node by node under load, and loses, doubles and reorders nothing."""

import re
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import streams
from harness import Client, FollowingLoad, FollowingReader, Mesh, Node, Sedge, check_log, wait_until
from harness.node import BIN, PATIENCE_S
from releases import PREVIOUS
from samples import missing_from, read_contents, request

PARTITIONS = 3  # so that every node leads one, whichever release it runs


class ReleasedClients:
    """The release's own producer and group member, which run through the whole upgrade."""

    def __init__(self, mesh: Mesh, output: Path) -> None:
        self._output, self._sent = output, 0
        mesh.create_topic("lines", PARTITIONS, min_insync="2")
        command = [PREVIOUS.programs / "sedge", *Sedge(*mesh.nodes).command()[1:]]
        self.producer = subprocess.Popen([*command, "produce", "lines", "-K", ":"], stdin=subprocess.PIPE, bufsize=0)
        with output.open("wb") as file:
            self.member = subprocess.Popen([*command, "consume", "lines", "-g", "old", "-o", "beginning"], stdout=file)

    def send(self) -> None:
        first, self._sent = self._sent, self._sent + 30
        self.producer.stdin.write(b"".join(b"%d:%d\n" % (number, number) for number in range(first, self._sent)))

    def wait_received(self) -> None:
        def has_all() -> bool:
            assert self.producer.poll() is None and self.member.poll() is None, "a client has ended"
            return len(set(self._output.read_bytes().split(b"\n")[:-1])) == self._sent

        wait_until(has_all, "the group has read every line")

    def finish(self, node: Node) -> None:
        self.producer.stdin.close()
        assert self.producer.wait(PATIENCE_S) == 0
        assert sorted(map(int, Sedge(node).lines("consume", "lines", "-e"))) == list(range(self._sent))


@pytest.fixture
def mesh(new_node: Callable[..., Node]) -> Mesh:
    made = Mesh(new_node, 3)
    for node in made.nodes:
        node.program = PREVIOUS.programs / "sedged"
    return made.start()


@pytest.fixture
def old_clients(mesh: Mesh, tmp_path: Path) -> Iterator[ReleasedClients]:
    clients = ReleasedClients(mesh, tmp_path / "consumed")
    yield clients
    for process in (clients.producer, clients.member):
        process.kill()
        process.wait()


def write_idle_data(mesh: Mesh) -> dict[str, object]:
    """Records and a group that nobody touches during the upgrade."""
    mesh.create_topic("idle", 1, retention="30d", min_insync="2")
    with Client(mesh.nodes[0]) as client:
        request(client, "produce", topic="idle", key=b"boiler", value=b"71.5", headers={"unit": b"kelvin"})
        request(client, "commit_offsets", group="archive", offsets=[["idle", 0, 1, 0]])
    return read_idle_data(mesh.nodes[0])


def read_idle_data(node: Node) -> dict[str, object]:
    contents = read_contents(node, users=False)
    return {"mesh": contents["mesh_id"], "idle": contents["topics"]["idle"], "group": contents["groups"][0]}


def wait_healthy(mesh: Mesh) -> None:
    mesh.wait_together()
    for node in mesh.nodes:
        wait_until(lambda node=node: Sedge(node).health()["healthy"], f"{node.data.name} reports a healthy mesh")


def has_raised_level(mesh: Mesh) -> bool:
    logs = "".join(node.log_path.read_text() for node in mesh.nodes)
    levels = re.findall(r" feature_level reason=\D+(\d+)", logs)
    return any(int(level) > PREVIOUS.storage_format for level in levels)


def test_a_rolling_upgrade_loses_nothing(mesh: Mesh, old_clients: ReleasedClients) -> None:
    idle = write_idle_data(mesh)
    mesh.create_topic("single", 1, 1)  # it may gain replicas once the last node is upgraded
    Sedge(*mesh.nodes).run("produce", "single", stdin=b"only copy\n")
    streams.create_topics(mesh)
    with Client(mesh.nodes[0]) as client:
        open_transactions = streams.write(client, "early")
    mesh.create_topic("load", PARTITIONS, min_insync="2")
    loads = [FollowingLoad(mesh, "load", partition, patience_s=0.5).start() for partition in range(PARTITIONS)]
    readers = [FollowingReader([load]).start() for load in loads]

    def check_working() -> None:
        old_clients.send()
        for load, reader in zip(loads, readers, strict=True):
            load.wait_acknowledged(20)
            reader.wait_complete()
        old_clients.wait_received()

    def restart(node: Node, program: Path, kill: bool) -> None:
        old_clients.send()
        if kill:
            node.kill()
        else:
            assert node.stop() == 0
        check_working()
        node.program = program
        node.start()
        wait_healthy(mesh)
        check_working()

    check_working()
    for node in mesh.nodes:
        restart(node, BIN / "sedged", kill=False)
        if node is mesh.nodes[0]:
            with Client(node) as client:
                open_transactions |= streams.write(client, "late")
        if node is mesh.nodes[-1] and PREVIOUS.has_older_format:
            wait_until(lambda: has_raised_level(mesh), "the mesh raises its feature level")
        # The other release takes over from a crashed node: first today's from an old one, then the reverse.
        crashing = mesh.nodes[1] if node is mesh.nodes[0] else mesh.nodes[0]
        restart(crashing, crashing.program, kill=True)

    for each in (*loads, *readers):
        each.stop()
    old_clients.finish(mesh.nodes[0])
    for node in mesh.nodes:
        assert all(check_log(node, [load]) for load in loads)
        assert missing_from(read_idle_data(node), idle) == []
    for partition in range(PARTITIONS):
        mesh.check_replicas_equal("load", partition)
    assert Sedge(*mesh.nodes).lines("consume", "single", "-e") == ["only copy"]
    streams.check_as_written(streams.read(mesh.nodes[-1]))
    streams.end_open_transactions(mesh.nodes[-1], open_transactions)
