"""What devices cost the disk with `linger` and with `durability=os`, and what a power cut leaves of it."""

import pytest

from harness import Sedge, wait_until
from harness.mesh import Mesh
from mqtt_support import Device, stored, with_mqtt

SYNCS = "sedge_journal_syncs_total"
MESSAGES = 60


def start_site(node, setting):
    """Returns a publisher and a persistent subscriber, after their first message."""
    Sedge(with_mqtt(node, "--segment-bytes", "8MB").start()).run("topic", "create", "mqtt", "-c", setting)
    sensor, panel = Device().connect(node), Device("panel", expiry_s=3600).connect(node).subscribe("plant/#")
    sensor.publish("plant/0", "first", retain=True)
    panel.next()
    return sensor, panel


def syncs_so_far(node):
    """The metrics are a snapshot, so this waits for one that is taken from now on."""
    before = node.metric("sedge_answers_sent_total")
    Sedge(node).run("topic", "list")
    wait_until(lambda: node.metric("sedge_answers_sent_total") > before, "new metrics")
    return node.metric(SYNCS)


def test_lingering_messages_survive_a_power_cut_once_acknowledged(powerfs, new_node):
    node = new_node(data=powerfs.mountpoint / "data")
    sensor, _ = start_site(node, "linger=500ms")
    for number in range(MESSAGES):
        sensor.paho.publish(f"plant/{number % 7}", str(number), 1, True)
    sensor.publish("plant/0", "last", retain=True)
    node.kill()
    powerfs.cut("drop", seed=0)
    assert [value for _, value in stored(node.start())] == ["first", *map(str, range(MESSAGES)), "last"]
    assert Device().connect(node).subscribe("plant/0").next().payload == b"last"


@pytest.mark.parametrize("mode", ["drop", "tear", "reorder"])
def test_skipped_syncs_leave_nothing_that_points_beyond_the_records(powerfs, new_node, mode):
    node = new_node(data=powerfs.mountpoint / "data")
    sensor, panel = start_site(node, "durability=os")
    Device("syncs", expiry_s=1).connect(node)
    before = syncs_so_far(node)
    for number in range(MESSAGES):
        sensor.publish("plant/0", str(number), retain=True)
        panel.next()
    assert syncs_so_far(node) - before < MESSAGES / 4
    node.kill()
    powerfs.cut(mode, seed=1)
    _, last = stored(node.start())[-1]
    assert Device().connect(node).subscribe("plant/0").next().payload.decode() == last
    Device().connect(node).publish("plant/1", "end")
    assert all(each.topic == "plant/0" for each in panel.connect(node).until())


def test_the_retained_copies_prefer_the_leader_of_their_records(new_node):
    mesh = Mesh(new_node, 3)
    node = with_mqtt(mesh.nodes[0])
    mesh.start()
    sedge = Sedge(node)
    sedge.run("topic", "create", "mqtt", "-r", "3")
    Device().connect(node).publish("plant/0", "on", retain=True)
    topics = [sedge.json("topic", "describe", name) for name in ("mqtt", "__mqtt_retained")]
    assert len({topic["partitions"][0]["replicas"][0] for topic in topics}) == 1
