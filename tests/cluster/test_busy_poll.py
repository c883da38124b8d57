"""A node stays awake for a client that sends one record at a time to a fast disk, unless it is told not to or has one processor."""

import os

import pytest

from harness import Sedge, wait_until

RECORDS = 2_000


@pytest.fixture
def fast_node(new_small_disk, new_node):
    return new_node(data=new_small_disk(128).path / "data", options=["--segment-bytes", "16MB"])


def polls_after_single_records(node):
    before = node.metric("sedge_messages_received_total")
    Sedge(node).run("bench", "latency", "--no-limit", "--rounds", 1, "--records", RECORDS, "--dir", node.data.parent)
    wait_until(lambda: node.metric("sedge_messages_received_total") >= before + RECORDS, "the metrics tell of them")
    return node.metrics()["sedge_loop_busy_polls_total"]


@pytest.mark.skipif(len(os.sched_getaffinity(0)) < 2, reason="polling needs two processors")
def test_it_polls_and_falls_asleep_afterwards(fast_node):
    fast_node.start()
    wait_until(lambda: polls_after_single_records(fast_node) > 0, "the node polls")
    wait_until(lambda: all("(sleeping)" in each.read_text() for each in fast_node.proc.glob("task/*/status")), "every thread sleeps")


def test_it_can_be_switched_off(fast_node):
    fast_node.options += ["--busy-poll", "false"]
    assert polls_after_single_records(fast_node.start()) == 0


def test_one_processor_is_left_alone(fast_node):
    fast_node.prefix = ["taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))]
    assert polls_after_single_records(fast_node.start()) == 0
