"""A node of format 4 and later keeps the partitions of a Kafka consumer that pauses."""

import pytest

from harness import Sedge
from kafka_member import Member, compact
from kafka_members import SAMPLE_NAME
from kafka_support import with_kafka
from samples import HERE, machine_text_in, unpack
from test_gateways import OPTIONS


@pytest.mark.parametrize("sample", sorted(HERE.glob(f"*/{SAMPLE_NAME}")), ids=lambda path: path.parent.name)
def test_its_successor_takes_its_place(sample, tmp_path, new_node, former_addresses):
    assert machine_text_in(sample) == []
    unpack(sample, tmp_path)
    node = with_kafka(new_node("n1", options=OPTIONS)).start()
    assert len(Sedge(node).json("group", "describe", "g")["members"]) == 1
    assert Member("b", compact("press")).beat(node) == 2
