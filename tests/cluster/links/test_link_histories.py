"""Links whose source is a clone, an older disk or a restored backup."""

import shutil

import pytest

from harness import Mesh, Sedge, wait_until
from link_support import create_link, expect, numbered, values_of, wait_caught_up, wait_for_link, wait_stored, write


def linked(new_node):
    hub, site = new_node(name="hub").start(), new_node(name="site").start()
    first = write(site, "t", numbered(0, 20))
    create_link(site, "up", hub, "--push", "t")
    expect(hub, "t", first)
    return hub, site, first


def kinds(node):
    return {each["kind"] for each in Sedge(node).health()["problems"]}


def test_both_branches_of_a_clone_arrive_and_health_names_it_until_it_has_an_identity(new_node):
    hub, site, first = linked(new_node)
    site.stop()
    clone = new_node(name="clone")
    shutil.copytree(site.data, clone.data)
    sent = list(first)
    for node in (site, clone):
        node.start()
    for start, node in enumerate((site, clone, site, clone), start=1):
        sent += write(node, "t", numbered(start * 100, start * 100 + 10))
        expect(hub, "t", sent)
    assert "--new-identity" in wait_until(lambda: Sedge(hub).advice("copy_cloned"), "the clone is reported")
    clone.stop()
    assert clone.run_to_end("--new-identity").returncode == 0
    clone.start()
    sent += write(clone, "t", numbered(900, 910))
    expect(hub, "t", sent)
    wait_until(lambda: "copy_cloned" not in kinds(hub), "the report ends")


def test_an_older_disk_skips_nothing(new_node, tmp_path):
    hub, site, sent = linked(new_node)
    site.stop()
    shutil.copytree(site.data, tmp_path / "older")
    sent += write(site.start(), "t", numbered(100, 150))
    expect(hub, "t", sent)
    site.stop()
    shutil.rmtree(site.data)
    shutil.copytree(tmp_path / "older", site.data)
    hub.stop()
    sent += write(site.start(), "t", numbered(200, 280))
    expect(hub.start(), "t", sent)
    assert "copy_cloned" not in kinds(hub)


def test_a_disk_that_is_put_back_again_and_again_is_no_clone(new_node, tmp_path):
    hub, site, sent = linked(new_node)
    site.stop()
    shutil.copytree(site.data, tmp_path / "older")
    for start in range(100, 1_000, 100):
        sent += write(site.start(), "t", numbered(start, start + 5))
        expect(hub, "t", sent)
        assert "copy_cloned" not in kinds(hub)
        site.stop()
        shutil.rmtree(site.data)
        shutil.copytree(tmp_path / "older", site.data)


def test_a_restored_site_sends_only_what_the_hub_lacks(new_node, tmp_path):
    hub, site, sent = linked(new_node)
    Sedge(site).run("link", "pause", "up")
    sent += write(site, "t", numbered(100, 110))
    Sedge(site).run("backup", tmp_path / "backup")
    site.kill()
    successor = new_node(name="successor").start()
    Sedge(successor).run("restore", tmp_path / "backup")
    sent += write(successor, "t", numbered(200, 210))
    create_link(successor, "up", hub, "--push", "t")
    wait_caught_up(successor, "up")
    expect(hub, "t", sent)


def restored(new_node, name, backup, hub):
    node = new_node(name=name).start()
    Sedge(node).run("restore", backup)
    create_link(node, "up", hub, "--push", "t")
    wait_caught_up(node, "up")
    return node


def test_two_restores_of_one_backup_send_its_records_once(new_node, tmp_path):
    hub, site, sent = linked(new_node)
    Sedge(site).run("link", "pause", "up")
    sent += write(site.restart(), "t", numbered(100, 110))
    Sedge(site).run("backup", tmp_path / "backup")
    for start, name in ((200, "first"), (300, "second")):
        sent += write(restored(new_node, name, tmp_path / "backup", hub), "t", numbered(start, start + 10))
        expect(hub, "t", sent)
    Sedge(site).run("link", "resume", "up")
    expect(hub, "t", sent + write(site, "t", numbered(400, 410)))


