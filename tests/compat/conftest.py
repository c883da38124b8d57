"""Makes the integration tests' harness and the package tests' helpers available here."""

import contextlib
import socket
import sys
from pathlib import Path

import pytest

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("cluster", "package")]

from harness import Nodes
from samples import WRITER_HOSTS, WRITER_PORT


@pytest.fixture
def new_node(tmp_path):
    nodes = Nodes(tmp_path)
    yield nodes.make
    nodes.clean_up()


@pytest.fixture
def former_addresses():
    """Nodes and links try the addresses in a sample. The test holds these without listening, so they refuse."""
    with contextlib.ExitStack() as stack:
        for host in WRITER_HOSTS.values():
            for port in (WRITER_PORT, WRITER_PORT + 1):
                held = stack.enter_context(socket.socket())
                held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                held.bind((host, port))
        yield
