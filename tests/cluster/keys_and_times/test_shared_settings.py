"""Compacted topics and retained messages that several meshes write."""

import json
import shutil

import pytest

from harness import Sedge, wait_until
from link_support import create_link, wait_caught_up
from mqtt_support import Device, mosquitto, with_mqtt

YEAR_MS = 365 * 86_400_000
NOW_MS = 1_800_000_000_000


def put(node, value, timestamp_ms):
    line = json.dumps({"key": "setpoint", "value": value, "timestamp_ms": timestamp_ms})
    Sedge(node).run("produce", "settings", "--input", "json", stdin=line.encode())


def wait_agreed(nodes, value):
    def last(node):
        return Sedge(node).run("kv", "get", "settings", "setpoint", ok=False).stdout.decode().strip()

    wait_until(lambda: [last(each) for each in nodes] == [value] * len(nodes), f"all have {value!r}")


def test_a_ring_agrees_whatever_its_clocks_say(new_node):
    ring = [new_node(name).start() for name in "abc"]
    for node, ahead_ms in zip(ring, (0, YEAR_MS, -YEAR_MS), strict=True):
        Sedge(node).run("topic", "create", "settings", "-c", "cleanup=compact")
        put(node, node.data.name, NOW_MS + ahead_ms)
    for node, following in zip(ring, ring[1:] + ring[:1], strict=True):
        create_link(node, "next", following, "--push", "settings")
    wait_agreed(ring, "b")
    wait_until(
        lambda: all(set(Sedge(each).lines("consume", "settings", "-e")) == set("abc") for each in ring), "every write"
    )
    overridden = 'sedge_overridden_writes_total{topic="settings"}'
    wait_until(lambda: ring[1].metrics().get(overridden) == 2, "the winner's mesh counts the other two")
    for node in ring:
        wait_caught_up(node, "next")
        Sedge(node).run("topic", "compact", "settings")
        node.restart()
    put(ring[2], "later, by a clock that is behind", NOW_MS - YEAR_MS)
    wait_agreed(ring, "later, by a clock that is behind")
    Sedge(ring[0]).run("kv", "delete", "settings", "setpoint")
    wait_agreed(ring, "")


def test_a_ring_is_noticed_although_compaction_has_removed_the_echo(new_node):
    a, b, c = ring = [new_node(name).start() for name in "abc"]
    for node in ring:
        Sedge(node).run("topic", "create", "settings", "-c", "cleanup=compact", "-c", "compaction_lag=0")
    create_link(c, "next", a, "--push", "settings")
    create_link(a, "next", b, "--push", "settings")
    for node, later_ms in ((c, 0), (a, 1)):
        put(node, node.data.name, NOW_MS + later_ms)
        wait_agreed([a, b], node.data.name)
    Sedge(b).run("topic", "compact", "settings")
    assert Sedge(b).lines("consume", "settings", "-e") == ["a"]
    create_link(b, "next", c, "--push", "settings")
    wait_agreed(ring, "a")

    Sedge(a).run("topic", "delete", "settings")
    c.restart()  # its idle link would look at the target only after minutes
    wait_agreed(ring, "a")


@pytest.mark.parametrize("loss", ["restored", "recreated", "old disk"])
def test_a_site_gets_back_the_writes_that_it_has_lost(new_node, tmp_path, loss):
    site, hub = new_node("site").start(), new_node("hub").start()
    sedge = Sedge(site)
    sedge.run("topic", "create", "settings", "-c", "cleanup=compact")
    create_link(site, "up", hub, "--push", "settings", "--pull", "settings")
    put(site, "first", NOW_MS)
    wait_agreed([site, hub], "first")
    sedge.run("backup", tmp_path / "backup")
    site.stop()
    shutil.copytree(site.data, tmp_path / "image")
    site.start()
    put(site, "second", NOW_MS + 1)
    wait_agreed([site, hub], "second")
    if loss == "old disk":
        site.stop()
        shutil.rmtree(site.data)
        shutil.copytree(tmp_path / "image", site.data)
        site.start()
    else:
        sedge.run("link", "pause", "up")
        sedge.run("topic", "delete", "settings")
        if loss == "restored":
            sedge.run("restore", tmp_path / "backup", "--topic", "settings")
        else:
            sedge.run("topic", "create", "settings", "-c", "cleanup=compact")
        sedge.run("link", "resume", "up")
    wait_agreed([site, hub], "second")


