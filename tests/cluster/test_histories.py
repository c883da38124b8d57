"""The table of histories: what may happen to a log with one replica, against every kind of reader.

Each reader must get every record that is written after the event. If the log has kept all, none may come twice.
"""

import contextlib
import shutil
import subprocess

import pytest

from harness import Client, Mesh, Sedge, wait_until
from history_readers import READERS
from http_client import Api
from kafka_support import with_kafka
from mqtt_support import with_mqtt


class Story:
    """Writes to the topic "t", whose only disk is `box`, and has the readers follow."""

    def __init__(self, box, entry, folder):
        self.box, self.entry, self.folder = box, entry, folder
        self.readers, self.written = [], []

    def write(self, count):
        values = [b"%d" % n for n in range(len(self.written), len(self.written) + count)]
        Sedge(self.entry).run("produce", "t", "-k", "plant/boiler", stdin=b"\n".join(values) + b"\n")
        self.written += values
        for reader in self.readers:
            wait_until(
                lambda reader=reader: set(values) <= set(reader.values()),
                f"{type(reader).__name__} has {values[0]} and the rest",
            )

    def restart(self):
        self.box.stop()
        self.box.start()

    def back_up(self):
        self.box.stop()
        shutil.copytree(self.box.data, self.folder / "backup")
        self.box.start()

    def put_back(self):
        self.box.kill()
        shutil.rmtree(self.box.data)
        shutil.copytree(self.folder / "backup", self.box.data)
        self.box.start()
        if self.entry is not self.box:  # a record before that reuses an offset, which Kafka's consumers cannot notice
            wait_until(lambda: "older_disk" in self.box.log(), "the node knows that its disk is old")

    def swap(self):
        self.box.kill()
        shutil.rmtree(self.box.data)
        self.box.start()


def restarts(story):
    for _ in range(2):
        story.restart()
        story.write(10)


def new_disk(story):
    story.swap()
    story.write(5)
    story.write(30)


def older_disk(story):
    story.back_up()
    story.write(10)
    story.put_back()
    story.write(25)


def older_disk_without_the_last_epochs(story):
    story.back_up()
    story.write(5)
    story.restart()
    story.write(5)
    story.put_back()
    story.write(10)
    story.write(5)


def play(history, story, sockets, kinds):
    with contextlib.ExitStack() as stack:
        for kind in kinds:
            story.readers.append(stack.enter_context(contextlib.closing(kind(story.entry, sockets))))
        story.write(20)
        history(story)
        for reader in story.readers:
            got = [each for each in reader.values() if each.isdigit()]
            assert list(dict.fromkeys(got)) == story.written, type(reader).__name__
            assert history is not restarts or got == story.written, type(reader).__name__


@pytest.mark.parametrize("history", [restarts, new_disk, older_disk, older_disk_without_the_last_epochs])
def test_in_a_mesh(new_node, sockets, tmp_path, history):
    mesh = Mesh(new_node, 3)
    for node in mesh.nodes:
        with_mqtt(with_kafka(node))
    mesh.start()
    mesh.nodes[0].options += ["--join", mesh.nodes[1].address]
    mesh.create_topic("t", replicas=1)
    box = mesh.leader("t")
    entry = next(node for node in mesh.nodes if node is not box)
    Sedge(entry).run("mqtt", "rule", "add", "plant/#", "t")
    play(history, Story(box, entry, tmp_path), sockets, READERS)


@pytest.mark.parametrize("history", [older_disk, older_disk_without_the_last_epochs])
def test_at_a_lone_node(node, sockets, tmp_path, history):
    """No other node remembers the log, so its offsets are used twice, and its epoch may fall."""
    with Client(node) as client:
        client.create_topic("t")
    play(history, Story(node, node, tmp_path), sockets, [each for each in READERS if each.survives_disk])


