"""What a hub knows of its sites."""

import time

import pytest

from harness import Client, Sedge, wait_until
from harness.client import RequestFailed
from harness.users import add_user
from harness.version_2 import request_2
from link_support import LINK_USER, add_link_user, create_link, expect, numbered, write

OFTEN = ("--keep-alive", "5s")


def sites_of(hub):
    return Sedge(hub).json("site", "list")["sites"]


def wait_for_site(hub, condition, what):
    return wait_until(lambda: next(filter(condition, sites_of(hub)), None), what)


def complete_ms(site):
    return site["complete_until_ms"] or 0


@pytest.mark.parametrize("rounds", [(), ("--every", "8s")])
def test_an_open_hub_has_all_records_before_the_time_that_it_shows(new_node, rounds):
    site, hub = new_node("site").start(), new_node("hub").start()
    write(site, "readings", numbered(0, 100))
    write(hub, "settings", [b"on"])
    written_ms = time.time() * 1000
    create_link(site, "up", hub, "--push", "readings", "--pull", "settings", *OFTEN, *rounds)
    seen = wait_for_site(hub, lambda each: complete_ms(each) > written_ms, "the hub has all")
    assert len(Sedge(hub).lines("consume", "readings", "-e")) == 100
    assert (seen["state"], seen["lag_records"], seen["name"]) == ("caught_up", 0, seen["mesh_id"])
    assert b"too short" in Sedge(hub).run("site", "expect", "*", "--within", "2s").stderr
    expect(site, "settings", [b"on"])
    assert sites_of(site) == []


def test_a_backlog_and_a_dead_site_look_different(new_node, keys, tmp_path):
    site, hub = new_node("site").start(), new_node("hub", keys=keys).start()
    add_link_user(hub)
    admin = Sedge(hub)
    write(site, "alarms", [b"none"])
    write(site, "video", numbered(0, 3_000, random_bytes=1_000))
    create_link(site, "slow", hub, "--push", "video", "--rate", "4KB", *OFTEN)
    create_link(site, "quick", hub, "--push", "alarms", *OFTEN)
    seen = wait_for_site(hub, lambda each: each["lag_records"] > 0, "the hub sees the backlog")
    assert (seen["name"], seen["state"], seen["complete_until_ms"]) == (LINK_USER, "catching_up", None)

    site.kill()
    admin.run("site", "expect", LINK_USER, "--within", "2s")
    assert f"site forget {LINK_USER}" in wait_until(lambda: admin.advice("site_silent"), "the site is missed")
    wait_until(lambda: hub.metrics().get(f'sedge_site_overdue{{site="{LINK_USER}"}}') == 1, "the metric")
    admin.run("backup", tmp_path / "backup")
    admin.run("site", "forget", LINK_USER)
    assert admin.health()["healthy"] and sites_of(hub) == []
    assert admin.run("site", "describe", LINK_USER, ok=False).returncode == 1

    restored = new_node("restored", keys=keys).start()
    Sedge(restored).run("restore", tmp_path / "backup")
    assert "never heard" in Sedge(restored).advice("site_silent")


def test_the_backlog_of_a_paused_link_reaches_the_hub(new_node):
    site, hub = new_node("site").start(), new_node("hub").start()
    for topic in ("alarms", "video"):
        write(site, topic, [b"first"])
        create_link(site, topic, hub, "--push", topic, *OFTEN)
        expect(hub, topic, [b"first"])
    Sedge(site).run("link", "pause", "video")
    wait_until(lambda: Sedge(site).json("link", "describe", "video")["state"] == "paused", "the link pauses")
    write(site, "video", numbered(0, 100))
    written_ms = time.time() * 1000
    seen = wait_for_site(hub, lambda each: each["lag_records"] > 0, "the hub sees the backlog")
    assert complete_ms(seen) < written_ms


def test_a_report_is_bounded_and_speaks_only_for_its_user(new_node, keys):
    hub = new_node("hub", keys=keys).start()
    report = {"mesh_id": "bergen", "release": "sedge 9", "problems": ["disk_full", "two_nodes"]}
    with Client(hub, keys=add_user([hub], "oslo", [])) as oslo:
        request_2(oslo, "report_site", report=report)
        for wrong in ({"release": "\x1b[2J"}, {"problems": ["x"] * 17}, {"problems": ["=1+1"]}, {"mesh_id": "m" * 65}):
            with pytest.raises(RequestFailed, match="bad_request"):
                request_2(oslo, "report_site", report=report | wrong)
        assert [(each["name"], each["problems"]) for each in sites_of(hub)] == [("oslo", ["disk_full"])]
        with pytest.raises(RequestFailed, match="busy"):
            for number in range(10_000):
                request_2(oslo, "report_site", report=report | {"mesh_id": f"box{number % 2}"})
    assert "several meshes" in Sedge(hub).advice("site_unhealthy")
