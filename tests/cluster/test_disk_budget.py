"""--max-disk holds for the whole data directory, --when-full decides what happens there, and a purge frees space."""

import json
import os
import subprocess
import threading

import pytest

from harness import Client, Mesh, RequestFailed, Sedge, wait_until

MB = 1 << 20
BUDGET_MB = 48
RECORD = b"x" * 500_000


def sizes(directory):
    """The bytes of each file by its inode, so that a renamed file counts once."""
    found = {}
    for folder, _, names in os.walk(directory):
        for name in [".", *names]:
            try:
                about = os.stat(os.path.join(folder, name))
            except FileNotFoundError:
                continue
            found[about.st_ino] = max(about.st_size, about.st_blocks * 512)
    return found


def used_mb(node):
    """Only what two passes in a row both saw, because one pass can see a file and then the one that replaced it."""
    first, second = sizes(node.data), sizes(node.data)
    return sum(min(size, second.get(inode, 0)) for inode, size in first.items()) / MB


class Peak:
    """The largest size of a node's directory while the block runs."""

    def __init__(self, node):
        self.mb = 0
        self._node = node
        self._done = threading.Event()
        self._thread = threading.Thread(target=self._watch)

    def _watch(self):
        while not self._done.wait(0.002):
            self.mb = max(self.mb, used_mb(self._node))

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._done.set()
        self._thread.join()


def budget(when_full, megabytes=BUDGET_MB):
    return ["--max-disk", f"{megabytes}MB", "--when-full", when_full]


def refusal(request, *arguments, **fields):
    """The error of a request, or None. Like every client, it tries again while the node is busy."""

    def attempt():
        try:
            request(*arguments, **fields)
        except RequestFailed as failure:
            return None if failure.error in ("busy", "not_leader") else [failure]
        return [None]

    return wait_until(attempt, "the node to decide")[0]


def fill(client, topic):
    for count in range(2 * BUDGET_MB * MB // len(RECORD)):
        if failure := refusal(client.produce, topic, RECORD):
            return count, failure
    raise AssertionError("the node took twice its budget")


def write(client, topic, megabytes, each=lambda _: None):
    count = megabytes * MB // len(RECORD)
    for number in range(count):
        # On a stalled machine the node reports a full disk until its drop is done.
        wait_until(lambda: refusal(client.produce, topic, RECORD) is None, "the record to be taken")
        each(number)
    return count


def start_of(client, topic):
    return client.request("list_offsets", topic=topic, partition=0, at="start").fields["offset"]


def problems(client):
    return {each["kind"]: each["message"] for each in client.request("cluster_health").fields["problems"]}


def commit(client, topic, offset):
    offsets = [[topic, 0, offset]]
    wait_until(lambda: refusal(client.request, "commit_offsets", group="readers", offsets=offsets) is None, "a commit")


def committed(node):
    group = json.loads(Sedge(node).run("group", "describe", "readers", "--json").stdout)
    return group["partitions"][0]["committed"]


def test_too_small_a_budget_is_refused_with_the_least_that_works(new_node):
    node = new_node()
    command = [node.command()[0], "--data", node.data, "--max-disk", "10MB"]
    refused = subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)
    assert refused.returncode == 2
    assert "two segments of 8MB" in refused.stderr
    assert "Use 36MB or more" in refused.stderr
    assert not (node.data / "journal").exists()


@pytest.mark.parametrize("megabytes", [36, BUDGET_MB])
def test_node_refuses_at_its_budget_until_records_are_purged(new_node, megabytes):
    node = new_node(options=budget("refuse", megabytes))
    with Peak(node) as peak:
        with Client(node.start()) as client:
            client.create_topic("fill")
            commit(client, "fill", 0)  # keeps a living record in the first segment
            count, failure = fill(client, "fill")
            assert failure.error == "disk_full"
            assert f"budget of {megabytes}MB" in failure.fields["message"]
            assert "--max-disk" in problems(client)["disk_full"]
            assert count * len(RECORD) > 12 * MB
        for _ in range(2):
            node.kill()
            node.start()
        with Client(node) as client:
            assert len(client.fetch_all("fill")) == count
            Sedge(node).run("topic", "purge", "fill")
            assert start_of(client, "fill") == count
            write(client, "fill", 10)
        assert committed(node) == 0
    assert megabytes / 2 < peak.mb <= megabytes
    wait_until(lambda: node.metric("sedge_disk_budget_bytes") == megabytes * MB, "the budget's metric")
    assert 0 < node.metric("sedge_disk_used_bytes") <= megabytes * MB