def test_a_version_of_a_lost_value_fits_no_other_at_its_offset(node, tmp_path):
    command, story = Sedge(node), Story(node, node, tmp_path)
    command.run("topic", "create", "settings", "-c", "cleanup=compact", "-c", "partitions_fixed=true")
    story.back_up()
    command.run("kv", "put", "settings", "target", "60")
    lost = command.json("kv", "get", "settings", "target")
    story.put_back()
    command.run("kv", "put", "settings", "target", "90")
    present = command.json("kv", "get", "settings", "target")
    assert present["offset"] == lost["offset"]
    assert (
        b"condition"
        in command.run("kv", "put", "settings", "target", "61", "--if-version", lost["version"], ok=False).stderr
    )
    command.run("kv", "put", "settings", "target", "91", "--if-version", present["version"])


@pytest.mark.parametrize("nodes", [1, 3])
def test_nothing_from_a_deleted_topic_fits_its_successor(new_node, nodes):
    mesh = Mesh(new_node, nodes)
    mesh.start()
    command, api = Sedge(mesh.nodes[0]), Api(mesh.nodes[0])
    create = ["topic", "create", "settings", "-c", "cleanup=compact", "-c", "partitions_fixed=true"]
    command.run(*create)
    command.run("kv", "put", "settings", "target", "70")
    old, cursor = command.json("kv", "get", "settings", "target"), api.get("/topics/settings/records")["next"]
    command.run("topic", "delete", "settings")
    command.run(*create)
    command.run("kv", "put", "settings", "target", "20")
    refused = command.run("kv", "put", "settings", "target", "71", "--if-version", old["version"], ok=False)
    assert b"condition" in refused.stderr
    command.run("consume", "settings", "-g", "first", "-e")  # it waits for the groups' topic
    api.ok("POST", f"/groups/web/commit?topic=settings&next={cursor}")
    assert [each["committed"] for each in command.json("group", "describe", "web")["partitions"]] == [0]
    assert api.values("/topics/settings/records?group=web") == ["20"]


def test_a_commit_in_a_lost_epoch_repeats_no_older_record(new_node, tmp_path):
    mesh = Mesh(new_node, 3)
    mesh.start()
    mesh.nodes[0].options += ["--join", mesh.nodes[1].address]
    mesh.create_topic("t", replicas=1)
    box = mesh.leader("t")
    entry = next(node for node in mesh.nodes if node is not box)
    story, api = Story(box, entry, tmp_path), Api(entry)
    story.write(20)
    story.back_up()
    story.write(5)
    api.ok("POST", f"/groups/g/commit?topic=t&next={api.get('/topics/t/records')['next']}")
    story.put_back()
    story.write(2)
    assert api.values("/topics/t/records?group=g") == ["25", "26"]


def test_a_worker_inside_a_job_skips_none_after_an_older_disk(node, tmp_path):
    story, ran, go = Story(node, node, tmp_path), tmp_path / "ran", tmp_path / "go"
    Sedge(node).run("topic", "create", "t")
    story.write(3)
    story.back_up()
    story.write(5)
    job = f"v=$(cat); echo $v >>{ran}; while [ $v = 7 ] && [ ! -e {go} ]; do sleep 0.1; done"
    ran.touch()
    with subprocess.Popen(Sedge(node).command("consume", "t", "-g", "g", "--exec", job)) as worker:
        try:
            wait_until(lambda: "7" in ran.read_text().split(), "the last job to begin")
            story.put_back()
            story.write(8)
            go.touch()
            wait_until(lambda: "15" in ran.read_text().split(), "the last new job")
        finally:
            worker.terminate()
    assert set(map(int, ran.read_text().split())) == set(range(16))


def test_a_reader_of_lines_is_told_of_a_gap(node):
    api = Api(node)
    Sedge(node).run("topic", "create", "t")
    Sedge(node).run("produce", "t", stdin=b"a\nb\n")
    Sedge(node).run("topic", "purge", "t")
    api.get("/topics/t/records?format=lines&offset=0:0")
    assert api.headers["Sedge-Skipped"] == "0:0-2"
