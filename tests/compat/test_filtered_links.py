"""The links' memories, the partial cursors and the filtered ranges of format 4 and later are still there."""

import pytest

from filtered_links import SAMPLE_NAME, produce, wait_for
from link_support import create_link, wait_caught_up
from samples import HERE, machine_text_in, unpack
from test_gateways import OPTIONS


@pytest.mark.parametrize("sample", sorted(HERE.glob(f"*/{SAMPLE_NAME}")), ids=lambda path: path.parent.name)
def test_links_know_what_has_arrived_and_where_they_began(sample, tmp_path, new_node, former_addresses):
    assert machine_text_in(sample) == []
    unpack(sample, tmp_path)
    node = new_node("n1", options=OPTIONS).start()
    far = new_node("n2", options=["--name", "n2", *OPTIONS[2:]]).start()

    create_link(node, "push", far, "--push", "pushed", "--from", "end", "--replace")
    wait_caught_up(node, "push")
    assert wait_for(far, "pushed", "after") == ["after"]

    create_link(node, "pull", far, "--pull", "pulled", "--key", "alarm/#", "--replace")
    produce(far, "pulled", "alarm/3")
    assert wait_for(node, "pulled", "alarm/3") == ["alarm/1", "alarm/2", "alarm/3"]

    create_link(far, "all", node, "--push", "pulled")
    assert wait_for(node, "pulled", "heat/2") == ["alarm/1", "alarm/2", "alarm/3", "heat/1", "heat/2"]
