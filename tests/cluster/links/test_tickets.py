"""Sites that `sedge init` has made join a hub with their tickets."""

import time

import pytest

from harness import Sedge, wait_until
from harness.profiles import ProfileSite, write_site_file
from link_support import create_link, write


@pytest.fixture
def hub(new_node, tmp_path):
    return ProfileSite(new_node, tmp_path / "hub")


@pytest.fixture
def oslo(new_node, tmp_path, hub):
    site = ProfileSite(new_node, tmp_path / "oslo")
    hub.add_site(site)
    site.run("apply", write_site_file(tmp_path))
    return site


def at_hub(hub, count):
    return hub.lines("consume", "sites.up", "-n", count, "-f", "%k %v\\n")


def stall_of(site):
    return (site.json("link", "describe", "hub")["stall"] or {}).get("reason")


def test_messages_cross_the_prefix_and_everything_can_run_again(hub, oslo, tmp_path):
    reply = ["-V", "5", "-D", "publish", "response-topic", "cmd/boiler/reply"]
    oslo.mqtt("pub", "boiler", "-t", "plant/boiler", "-m", "71", "-r", *reply)
    assert at_hub(hub, 1) == ["oslo/plant/boiler 71"]
    assert "oslo/cmd/boiler/reply" in hub.lines("consume", "sites.up", "-n", 1, "-f", "%h\\n")[0]
    wait_until(lambda: "oslo/plant/boiler" in hub.run("mqtt", "retained", "list").stdout.decode(), "it is retained")

    assert hub.add_site(oslo).stdout.startswith(b"nothing to change")
    assert oslo.lines("site", "join", oslo.folder / "ticket")[0] == "nothing to change"
    assert oslo.lines("apply", tmp_path / "site.toml", "--check", "--prune") == ["nothing to change"]

    oslo.run("mqtt", "rule", "add", "plant/boiler/alarm", "alarms")
    oslo.mqtt("pub", "boiler", "-t", "plant/boiler/alarm", "-m", "hot")
    assert at_hub(hub, 2)[1] == "oslo/plant/boiler/alarm hot"
    silent = wait_until(lambda: hub.json("site", "sensors", "--silent", "1s")["sensors"], "a sensor is silent")
    assert (silent[0]["site"], silent[0]["sensor"]) == ("oslo", "plant/boiler")


def test_a_command_can_be_followed_to_its_device(new_node, hub, oslo, tmp_path):
    hub.run("site", "add", "bergen", "--down", "cmd/#", "--out", tmp_path / "bergen.ticket")
    oslo.mqtt("sub", "pump", "-c", "-t", "cmd/pump/#", "-E")
    assert b"did you mean 'oslo'" in hub.run("mqtt", "publish", "olso/cmd/pump", "stop", ok=False).stderr
    hub.run("mqtt", "publish", "bergen/cmd/pump", "stop")
    hub.run("mqtt", "publish", "oslo/cmd/pump", "late", "--expires", "1s")
    hub.run("user", "add", "office", "--password-stdin", stdin=b"office")
    hub.run("acl", "allow", "office", "write", "--topic", "sites.down")
    expiry = ["-V", "5", "-D", "publish", "message-expiry-interval", "1"]
    hub.mqtt("pub", "office", "-t", "oslo/cmd/pump", "-m", "late too", *expiry)
    expired_s = time.time() + 1
    hub.run("mqtt", "publish", "oslo/cmd/pump", "start", "--expires", "5m", "--wait")
    assert [hub.json("site", "describe", each)["waiting_commands"] for each in ("oslo", "bergen")] == [0, 1]
    wait_until(lambda: (hub.json("site", "describe", "oslo")["usage"] or {}).get("waiting_messages"), "it waits")
    wait_until(lambda: time.time() > expired_s, "the commands have expired")
    assert oslo.mqtt("sub", "pump", "-c", "-v", "-t", "cmd/pump/#", "-C", "1") == ["cmd/pump start"]
    assert oslo.lines("consume", "sites.down", "-e") == ["late", "late too", "start"]


def test_a_new_box_displaces_the_former_one_and_a_ticket_can_be_cancelled(new_node, hub, oslo, tmp_path):
    ticket, thief = oslo.folder / "ticket", Sedge(new_node("thief").start())
    wait_until(lambda: hub.json("site", "describe", "oslo")["mesh_id"], "the site has reported")
    thief.run("site", "join", ticket)
    wait_until(lambda: stall_of(oslo) == "fenced", "the former box is refused")
    assert "--renew" in hub.advice("site_problem")

    stolen = tmp_path / "stolen"
    stolen.write_bytes(ticket.read_bytes())
    hub.add_site(oslo, "--renew")
    hub.run("site", "forget", "oslo")
    wait_until(lambda: b"site add oslo --renew" in oslo.run("link", "describe", "hub").stdout, "the advice")
    assert b"cancelled" in thief.run("site", "join", stolen, ok=False).stderr
    oslo.run("site", "join", ticket)
    oslo.mqtt("pub", "boiler", "-t", "plant/boiler", "-m", "71")
    assert at_hub(hub, 1) == ["oslo/plant/boiler 71"]

    hub.run("site", "add", "bergen", "--up", "plant/#", "--out", tmp_path / "bergen.ticket")
    assert b"is the site 'oslo'" in oslo.run("site", "join", tmp_path / "bergen.ticket", ok=False).stderr
    assert b"use it at the site" in hub.run("site", "join", ticket, ok=False).stderr
    for name in ("#", "a/b", "+", "admin"):
        assert hub.run("site", "add", name, "--up", "a", "--out", tmp_path / "none", ok=False).returncode == 2
    assert not (tmp_path / "none").exists()


