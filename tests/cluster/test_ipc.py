"""Clients on the node's machine connect through a unix socket."""

import socket
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness import Client, Mesh
from harness.node import BIN, PATIENCE_S


@pytest.fixture
def path():
    """Short enough for a unix socket, wherever the tests' own directory is."""
    with tempfile.TemporaryDirectory(prefix="sedge-", dir="/tmp") as directory:
        yield Path(directory) / "a node.sock"


def sedge(path, *arguments, text=""):
    command = [BIN / "sedge", "-n", f"ipc://{path}", *arguments]
    return subprocess.run(command, input=text, capture_output=True, text=True, timeout=PATIENCE_S, check=False)


def round_trip(path, *topic_options):
    lines = [f"record {number}" for number in range(100)]
    for result in (
        sedge(path, "topic", "create", "t", *topic_options),
        sedge(path, "produce", "t", "-K", ":", text="".join(f"{line}:{line}\n" for line in lines)),
    ):
        assert result.returncode == 0, result.stderr
    assert sorted(sedge(path, "consume", "t", "-e").stdout.splitlines()) == sorted(lines)


def test_records_pass_although_the_advertised_address_is_unreachable(new_node, path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        advertised = f"127.0.0.1:{closed.getsockname()[1]}"
        node = new_node()
        node.options = ["--ipc-listen", str(path), "--advertise", advertised]
        node.options += ["--advertise-peer", f"127.0.0.1:{node.port + 1}"]
        node.start()
        round_trip(path)
    with Client(node) as over_tcp:
        assert len(over_tcp.fetch_all("t")) == 100
    assert node.stop() == 0
    assert not path.exists()


def test_partitions_on_other_nodes_are_reached(new_node, path):
    mesh = Mesh(new_node, 2)
    mesh.nodes[1].options += ["--ipc-listen", f"ipc://{path}"]
    mesh.start()
    round_trip(path, "--partitions", "4")


def test_socket_of_a_killed_node_is_replaced(new_node, path):
    node = new_node(environment={"SEDGE_IPC_LISTEN": str(path)}).start()
    node.kill()
    assert "nobody listens there" in sedge(path, "--timeout", "200ms", "topic", "list").stderr
    node.start()
    assert sedge(path, "topic", "list").returncode == 0


def test_socket_of_a_running_node_is_kept(new_node, path):
    new_node(options=["--ipc-listen", str(path)]).start()
    second = new_node(name="second").run_to_end("--ipc-listen", str(path))
    assert second.returncode == 1
    assert "another process listens there" in second.stderr
    assert sedge(path, "topic", "list").returncode == 0


def test_other_files_are_kept(new_node, path):
    path.write_text("precious")
    result = new_node().run_to_end("--ipc-listen", str(path))
    assert result.returncode == 1
    assert "is not a socket" in result.stderr
    assert path.read_text() == "precious"


def test_unusable_paths_are_explained(new_node, path):
    node = new_node()
    assert "its directory does not exist" in node.run_to_end("--ipc-listen", str(path / "deeper")).stderr
    assert "no such socket file" in sedge(path, "--timeout", "200ms", "topic", "list").stderr
    for wrong, reason in ((f"{path}{'x' * 100}", "at most 107 bytes"), ("@abstract", "not the path of a file")):
        for result in (node.run_to_end("--ipc-listen", wrong), sedge(wrong, "topic", "list")):
            assert result.returncode == 2
            assert reason in result.stderr
