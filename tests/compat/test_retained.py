"""The layout, the retained messages and the checkpoints of format 4 and later are still there."""

import pytest

import gateways
import retained
from mqtt_support import Device
from samples import HERE, machine_text_in, unpack
from test_gateways import OPTIONS


@pytest.mark.parametrize("sample", sorted(HERE.glob(f"*/{retained.SAMPLE_NAME}")), ids=lambda path: path.parent.name)
def test_subscribers_get_what_the_copies_and_the_logs_hold(sample, tmp_path, new_node, former_addresses):
    assert machine_text_in(sample) == []
    expected = unpack(sample, tmp_path)
    node = gateways.with_gateways(new_node("n1", options=OPTIONS)).start()
    panel = Device().connect(node).subscribe("#")
    panel.publish("plant/end", "end")
    assert {each.topic: each.payload.decode() for each in panel.until()} == expected
    absent = Device("absent", expiry_s=gateways.FOR_EVER_S).connect(node)
    assert [each.payload for each in absent.until()] == retained.BACKLOG