def test_a_file_that_would_harm_the_fleet_is_caught(hub, oslo, tmp_path):
    (tmp_path / "hub.toml").write_bytes(hub.run("export").stdout)
    hub.add_site(oslo, "--renew")
    applied = hub.run("apply", tmp_path / "hub.toml")
    assert applied.stdout == b"nothing to change\n" and b"keeps its present ticket" in applied.stderr

    file = write_site_file(tmp_path, "partitions = 2")
    assert b"topic alter sites.up partitions=2" in oslo.run("apply", file, ok=False).stderr
    hub.run("topic", "alter", "sites.up", "partitions=2")
    assert oslo.run("apply", file).stderr == b""

    (tmp_path / "passwords").write_text("boiler:boiler\n")
    file.write_text(file.read_text().replace("sites.down:cmd/{user}", "sites.dwn:cmd/%u"))
    warnings = oslo.run("apply", file, "--check", ok=False).stderr
    assert all(each in warnings for each in (b"lack the user 'pump'", b"did you mean 'sites.down'", b"'%u' stands"))

    for option, other in (("--up", "cmd/valve/#"), ("--down", "plant/valve/#")):
        refusal = hub.run("site", "add", "rome", option, other, "--out", tmp_path / "rome.ticket", ok=False).stderr
        assert b"for all sites" in refusal
    hub.run("site", "remove", "oslo")
    assert b"was removed, and stays so" in hub.run("apply", tmp_path / "hub.toml").stderr
    assert "oslo" not in hub.run("user", "list").stdout.decode()


def test_the_hub_reports_a_swapped_box(hub, oslo, tmp_path):
    wait_until(lambda: hub.json("site", "describe", "oslo")["usage"], "the report")
    [(host, box)] = oslo.boxes.items()
    box.kill()
    oslo.new_box(host).wait_ready()
    oslo.run("apply", tmp_path / "site.toml")
    wait_until(lambda: "commands that waited" in (hub.advice("site_problem") or ""), "the alarm")


def test_a_restored_site_repeats_no_command_that_waited_in_its_backup(hub, oslo, tmp_path):
    next_command = ["sub", "pump", "-c", "-t", "cmd/pump", "-C", "1"]
    oslo.mqtt("sub", "pump", "-c", "-t", "cmd/pump", "-E")
    hub.run("mqtt", "publish", "oslo/cmd/pump", "start", "--wait")
    oslo.run("backup", tmp_path / "backup")
    assert oslo.mqtt(*next_command) == ["start"]
    [(host, box)] = oslo.boxes.items()
    box.kill()
    oslo.new_box(host).wait_ready()
    oslo.run("restore", tmp_path / "backup")
    oslo.run("site", "join", oslo.folder / "ticket")
    hub.run("mqtt", "publish", "oslo/cmd/pump", "stop", "--wait")
    assert oslo.mqtt(*next_command) == ["stop"]
    wait_until(lambda: "former disk" in (oslo.advice("mqtt_gap") or ""), "health names the withheld command")
    assert oslo.lines("consume", "sites.down", "-e") == ["start", "stop"]


def test_a_site_grows_and_its_hub_sees_a_dead_box(hub, oslo):
    oslo.grow(2)
    assert len(oslo.json("topic", "describe", "readings")["partitions"][0]["replicas"]) == 3
    list(oslo.boxes.values())[-1].kill()
    wait_until(lambda: "node_dead" in (hub.advice("site_problem") or ""), "the alarm")
    usage = hub.json("site", "describe", "oslo")["usage"]
    assert (usage["boxes"], usage["living_boxes"]) == (3, 2) and usage["month_bytes"] and usage["disk_free_bytes"]


def test_an_idle_round_asks_for_no_cursor_but_notices_a_lost_target(new_node):
    site, hub = new_node("site").start(), new_node("hub").start()
    for number in range(40):
        write(site, f"meter.{number}", [b"71"])
    create_link(site, "hub", hub, "--push", "meter.*", "--every", "2s", "--keep-alive", "1s")

    def heard_ms():
        return max((each["last_heard_ms"] for each in Sedge(hub).json("site", "list")["sites"]), default=0)

    def round_bytes():
        began_ms, before = wait_until(heard_ms, "the site"), site.metric('sedge_link_wire_bytes_total{link="hub"}')
        wait_until(lambda: heard_ms() > began_ms + 4_000, "two rounds")
        return (site.metric('sedge_link_wire_bytes_total{link="hub"}') - before) * 2_000 / (heard_ms() - began_ms)

    wait_until(lambda: 0 < round_bytes() < 4_000, "a round asks for no cursor")
    Sedge(hub).run("topic", "delete", "meter.7")
    wait_until(lambda: Sedge(hub).run("consume", "meter.7", "-e", ok=False).stdout == b"71\n", "it is filled again")
