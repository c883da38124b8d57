"""A quiet site of format 4 and later keeps its settings and its records."""

import pytest

from harness import Sedge
from link_support import values_of
from quiet_settings import SAMPLE_NAME, VALUES
from samples import HERE, machine_text_in, unpack
from test_gateways import OPTIONS


@pytest.mark.parametrize("sample", sorted(HERE.glob(f"*/{SAMPLE_NAME}")), ids=lambda path: path.parent.name)
def test_the_site_opens_whole(sample, tmp_path, new_node, former_addresses):
    assert machine_text_in(sample) == []
    unpack(sample, tmp_path)
    node = new_node("n1", options=OPTIONS).start()
    assert values_of(node, "t") == VALUES
    assert Sedge(node).json("topic", "describe", "t")["config"]["linger"] == "1s"
    assert Sedge(node).json("link", "describe", "hub")["every_ms"] == 300_000
