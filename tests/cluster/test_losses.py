"""A loss is stored, and is a problem in health until somebody acknowledges it."""

import pytest

from harness import Client, Mesh, Sedge, wait_until
from http_client import Api
from link_support import create_link, numbered, wait_caught_up, write
from loss_support import losses, wait_for_loss
from mqtt_support import mosquitto, with_mqtt


def lose_records(node, count, group="billing"):
    """The group has read one record, and a purge takes `count` more."""
    sedge = Sedge(node)
    write(node, "t", numbered(0, count + 1))
    sedge.run("consume", "t", "-g", group, "-n", "1")
    sedge.run("topic", "purge", "t")


def test_a_loss_outlasts_a_crash_and_ends_with_its_acknowledgement(node):
    sedge = Sedge(node)
    lose_records(node, 20)
    loss = wait_for_loss(node, "group_gap")
    assert (loss["topic"], loss["reader"], loss["records"]) == ("t", "group 'billing'", 20)
    node.kill()
    node.start()
    assert "lost 20 records of 't' for group 'billing'" in sedge.advice("group_gap")
    assert sedge.run("cluster", "health", ok=False).returncode == 1
    assert node.metric("sedge_losses") == 1
    sedge.run("cluster", "wait")

    assert b"no loss 9" in sedge.run("loss", "ack", "9", ok=False).stderr
    assert sedge.run("loss", "ack", ok=False).returncode == 2
    sedge.run("loss", "ack", loss["id"])
    node.kill()
    node.start()
    write(node, "t", numbered(0, 3))
    assert sedge.health()["healthy"]
    sedge.run("topic", "purge", "t")
    assert wait_for_loss(node, "group_gap")["records"] == 3
    wait_until(lambda: node.metric("sedge_lost_records_total") == 23, "the metric counts both")


def test_a_group_that_skips_at_once_has_its_loss(node):
    write(node, "t", numbered(0, 10))
    with Client(node) as client:
        Sedge(node).run("consume", "t", "-g", "quick", "-n", "1")
        client.request("purge", topic="t", partition=0)
        client.request("commit_offsets", group="quick", offsets=[["t", 0, 10, 0]])
    assert wait_for_loss(node, "group_gap")["records"] == 9


def test_what_nobody_waits_for_is_no_loss(node):
    sedge = Sedge(node)
    write(node, "t", numbered(0, 10))
    sedge.run("consume", "t", "-g", "finished", "-e")
    sedge.run("topic", "purge", "t")
    write(node, "other", numbered(0, 2))
    sedge.run("consume", "other", "-g", "late", "-n", "1")
    sedge.run("topic", "purge", "other")
    wait_for_loss(node, "group_gap")
    assert [each["reader"] for each in losses(node)] == ["group 'late'"]


def test_a_loss_changes_no_probe_and_can_be_acknowledged_over_http(node):
    lose_records(node, 2)
    loss = wait_for_loss(node, "group_gap")
    api = Api(node)
    assert api.status("//healthz") == api.status("//readyz") == 200
    assert api.get("/losses")["losses"] == [loss]
    assert api.ok("DELETE", f"/losses/{loss['id']}") == {"losses": [], "acknowledged": 1}


def test_the_hub_shows_the_loss_of_its_site_and_acknowledges_it_for_itself(new_node):
    hub, site = new_node("hub").start(), new_node("site").start()
    write(site, "sent", numbered(0, 1))
    create_link(site, "up", hub, "--push", "sent")
    wait_caught_up(site, "up")
    lose_records(site, 5)
    wait_for_loss(site, "group_gap")
    site.restart()  # a link reports when it connects
    assert wait_for_loss(hub, "site_loss")["records"] == 5
    Sedge(hub).run("loss", "ack", "--all")
    wait_caught_up(site.restart(), "up")
    assert Sedge(hub).health()["healthy"]
    assert len(losses(site)) == 1


@pytest.mark.parametrize("replicas", ["1", "auto"])
def test_a_swapped_box_is_a_loss_only_if_it_had_the_only_copy(new_node, replicas):
    mesh = Mesh(new_node, 3).start()
    sedge = Sedge(*mesh.nodes)
    sedge.run("topic", "create", "t", "-p", "3", "--replicas", replicas)
    sedge.run("produce", "t", stdin=b"record\n" * 30)
    old = mesh.nodes[2]
    old.kill()
    new_node("new", options=old.options, port=old.port).start()
    if replicas == "1":
        assert wait_for_loss(mesh.nodes[0], "records_lost")["reason"] == "disk_replaced"
    else:
        for partition in range(3):
            mesh.wait_in_sync("t", 3, partition)
        assert len(sedge.lines("consume", "t", "-e")) == 30
        assert losses(mesh.nodes[0]) == []


def test_a_deleted_topic_is_a_loss_of_the_groups_that_had_not_finished(node):
    sedge = Sedge(node)
    write(node, "t", numbered(0, 5))
    sedge.run("consume", "t", "-g", "finished", "-e")
    sedge.run("consume", "t", "-g", "late", "-n", "1")
    sedge.run("topic", "delete", "t")
    wait_for_loss(node, "group_gap")
    assert [(each["reader"], each["records"], each["reason"]) for each in losses(node)] == [
        ("group 'late'", 4, "deleted")
    ]


def test_the_loss_of_a_device_is_listed_while_it_is_away(new_node):
    node = with_mqtt(new_node()).start()
    mosquitto("sub", node, "-i", "valve", "-c", "-q", "1", "-t", "valve/#", "-E")
    wait_until(lambda: "absent" in str(Sedge(node).json("mqtt", "client", "list")), "the device is away")
    mosquitto("pub", node, "-q", "1", "-t", "valve/set", "-m", "open")
    Sedge(node).run("topic", "purge", "mqtt")
    assert wait_for_loss(node, "mqtt_gap")["reader"] == "MQTT client 'valve'"


def test_a_message_of_qos_0_that_is_too_large_is_a_loss(new_node):
    node = with_mqtt(new_node()).start()
    Sedge(node).run("topic", "create", "small", "-c", "max_batch_bytes=2KB")
    Sedge(node).run("mqtt", "rule", "add", "camera/#", "small")
    mosquitto("pub", node, "-t", "camera/1", "-s", stdin=bytes(5_000))
    assert wait_for_loss(node, "mqtt_gap")["reason"] == "too_large"