def test_the_backup_of_an_older_disk_skips_nothing(new_node, tmp_path):
    hub, site, sent = linked(new_node)
    site.stop()
    shutil.copytree(site.data, tmp_path / "older")
    sent += write(site.start(), "t", numbered(100, 150))
    expect(hub, "t", sent)
    site.stop()
    hub.stop()
    shutil.rmtree(site.data)
    shutil.copytree(tmp_path / "older", site.data)
    sent += write(site.start(), "t", numbered(200, 280))
    Sedge(site).run("backup", tmp_path / "backup")
    site.kill()
    restored(new_node, "successor", tmp_path / "backup", hub.start())
    expect(hub, "t", sent)


def test_the_gap_of_a_deleted_source_outlasts_a_restart(new_node):
    hub, site, _ = linked(new_node)
    wait_caught_up(site, "up")
    hub.stop()
    write(site, "t", numbered(100, 103))
    Sedge(site).run("topic", "delete", "t")
    wait_until(lambda: "link_gap" in kinds(site), "the gap is reported")
    site.stop()
    hub.start()
    wait_for_link(site.start(), "up", lambda link: link["state"] == "caught_up", "it has caught up")
    assert "lost 3 records" in Sedge(site).advice("link_gap")


def test_a_push_keeps_the_records_of_a_log_that_begins_again_during_an_outage(new_node):
    hub, mesh = new_node("hub").start(), Mesh(new_node, 3).start()
    runner = mesh.nodes[0]
    for number in range(3):
        mesh.create_topic(f"t{number}", 1, 1)
    topic = next(f"t{number}" for number in range(3) if mesh.leader(f"t{number}") is not runner)
    holder = mesh.leader(topic)
    create_link(runner, "up", hub, "--push", topic, "--keep-until-sent")
    sent = write(runner, topic, numbered(0, 20))
    expect(hub, topic, sent)
    wait_caught_up(runner, "up")
    hub.stop()
    holder.kill()
    shutil.rmtree(holder.data)
    holder.start()
    sent += write(runner, topic, numbered(20, 25))
    shown = wait_for_link(runner, "up", lambda link: link["lag_records"] == 5, "the new records are its lag")
    assert shown["topics"][0]["partitions"] == []  # so retention holds them
    hub.start()
    expect(hub, topic, sent)


def test_a_restore_names_the_links_that_fill_its_topic(new_node, tmp_path):
    hub, _, _ = linked(new_node)
    Sedge(hub).run("backup", tmp_path / "backup")
    assert b"sedge link pause" in Sedge(hub).run("restore", tmp_path / "backup", ok=False).stderr


def test_a_link_starts_at_the_end_if_asked(new_node):
    hub, site = new_node(name="hub").start(), new_node(name="site").start()
    write(hub, "commands", numbered(0, 20))
    create_link(site, "down", hub, "--pull", "commands", "--from", "end")
    wait_caught_up(site, "down")
    later = write(hub, "commands", numbered(100, 105))
    wait_stored(site, "commands", 5)
    wait_caught_up(site, "down")
    assert values_of(site, "commands") == later
    refused = Sedge(site).run("link", "create", "x", "--remote", hub.address, "--push", "t", "--from", "soon", ok=False)
    assert b"--from" in refused.stderr


@pytest.mark.parametrize("is_pulled", [False, True], ids=["push", "pull"])
def test_a_value_from_a_disk_before_a_growth_is_the_last(new_node, tmp_path, is_pulled):
    def put(value):
        Sedge(site).run("kv", "put", "t", "a", value)
        wait_until(lambda: Sedge(hub).run("kv", "get", "t", "a", ok=False).stdout.decode().strip() == value, value)

    hub, site = new_node(name="hub").start(), new_node(name="site").start()
    Sedge(site).run("topic", "create", "t", "-c", "cleanup=compact")
    runner, far = (hub, site) if is_pulled else (site, hub)
    create_link(runner, "copy", far, "--pull" if is_pulled else "--push", "t")
    put("first")
    site.stop()
    shutil.copytree(site.data, tmp_path / "older")
    Sedge(site.start()).run("topic", "alter", "t", "partitions=3")
    put("grown")
    site.stop()
    shutil.rmtree(site.data)
    shutil.copytree(tmp_path / "older", site.data)
    site.start()
    put("last")
    wait_caught_up(runner, "copy")
