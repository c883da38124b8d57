"""A watch shows the keys that go without a tombstone that it could read. `sedge kv watch` stands for libsedge."""

import contextlib
import shutil
import signal

import pytest
import sedge

from harness import Mesh, Sedge, wait_until
from support import PATIENCE_S

FORGETFUL = {"cleanup": "compact", "tombstone_retention": "0s"}


class Watcher:
    def wait_for(self, **values):
        def has_them():
            return {key: value for key, value in dict(self.changes()).items() if value is not None} == values

        wait_until(has_them, f"the watch shows {values}")


class CommandWatcher(Watcher):
    def __init__(self, node, topic, filters, folder):
        self._output, errors = folder / "output", folder / "errors"
        with self._output.open("w") as stdout, errors.open("w") as stderr:
            self._process = Sedge(node).spawn("kv", "watch", topic, *filters, stdout=stdout, stderr=stderr)
        wait_until(lambda: "watching" in errors.read_text(), "the watch has begun")

    def changes(self):
        lines = (each.partition("\t") for each in self._output.read_text().splitlines())
        return [(key, value if tab else None) for key, tab, value in lines]

    @contextlib.contextmanager
    def away(self):
        self._process.send_signal(signal.SIGSTOP)
        yield
        self._process.send_signal(signal.SIGCONT)

    def wait_for_failure(self):
        assert self._process.wait(PATIENCE_S) == 1

    def close(self):
        self._process.kill()
        self._process.wait()


class PackageWatcher(Watcher):
    def __init__(self, node, topic, filters, _):
        with sedge.KeyValues(node.address, timeout=PATIENCE_S, value_deserializer=bytes.decode) as store:
            self._watch = store.watch(topic, filters or None)
        self._records = list(self._watch.present)

    def changes(self):
        self._records += self._watch.poll(0, max_records=3)
        return [(each.key.decode(), each.value) for each in self._records]

    @contextlib.contextmanager
    def away(self):
        self._watch.pause()
        yield
        self._watch.resume()

    def wait_for_failure(self):
        with pytest.raises(sedge.UnknownTopicError):
            self._watch.poll(PATIENCE_S)

    def close(self):
        self._watch.close()


@pytest.fixture(params=[CommandWatcher, PackageWatcher], ids=["command", "package"])
def watch(request, name, tmp_path):
    with contextlib.ExitStack() as stack:
        yield lambda node, *keys: stack.enter_context(contextlib.closing(request.param(node, name, keys, tmp_path)))


def write(node, topic, **values):
    with sedge.KeyValues(node.address, timeout=PATIENCE_S) as store:
        for key, value in values.items():
            if value is None:
                store.delete(topic, key)
            else:
                store.put(topic, key, value)


def expire_tombstones(node, topic):
    def has_none():
        Sedge(node).run("topic", "compact", topic)
        return "" not in Sedge(node).lines("consume", topic, "-e")

    wait_until(has_none, "the tombstones are gone")


@pytest.mark.parametrize("filters", [(), ("fan", "pump", "lamp", "door")], ids=["all", "filtered"])
def test_tombstones_expire_while_the_watch_is_away(node, admin, name, watch, filters):
    admin.create_topic(name, config=FORGETFUL)
    write(node, name, door="shut", fan="0", lamp="on", pump="on")
    watcher = watch(node, *filters)
    for speed, key, left in (("1", "pump", {"lamp": "on"}), ("2", "lamp", {})):
        with watcher.away():
            write(node, name, fan=speed, **{key: None})  # the first write ends the fetch that waits
            write(node, name, door=speed)  # a log keeps its last record
            expire_tombstones(node, name)
        watcher.wait_for(door=speed, fan=speed, **left)
    assert [key for key, _ in watcher.changes()[4:]] == ["fan", "door", "pump", "fan", "door", "lamp"]


