"""The integration tests' harness, for tests that scripts/test_arm runs."""

import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))

from harness import Nodes


@pytest.fixture
def new_node(tmp_path):
    nodes = Nodes(tmp_path)
    yield nodes.make
    nodes.clean_up()