def check_drops_only_the_oldest(node):
    with Client(node) as client:
        client.create_topic("fill")
        # Every segment holds a record that must stay.
        count = write(client, "fill", 2 * BUDGET_MB, lambda number: number % 8 or commit(client, "fill", number))
        wait_until(lambda: node.metric("sedge_records_dropped_total") == start_of(client, "fill"), "the drops' metric")
        start = start_of(client, "fill")
        assert 0 < start <= count - 7 * MB // len(RECORD)
        assert [offset for offset, _, _ in client.fetch_all("fill", offset=start)] == list(range(start, count))
        assert "drops its oldest records" in problems(client)["dropping_oldest"]
        assert client.request("cluster_health").fields["healthy"]
    assert "oldest_records_dropped" in node.log()
    node.restart()
    assert committed(node) == (count - 1) // 8 * 8


def test_node_drops_its_oldest_records_at_its_budget(new_node):
    node = new_node(options=budget("drop-oldest"))
    with Peak(node) as peak:
        check_drops_only_the_oldest(node.start())
    assert BUDGET_MB / 2 < peak.mb <= BUDGET_MB


def test_node_drops_its_oldest_records_on_a_full_disk(new_node, new_small_disk):
    options = ["--segment-bytes", "8MB", "--when-full", "drop-oldest"]
    node = new_node(data=new_small_disk(BUDGET_MB + 8).path / "data", options=options).start()
    try:
        check_drops_only_the_oldest(node)
    finally:
        node.kill()  # before the disk is unmounted


@pytest.mark.parametrize("when_full", ["refuse", "drop-oldest"])
def test_directory_that_is_over_a_new_budget_shrinks(new_node, when_full):
    before = new_node(options=["--segment-bytes", "16MB"]).start()
    with Client(before) as client:
        client.create_topic("fill")
        commit(client, "fill", 0)
        count = write(client, "fill", BUDGET_MB + 8)
    assert before.stop() == 0
    node = new_node(data=before.data, options=budget(when_full)).start()
    with Client(node) as client:
        if when_full == "refuse":
            assert refusal(client.produce, "fill", RECORD).error == "disk_full"
            assert len(client.fetch_all("fill")) == count
            Sedge(node).run("topic", "purge", "fill", "--before", "-2")
        write(client, "fill", 1)
        assert used_mb(node) <= BUDGET_MB
        assert 0 < start_of(client, "fill") < count
    assert committed(node) == 0


def test_small_follower_drops_only_its_own_records(new_node):
    mesh = Mesh(new_node, 2, segment_bytes="8MB").start()
    mesh.create_topic("fill", replicas=2, min_insync="2")
    leader = mesh.leader("fill")
    follower = next(each for each in mesh.nodes if each is not leader)
    follower.options += budget("drop-oldest")
    follower.restart()
    mesh.wait_in_sync("fill", 2)
    with Peak(follower) as peak, Client(leader) as client:
        write(client, "fill", BUDGET_MB + 8)
        assert start_of(client, "fill") == 0
    assert peak.mb <= BUDGET_MB
    wait_until(lambda: follower.metric("sedge_records_dropped_total") > 0, "the follower to report its drops")
    mesh.wait_in_sync("fill", 2)


def test_purge_gives_the_space_back_soon(new_node):
    node = new_node(options=["--segment-bytes", "64MB"]).start()
    with Client(node) as client:
        client.create_topic("fill")
        client.create_topic("settings")
        client.produce("settings", b"kept")
        write(client, "fill", 12)
        Sedge(node).run("topic", "purge", "fill")
        wait_until(lambda: node.metric("sedge_journal_cleaned_segments_total") > 0, "the segment to be cleaned")
        assert [value for _, _, value in client.fetch_all("settings")] == [b"kept"]


def test_purge_inside_a_batch_is_exact_and_reaches_a_replica_that_was_away(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("lines", min_insync="1")
    leader = mesh.leader("lines")
    away, other = (each for each in mesh.nodes if each is not leader)
    assert away.stop() == 0
    sedge = Sedge(leader)
    sedge.run("produce", "lines", stdin="".join(f"{number}\n" for number in range(100)).encode())

    assert b"there is no 101" in sedge.run("topic", "purge", "lines", "--before", "101", ok=False).stderr
    with Client(other) as client:
        assert refusal(client.request, "purge", topic="lines", partition=0, before=101).error == "offset_out_of_range"
        assert refusal(client.request, "purge", topic="__groups", partition=0).error == "invalid_topic_name"
    purged = json.loads(Sedge(other).run("topic", "purge", "lines", "--before", "42", "--json").stdout)
    assert purged == {"topic": "lines", "partitions": [{"partition": 0, "start": 42, "purged": 42}]}

    away.start()
    mesh.wait_in_sync("lines", 3)
    away.restart()
    mesh.wait_in_sync("lines", 3)
    mesh.check_replicas_equal("lines")
    assert Sedge(away).run("consume", "lines", "-e").stdout.split() == [b"%d" % number for number in range(42, 100)]