def test_a_purge_removes_only_the_keys_without_a_newer_record(node, admin, name, watch):
    admin.create_topic(name, config={"retention": "7d"})
    write(node, name, a="1", b="1", c="1")
    watcher = watch(node)
    with watcher.away():
        write(node, name, d="1", a="2")
        Sedge(node).run("topic", "purge", name, "--before", 2)
    watcher.wait_for(a="2", c="1", d="1")
    Sedge(node).run("topic", "purge", name, "--before", 5)
    watcher.wait_for()
    assert [key for key, value in watcher.changes() if value is None] == list("bcda")


def test_retention_removes_the_keys_of_an_idle_topic(new_node, name, watch):
    node = new_node(name, options=["--retention-check-interval", "1s"]).start()
    Sedge(node).run("topic", "create", name, "-p", 3, "-c", "retention=7d")
    write(node, name, a="1", b="1", c="1", d="1")
    watcher = watch(node)
    Sedge(node).run("topic", "alter", name, "retention=1s")
    watcher.wait_for()


def test_a_value_in_a_former_partition_counts_again(node, admin, name, watch):
    key = next(each for each in "abcdefgh" if sedge.partition_for_key(each.encode(), 2) == 1)
    admin.create_topic(name, config={"retention": "7d"})
    write(node, name, **{key: "old"})
    admin.alter_topic(name, partitions=2)
    write(node, name, **{key: "new"})
    watcher = watch(node)
    Sedge(node).run("topic", "purge", name, "-p", 1, "--before", 1)
    assert Sedge(node).lines("kv", "get", name, key) == ["old"]
    watcher.wait_for(**{key: "old"})


@pytest.mark.parametrize("new_partitions", [0, 1, 4])
def test_all_keys_go_with_their_topic(node, admin, name, watch, new_partitions):
    admin.create_topic(name, partitions=4, config={"retention": "7d"})
    write(node, name, **dict.fromkeys("abcdefgh", "1"))
    watcher = watch(node)
    with watcher.away():
        admin.delete_topic(name)
        if new_partitions:
            admin.create_topic(name, partitions=new_partitions, config={"retention": "7d"})
    watcher.wait_for()
    watcher.wait_for_failure()


@pytest.mark.parametrize("later", ["", "uvwxyz"], ids=["shorter", "longer"])
def test_an_older_disk_takes_writes_back(new_node, name, watch, tmp_path, later):
    node = new_node(name, options=["--segment-bytes", "16MB"]).start()
    Sedge(node).run("topic", "create", name, "-c", "cleanup=compact", "-c", "compaction_lag=1h")
    write(node, name, kept="0", changed="0", gone="0")
    write(node, name, kept="1", changed="1", deleted="1", gone=None)
    node.stop()
    shutil.copytree(node.data, tmp_path / "copy")
    write(node.start(), name, added="1")  # the watch then knows no epoch of the copy
    watcher = watch(node)
    write(node, name, changed="2", deleted=None, added="2")
    watcher.wait_for(kept="1", changed="2", added="2")
    with watcher.away():
        node.stop()
        shutil.rmtree(node.data)
        shutil.move(tmp_path / "copy", node.data)
        write(node.start(), name, **dict.fromkeys(later, "3"))
    watcher.wait_for(kept="1", changed="1", deleted="1", **dict.fromkeys(later, "3"))
    assert [each for each in watcher.changes() if each[0] in ("kept", "gone") or each[1] == "0"] == [("kept", "1")]


def test_a_recovery_takes_the_lost_writes_back(new_node, name, watch):
    mesh = Mesh(lambda **named: new_node(name + named["name"]), 3).start()
    mesh.create_topic(name, replicas=2, min_insync="1", retention="7d")
    leader = mesh.leader(name)
    (follower,) = {mesh.named(each) for each in mesh.partition(name)["replicas"]} - {leader}
    (third,) = set(mesh.running()) - {leader, follower}
    write(third, name, kept="1", changed="1")
    watcher = watch(third)
    follower.stop()
    write(third, name, changed="2", added="2")
    watcher.wait_for(kept="1", changed="2", added="2")
    leader.kill()
    follower.start()
    recover = ("topic", "recover", name, "-p", 0, "--accept-loss")
    wait_until(lambda: Sedge(third).run(*recover, ok=False).returncode == 0, "the partition is recovered")
    watcher.wait_for(kept="1", changed="1")
