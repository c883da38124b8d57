"""The default retention waits for the known readers, until the disk is needed."""

import os

import pytest

from harness import Sedge, wait_until
from link_support import create_link, expect, numbered, values_of, wait_caught_up, wait_stalled, write
from loss_support import SHORT_RETENTION, log_start, losses, wait_for_loss, wait_for_reader_notice
from mqtt_support import mosquitto, with_mqtt


@pytest.fixture
def site(new_node):
    return new_node("site", options=SHORT_RETENTION).start()


def test_records_wait_for_a_group_and_then_expire(site):
    sedge = Sedge(site)
    sedge.run("topic", "create", "jobs")
    sedge.run("group", "seek", "workers", "--topic", "jobs", "--to", "start")
    values = write(site, "jobs", numbered(0, 20))
    wait_for_reader_notice(site, "group 'workers'")
    assert sedge.health()["healthy"]
    site.restart()
    wait_for_reader_notice(site, "group 'workers'")
    assert sedge.run("consume", "jobs", "-g", "workers", "-e").stdout.split(b"\n")[:-1] == values
    wait_until(lambda: log_start(site, "jobs") == 20, "the records expire")
    assert losses(site) == []


def test_a_retention_that_was_set_waits_for_nobody(site):
    sedge = Sedge(site)
    sedge.run("topic", "create", "jobs", "-c", "retention=1s")
    sedge.run("group", "seek", "workers", "--topic", "jobs", "--to", "start")
    write(site, "jobs", numbered(0, 20))
    wait_until(lambda: sum(each["records"] for each in losses(site, "group_gap")) == 20, "20 records are lost")
    sedge.run("topic", "alter", "jobs", "retention=auto")
    write(site, "jobs", numbered(0, 5))
    wait_for_reader_notice(site, "group 'workers'")


@pytest.mark.parametrize("direction", ["push", "pull"])
def test_records_wait_for_a_link(site, new_node, direction):
    hub = new_node("hub").start()
    Sedge(site).run("topic", "create", "t")
    near, far = (site, hub) if direction == "push" else (hub, site)
    create_link(near, "line", far, f"--{direction}", "t")
    wait_caught_up(near, "line")
    if direction == "pull":
        wait_until(lambda: b"/line" in Sedge(site).run("group", "list").stdout, "the source knows the link")
    hub.stop()
    values = write(site, "t", numbered(0, 20))
    wait_for_reader_notice(site, "line'")
    expect(hub.start(), "t", values)
    wait_until(lambda: log_start(site, "t") == 20, "the records expire")
    assert losses(site) == losses(hub) == []


def test_messages_wait_for_a_device(new_node):
    node = with_mqtt(new_node(options=SHORT_RETENTION)).start()
    valve = ["-i", "valve", "-c", "-q", "1", "-t", "valve/#"]
    mosquitto("sub", node, *valve, "-E")
    mosquitto("pub", node, "-q", "1", "-t", "valve/set", "-l", stdin=b"open\nclose\n")
    wait_for_reader_notice(node, "MQTT client 'valve'")
    assert mosquitto("sub", node, *valve, "-C", "2") == "open\nclose\n"


def test_a_target_keeps_records_for_as_long_as_its_source(site, new_node):
    source = new_node("source").start()
    Sedge(source).run("topic", "create", "t", "-c", "retention=-1")
    create_link(source, "up", site, "--push", "t")
    values = write(source, "t", numbered(0, 3))
    expect(site, "t", values)
    write(site, "later", numbered(0, 1))
    wait_until(lambda: log_start(site, "later") == 1, "the default retention passes")
    assert values_of(site, "t") == values


def test_a_forgotten_group_stops_no_writer(new_node):
    node = new_node(options=[*SHORT_RETENTION, "--max-disk", "48MB"]).start()
    sedge = Sedge(node)
    sedge.run("topic", "create", "t")
    sedge.run("group", "seek", "forgotten", "--topic", "t", "--to", "start")
    piece = b"".join(os.urandom(2000).hex().encode() + b"\n" for _ in range(1000))
    for number in range(15):
        sedge.run("produce", "t", stdin=piece)
        write(node, "clock", [b"tick"])
        wait_until(lambda number=number: log_start(node, "clock") > number, "the piece expires")
    assert wait_for_loss(node, "group_gap")["reader"] == "group 'forgotten'"
    assert 0 < log_start(node, "t") < 15_000


def test_a_put_is_refused_if_its_value_would_expire(node):
    sedge = Sedge(node)
    sedge.run("topic", "create", "settings")
    refused = sedge.run("kv", "put", "settings", "limit", "70", ok=False)
    assert refused.returncode != 0
    assert b"cleanup=compact" in refused.stderr
    assert values_of(node, "settings") == []
    for name, setting in (("compacted", "cleanup=compact"), ("short", "retention=7d")):
        sedge.run("topic", "create", name, "-c", setting)
        sedge.run("kv", "put", name, "limit", "70")


def test_a_new_topic_waits_for_a_group_whose_pattern_matches_it(site):
    sedge = Sedge(site)
    member = sedge.spawn("consume", "oslo.*", "-g", "office")
    wait_until(lambda: b"office" in sedge.run("group", "list").stdout, "the member joins")
    member.terminate()
    member.wait()
    write(site.restart(), "oslo.later", [b"new"])
    wait_for_reader_notice(site, "group 'office'")
    assert sedge.lines("consume", "oslo.*", "-g", "office", "-e") == ["new"]


def test_a_link_stalls_at_a_target_that_would_delete_last_values(node, new_node):
    hub = new_node("hub").start()
    Sedge(hub).run("topic", "create", "settings")
    Sedge(node).run("topic", "create", "settings", "-c", "cleanup=compact")
    Sedge(node).run("kv", "put", "settings", "limit", "70")
    create_link(node, "up", hub, "--push", "settings")
    assert "cleanup=compact" in wait_stalled(node, "up", "target_expires")["stall"]["message"]
    Sedge(hub).run("topic", "alter", "settings", "cleanup=compact")
    expect(hub, "settings", [b"70"])


def test_a_new_topic_waits_for_a_link_that_pulls_its_pattern(site, new_node):
    hub = new_node("hub").start()
    create_link(hub, "line", site, "--pull", "cmd.*")
    wait_until(lambda: b"/line" in Sedge(site).run("group", "list").stdout, "the source knows the link")
    hub.stop()
    values = write(site, "cmd.later", numbered(0, 3))
    wait_until(lambda: "cmd.later" in str(Sedge(site).health()), "the records wait")
    expect(hub.start(), "cmd.later", values)


def test_a_sleeping_device_keeps_and_loses_only_its_own_messages(new_node):
    node = with_mqtt(new_node(options=SHORT_RETENTION)).start()
    valve = ["-i", "valve", "-c", "-q", "1", "-t", "valve/#"]
    mosquitto("sub", node, *valve, "-E")
    Sedge(node).run("produce", "mqtt", "-K", ":", stdin=b"boiler:71\n" * 10_000)
    wait_until(lambda: log_start(node, "mqtt") == 10_000, "the records of others expire")
    mosquitto("pub", node, "-q", "1", "-t", "valve/set", "-m", "open")
    wait_for_reader_notice(node, "MQTT client 'valve'")
    assert mosquitto("sub", node, *valve, "-C", "1") == "open\n"
    wait_until(lambda: log_start(node, "mqtt") == 10_001, "its own expires")
    assert losses(node) == []
