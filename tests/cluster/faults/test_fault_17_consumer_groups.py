"""FAULTS 17: members of a consumer group are killed and paused, and so is the node that coordinates them. Every record is read, and nobody who was
replaced can take back what the group has committed."""

import json
import shutil
import signal

import pytest

from harness import Client, Mesh, RequestFailed, Sedge, wait_until

PARTITIONS = 6
SESSION_MS = 1_000


class Reader:
    """A `sedge consume -g` and what it has printed."""

    def __init__(self, mesh, directory, name):
        self.path = directory / name
        with open(self.path, "wb") as out:
            self.process = Sedge(*mesh.nodes).spawn("consume", "t", "-g", "g", "-f", "%p/%o\\n", stdout=out)

    def records(self):
        return self.path.read_text().splitlines()

    def end(self, how):
        self.process.send_signal(how)
        self.process.wait()


def publish(mesh, count):
    Sedge(*mesh.running()).run("produce", "t", "-K", ":", stdin=b"".join(b"%d:x\n" % i for i in range(count)))


def all_records(mesh):
    """What is there to be read, as readers print it."""
    ends = [mesh.partition("t", partition)["end"] for partition in range(PARTITIONS)]
    return {f"{partition}/{offset}" for partition, end in enumerate(ends) for offset in range(end)}


def test_readers_take_over_from_each_other(new_node, tmp_path):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", PARTITIONS, min_insync="2")
    readers = [Reader(mesh, tmp_path, f"reader{i}") for i in range(2)]

    def wait_read():
        publish(mesh, 500)
        wanted = all_records(mesh)
        wait_until(lambda: wanted <= {record for reader in readers for record in reader.records()}, "every record is read")

    def have_their_shares():
        group = Sedge(*mesh.running()).run("--json", "group", "describe", "g", ok=False)
        return group.returncode == 0 and len({each["member"] for each in json.loads(group.stdout)["partitions"]} - {None}) == len(readers)

    wait_until(have_their_shares, "both readers have their share")
    wait_read()
    assert all(reader.records() for reader in readers)
    coordinator = mesh.leader("__groups")
    coordinator.kill()
    wait_read()
    coordinator.start()
    readers[0].end(signal.SIGKILL)
    wait_read()
    readers[1].end(signal.SIGINT)
    mesh.wait_in_sync("t", 3)
    group = Sedge(*mesh.nodes).json("group", "describe", "g")
    assert [each["lag"] for each in group["partitions"]] == [0] * PARTITIONS


def replace_disk(mesh, holder):
    holder.kill()
    shutil.rmtree(holder.data)
    if "--join" not in holder.options:
        holder.options += ["--join", next(node for node in mesh.nodes if node is not holder).address]
    holder.start()


@pytest.mark.parametrize("new", [5, 20])
def test_what_a_new_disk_stores_is_not_passed_over(new_node, new):
    """A topic's only disk is replaced, and the new records follow the offsets that the group has read."""
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", replicas=1)
    sedge = Sedge(*mesh.nodes)
    sedge.run("produce", "t", stdin=b"old\n" * 10)
    assert sedge.lines("consume", "t", "-g", "g", "-e") == ["old"] * 10
    replace_disk(mesh, mesh.leader("t"))
    sedge.run("produce", "t", stdin=b"new\n" * new)
    assert sedge.lines("consume", "t", "-g", "g", "-e") == ["new"] * new
    sedge.run("produce", "t", stdin=b"newest\n")
    assert sedge.lines("consume", "t", "-g", "g", "-e") == ["newest"]


@pytest.mark.parametrize("new", [5, 10, 20])
def test_a_reader_that_waits_reads_what_a_new_disk_stores(new_node, tmp_path, new):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", replicas=1)
    sedge = Sedge(*mesh.nodes)
    sedge.run("produce", "t", stdin=b"old\n" * 10)
    readers = [Reader(mesh, tmp_path, "first")]
    wait_until(lambda: len(readers[0].records()) == 10, "it has read all")
    readers[0].end(signal.SIGINT)
    readers.append(Reader(mesh, tmp_path, "second"))  # gets its place from the group
    wait_until(lambda: sedge.json("group", "describe", "g")["partitions"][0]["member"], "it has its partition")
    replace_disk(mesh, mesh.leader("t"))
    sedge.run("produce", "t", stdin=b"new\n" * new)
    wait_until(lambda: readers[1].records() == [f"0/{10 + i}" for i in range(new)], "it has read what is new")
    readers[1].end(signal.SIGINT)


def test_a_partition_without_a_leader_keeps_nobody_from_the_others(new_node):
    mesh = Mesh(new_node, 3).start()
    mesh.create_topic("t", partitions=3, replicas=1)
    sedge = Sedge(*mesh.nodes)
    sedge.run("produce", "t", "-K", ":", stdin=b"".join(b"%d:x\n" % i for i in range(300)))
    ends = [mesh.partition("t", partition)["end"] for partition in range(3)]
    mesh.leader("t", 0).kill()
    read = Sedge(*mesh.running(), timeout="3s").run("consume", "t", "-e", "-f", "%p\\n", ok=False)
    assert read.returncode == 5 and b"partition 0" in read.stderr
    assert [read.stdout.split().count(b"%d" % partition) for partition in range(3)] == [0, *ends[1:]]


@pytest.fixture
def member(new_node):
    """Asks one node about a group, in the protocol's own words."""
    node = new_node().start()
    with Client(node) as client:
        client.create_topic("t", partitions=1)

        def ask(api, name, **fields):
            return client.request(api, group="g", member=name, **fields).fields

        def is_made():
            try:
                return client.request("commit_offsets", group="g", offsets=[])
            except RequestFailed as failure:
                assert failure.error == "not_leader"
                return None

        wait_until(is_made, "the groups' topic")
        yield ask


def test_a_member_that_was_paused_commits_nothing(member):
    told = member("group_heartbeat", "first", topics=["t"], session_ms=SESSION_MS)
    assert told["partitions"] == [["t", 0, None, 0]]
    member("commit_offsets", "first", epoch=told["epoch"], offsets=[["t", 0, 5]])
    waiting = member("group_heartbeat", "second", topics=["t"])
    assert waiting["partitions"] == []
    # The first one says nothing more; the second is told as soon as it owns the partition.

    def ask_again():
        answer = member("group_heartbeat", "second", epoch=waiting["epoch"], max_wait_ms=3_000)
        return answer["partitions"] and answer

    taken = wait_until(ask_again, "the partition to be free")
    assert taken["partitions"] == [["t", 0, 5, 0]]
    for request in (dict(api="commit_offsets", epoch=told["epoch"], offsets=[["t", 0, 9]]), dict(api="group_heartbeat", epoch=told["epoch"])):
        with pytest.raises(RequestFailed, match="unknown_member"):
            member(request.pop("api"), "first", **request)
    member("commit_offsets", "second", epoch=taken["epoch"], offsets=[["t", 0, 6]])