def test_a_one_way_link_keeps_the_order_of_arrival(new_node):
    site, hub = new_node("site").start(), new_node("hub").start()
    for node, ahead_ms in ((site, 0), (hub, YEAR_MS)):
        Sedge(node).run("topic", "create", "settings", "-c", "cleanup=compact")
        put(node, node.data.name, NOW_MS + ahead_ms)
    create_link(site, "up", hub, "--push", "settings")
    wait_caught_up(site, "up")
    assert Sedge(hub).lines("consume", "settings", "-e") == ["hub", "site"]


def retained(node):
    device = Device().connect(node).subscribe("set/#").subscribe(f"end/{node.data.name}")
    device.publish(f"end/{node.data.name}", "end")
    found = {each.topic: each.payload.decode() for each in device.until() if each.retain}
    device.disconnect()
    return found


def test_retained_messages_agree_across_a_link_and_survive_a_restore(new_node, tmp_path):
    site, hub, restored = (with_mqtt(new_node(name)).start() for name in ("site", "hub", "restored"))

    def publish(node, topic, payload):
        mosquitto("pub", node, "-q", "1", "-r", "-t", topic, *(["-m", payload] if payload else ["-n"]))

    for node, topic, payload in (
        (site, "set/both", "first"),
        (hub, "set/both", "second"),
        (site, "set/a", "1"),
        (hub, "set/b", "2"),
    ):
        publish(node, topic, payload)
    create_link(site, "up", hub, "--push", "mqtt", "--pull", "mqtt")
    expected = {"set/both": "second", "set/a": "1", "set/b": "2"}
    wait_until(lambda: retained(site) == retained(hub) == expected, "both have the newest messages")
    publish(hub, "set/a", "")
    del expected["set/a"]
    wait_until(lambda: retained(site) == expected, "the deletion arrives")
    for node in (site, hub):
        node.restart()
    assert retained(site) == retained(hub) == expected
    Sedge(hub).run("backup", tmp_path / "backup")
    Sedge(restored).run("restore", tmp_path / "backup")
    assert retained(restored) == expected


class Star:
    """Two sites that share a topic through a hub, whose backup has none of the records."""

    def __init__(self, new_node, backup, cleanup):
        self.hub, self.relay, self.writer = (new_node(name).start() for name in ("hub", "relay", "writer"))
        self.backup = backup
        for node in (self.hub, self.relay, self.writer):
            Sedge(node).run("topic", "create", "settings", "-c", f"cleanup={cleanup}")
        Sedge(self.hub).run("backup", backup)
        for site in (self.relay, self.writer):
            create_link(site, "up", self.hub, "--push", "settings", "--pull", "settings")

    def restore_hub_and_resume_relay(self):
        for site in (self.relay, self.writer):
            Sedge(site).run("link", "pause", "up")
        self.hub.kill()
        shutil.rmtree(self.hub.data)
        Sedge(self.hub.start()).run("restore", self.backup)
        Sedge(self.relay).run("link", "resume", "up")


def wait_value(node, value):
    wait_until(lambda: value in Sedge(node).lines("consume", "settings", "-e"), f"{node.data.name} has {value!r}")


def test_a_restored_hub_gets_a_last_value_that_its_writer_does_not_send_again(new_node, tmp_path):
    star = Star(new_node, tmp_path / "backup", "compact")
    put(star.relay, "first", 999)
    wait_agreed([star.writer], "first")
    put(star.writer, "last", 1000)
    wait_agreed([star.relay], "last")
    star.restore_hub_and_resume_relay()
    wait_agreed([star.hub, star.relay], "last")


def test_a_restored_hub_gets_a_record_between_two_from_the_future(new_node, tmp_path):
    star = Star(new_node, tmp_path / "backup", "delete")
    for value, timestamp_ms in (("first", 2 * NOW_MS), ("second", 1000), ("third", 2 * NOW_MS)):
        put(star.writer, value, timestamp_ms)
        wait_value(star.relay, value)
        put(star.relay, f"after the {value}", 1000)
    star.restore_hub_and_resume_relay()
    wait_value(star.hub, "after the third")
    put(star.writer, "end", 1000)
    Sedge(star.writer).run("link", "resume", "up")
    wait_value(star.hub, "end")
    assert {"first", "second", "third"} <= set(Sedge(star.hub).lines("consume", "settings", "-e"))
