"""A segment that a crash left open is rewritten as an LMDB file, whatever fails meanwhile."""

import os

import pytest

from harness import Client, wait_until
from harness.lmdb_tools import check_segments_are_lmdb, is_rewritten, read_with_lmdb, run_tool, wait_rewritten

OPTIONS = ["--segment-bytes", "8MB"]
DAMAGE = {"quarantine", "damaged_segment", "missing_segment", "damaged_index", "manifest", "kept_segments"}


def produce_more(node, values):
    with Client(node) as client:
        if not values:
            client.create_topic("t")
        for size in (1, 20_000, 20_000, 1):
            values.append(b"%05d " % len(values) * size)
            assert client.produce("t", values[-1]) == (0, len(values) - 1)


def check_served(node, values):
    with Client(node) as client:
        assert [value for _, _, value in client.fetch_all("t")] == values
        assert not DAMAGE & {each["kind"] for each in client.request("cluster_health").fields["problems"]}


def check_rewritten(node, values):
    wait_rewritten(node)
    check_served(node, values)
    assert node.stop() == 0
    check_segments_are_lmdb(node)
    assert [value for *_, value in read_with_lmdb(node, "t")] == values


def test_rewritten_segment_keeps_its_checkpoint(new_node):
    node, values = new_node(options=OPTIONS).start(), []
    produce_more(node, values)
    check_rewritten(node.restart(), values)
    # Without the newer segment, the start replays the rewritten one.
    max(node.data.glob("journal/*.seg")).unlink()
    with Client(node.start()) as client:
        assert [value for _, _, value in client.fetch_all("t")] == values


@pytest.mark.parametrize("mode", ["drop", "tear", "reorder"])
def test_power_loss_at_each_sync_of_a_rewrite(powerfs, new_node, mode):
    node, values = new_node(data=powerfs.mountpoint / "data", options=OPTIONS).start(), []
    # The syncs of the values, of the complete file, and of the manifest before and after the rename.
    for count in range(1, 6):
        produce_more(node, values)
        node.kill()
        powerfs.kill_at("sync", count, node.spawn().pid, "rewrite.tmp")
        wait_until(lambda: not node.running() or is_rewritten(node), "the rewrite or its end")
        node.kill()
        powerfs.cut(mode, count)
        check_served(node.start(), values)
    check_rewritten(node, values)


@pytest.mark.parametrize("mode", ["drop", "tear", "reorder"])
def test_lone_records_are_joined_whenever_the_power_fails(powerfs, new_node, mode):
    node, values = new_node(data=powerfs.mountpoint / "data", options=OPTIONS).start(), []
    produce_more(node, values)
    for count in range(1, 6):
        with Client(node) as client:
            for _ in range(150):
                values.append(b"%d" % len(values))
                client.produce("t", values[-1])
        node.kill()
        powerfs.kill_at("sync", count, node.spawn().pid, "rewrite.tmp")
        wait_until(lambda: not node.running() or is_rewritten(node), "the rewrite or its end")
        node.kill()
        powerfs.cut(mode, count)
        check_served(node.start(), values)
    check_rewritten(node, values)
    assert sum(each.stat().st_size for each in node.data.glob("journal/*.seg")) < len(values) * 4096


def test_failed_sync_of_the_new_file_is_retried(powerfs, new_node):
    node, values = new_node(data=powerfs.mountpoint / "data", options=OPTIONS).start(), []
    produce_more(node, values)
    node.kill()
    powerfs.fail_sync(1, "rewrite.tmp")
    wait_rewritten(node.start())
    assert powerfs.stats()["failed"] == 1
    node.kill()
    powerfs.cut("drop", seed=0)
    check_rewritten(node.start(), values)


def test_segment_does_not_claim_to_be_lmdb_while_there_is_no_space(new_small_disk, new_node):
    disk = new_small_disk(80)
    node, values = new_node(data=disk.path / "data", options=OPTIONS).start(), []
    produce_more(node, values)
    # A full node would copy the records out of a segment that is mostly empty.
    while sum(map(len, values)) < 6_000_000:
        produce_more(node, values)
    node.kill()
    (segment,) = node.data.glob("journal/*.seg")
    free = os.statvfs(disk.path)
    filler = disk.path / "filler"
    filler.write_bytes(bytes(free.f_bavail * free.f_frsize))
    node.start()
    wait_until(lambda: node.metric("sedge_journal_non_lmdb_segments") == 1, "the metric to count the segment")
    assert b"MDB_INVALID" in run_tool(segment, "mdb_stat").stderr
    filler.unlink()
    check_rewritten(node, values)


def test_damaged_segment_is_left_as_it_is(new_node):
    node, values = new_node(options=OPTIONS).start(), []
    produce_more(node, values)
    node.kill()
    (segment,) = node.data.glob("journal/*.seg")
    with open(segment, "r+b") as file:
        file.seek(segment.read_bytes().index(values[1]) + 1000)
        file.write(b"!")
    inode = segment.stat().st_ino
    node.start()
    wait_until(lambda: "segment_not_rewritten" in node.log(), "the log to name the segment")
    assert segment.stat().st_ino == inode
    assert b"MDB_INVALID" in run_tool(segment, "mdb_stat").stderr
    with Client(node) as client:
        assert [value for _, _, value in client.fetch_all("t", offset=2)] == values[2:]
