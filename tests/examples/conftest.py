"""The nodes that the tests of one file share, and a way to run the examples."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/cluster"))

from harness import Nodes, Sedge, wait_until  # noqa: E402
from harness.node import PATIENCE_S  # noqa: E402


class Program:
    """A running example. Its output goes to files, so that it never blocks."""

    def __init__(self, command, variables, folder):
        folder.mkdir()
        self.stdout, self.stderr = folder / "stdout", folder / "stderr"
        environment = {key: value for key, value in os.environ.items() if not key.startswith("SEDGE_")}
        environment |= {"LC_ALL": "C.UTF-8", "PYTHONPATH": str(ROOT / "client/python"), **variables}
        with self.stdout.open("w") as stdout, self.stderr.open("w") as stderr:
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr, env=environment
            )

    def lines(self):
        """The whole lines that it has printed."""
        return self.stdout.read_text("utf-8").split("\n")[:-1]

    def errors(self):
        return self.stderr.read_text("utf-8")

    def wait_until(self, condition, what):
        """As harness.wait_until, but fails at once if the program ends."""
        wait_until(lambda: self.process.poll() is not None or condition(), what)
        assert self.process.poll() is None, self.errors()

    def wait(self):
        return self.process.wait(PATIENCE_S)

    def stop(self):
        self.process.terminate()
        assert self.wait() == 0, self.errors()

    def kill(self):
        self.process.kill()
        self.wait()


@pytest.fixture
def start(tmp_path):
    """start(command, **variables) returns a Program, which ends with the test."""
    programs = []

    def start(command, **variables):
        programs.append(Program(command, variables, tmp_path / f"program{len(programs)}"))
        return programs[-1]

    yield start
    for program in programs:
        program.kill()
        print(program.errors(), file=sys.stderr)


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    nodes = Nodes(tmp_path_factory.mktemp("nodes"))
    yield nodes
    nodes.clean_up()


@pytest.fixture(scope="module")
def node(nodes):
    return nodes.make("plain", options=["--segment-bytes", "16MB"]).start()


class SecuredNode:
    """A node with keys. The user `app` may read and write the topics `open-*`, and join the groups `open-*`."""

    def __init__(self, nodes):
        keys = self.keys = nodes.folder / "keys"
        options = ["--mesh-secret", f"{keys}/mesh.key_secret", "--admin-key", f"{keys}/admin.key"]
        self.node = nodes.make("secured", options=["--segment-bytes", "16MB", *options])
        Sedge(self.node).run("security", "init", keys)
        self.node.start()
        self.admin("user", "add", "app", "--out", keys)
        self.admin("acl", "allow", "app", "read", "--topic", "open-*", "--group", "open-*")
        self.admin("acl", "allow", "app", "write", "--topic", "open-*")
        self.admin("topic", "create", "closed")
        self.variables = {
            "SEDGE_NODES": self.node.address,
            "SEDGE_MESH_KEY": f"{keys}/mesh.key",
            "SEDGE_IDENTITY": f"{keys}/app.key_secret",
        }

    def admin(self, *words, **options):
        """Runs `sedge` as the admin, and returns its output."""
        keys = ("--mesh-key", self.keys / "mesh.key", "--identity", self.keys / "admin.key_secret")
        return Sedge(self.node).run(*keys, *words, **options).stdout.decode()


@pytest.fixture(scope="module")
def secured(nodes):
    return SecuredNode(nodes)
