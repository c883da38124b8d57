"""A node of format 4 and later still knows its sites and its departed devices."""

import pytest

from harness import Sedge
from samples import HERE, machine_text_in, unpack
from sites_and_devices import REPORT, SAMPLE_NAME
from test_gateways import OPTIONS


@pytest.mark.parametrize("sample", sorted(HERE.glob(f"*/{SAMPLE_NAME}")), ids=lambda path: path.parent.name)
def test_the_sites_and_the_devices_are_listed(sample, tmp_path, new_node, former_addresses):
    assert machine_text_in(sample) == []
    unpack(sample, tmp_path)
    sedge = Sedge(new_node("n1", options=OPTIONS).start())
    assert (REPORT | {"expected_within_ms": 3_600_000}).items() <= sedge.json("site", "describe", "ab12").items()
    boiler = sedge.json("mqtt", "client", "describe", "boiler")
    assert (boiler["state"], boiler["disconnect_reason"]) == ("departed", "disconnected")
