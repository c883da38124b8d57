"""Makes the integration tests' harness and the package tests' helpers available here."""

import sys
from pathlib import Path

import pytest

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("cluster", "package")]

from harness import Nodes


@pytest.fixture
def new_node(tmp_path):
    nodes = Nodes(tmp_path)
    yield nodes.make
    nodes.clean_up()
