"""The rules, seams, deltas and link histories of format 3 and later are still there."""

import pytest

import gateways
import histories
from harness import Sedge, wait_until
from mqtt_support import Device
from samples import VERSIONS, machine_text_in, missing_from, unpack
from test_gateways import OPTIONS


@pytest.fixture(params=VERSIONS[2:], ids=lambda version: version.name)
def sample(request):
    return request.param / histories.SAMPLE_NAME


def test_links_and_sessions_go_on_where_they_were(sample, tmp_path, new_node, former_addresses):
    expected = unpack(sample, tmp_path)
    node = gateways.with_gateways(new_node("n1", options=OPTIONS)).start()
    wait_until(lambda: not missing_from(histories.read(node), expected), "the node shows what its writer did")
    assert len(expected["past"]) == 1
    assert len(expected["clients"][1]["subscriptions"]) == 31
    sedge = Sedge(node)
    sedge.run("topic", "alter", "pushed", "retention=1s")
    wait_until(lambda: sedge.json("topic", "describe", "pushed")["partitions"][1]["start"], "the sent record expires")
    assert sedge.lines("consume", "pushed", "-e") == ["unsent"]

    absent = Device("absent", expiry_s=gateways.FOR_EVER_S).connect(node)
    got = [(each.topic, each.payload) for each in (absent.next() for _ in histories.MESSAGES)]
    assert sorted(got, key=lambda each: each[0]) == sorted(histories.MESSAGES, key=lambda each: each[0])


def test_sample_names_no_machine(sample):
    assert machine_text_in(sample) == []
