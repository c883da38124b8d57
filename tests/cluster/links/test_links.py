"""Links between two real meshes, with CURVE: what users of bridges and mirrors complain of must not happen."""

import json
import time

import pytest

from harness import Client, FollowingLoad, Keys, Mesh, Sedge, wait_until
from harness.node import free_base_port
from link_support import (
    add_link_user,
    create_link,
    expect,
    numbered,
    values_of,
    wait_caught_up,
    wait_for_link,
    wait_stored,
    write,
)
from loss_support import losses, wait_for_loss
from uplink_proxy import UplinkProxy


@pytest.fixture
def site(new_node, tmp_path):
    return new_node("site", keys=Keys(tmp_path / "site-keys"), options=["--retention-check-interval", "100ms"]).start()


@pytest.fixture
def hub(new_node, tmp_path):
    hub = new_node("hub", keys=Keys(tmp_path / "hub-keys")).start()
    add_link_user(hub)
    return hub


@pytest.fixture
def new_uplink(hub):
    made = []
    yield lambda **options: made.append(UplinkProxy(hub.address, **options)) or made[-1]
    for each in made:
        each.cut()


@pytest.fixture
def uplink(new_uplink):
    return new_uplink()


def records_of(node, topic):
    lines = Sedge(node).lines("--json", "consume", topic, "-e")
    return sorted(map(json.loads, lines), key=lambda each: (each["partition"], each["offset"]))


def start_of(node, topic):
    return Sedge(node).json("topic", "describe", topic)["partitions"][0]["start"]


def wait_for_metric(node, name, label, condition):
    def holds():
        return any(key.startswith(name + "{") and label in key and condition(n) for key, n in node.metrics().items())

    wait_until(holds, f"the metric {name}")


def test_records_keep_their_parts_and_tell_their_origin(site, hub):
    sedge = Sedge(site)
    sedge.run("topic", "create", "plant.heat", "-p", "3")
    write(site, "other", [b"stays here"])
    given = [{"key": f"k{i}", "value": str(i), "headers": {"unit": "C"}, "timestamp_ms": 1000 + i} for i in range(30)]
    lines = "\n".join(map(json.dumps, [*given, {"key": "k0", "value": None}]))
    sedge.run("produce", "plant.heat", "--input", "json", stdin=lines.encode())
    create_link(site, "up", hub, "--push", "plant.*", "--as", "oslo.{topic}", via=f"localhost:{hub.port}")
    wait_stored(hub, "oslo.plant.heat", 31)

    with Client(site) as client:
        mesh_id = client.request("hello").fields["mesh_id"]
    for there, here in zip(records_of(hub, "oslo.plant.heat"), records_of(site, "plant.heat"), strict=True):
        origin = there.pop("origin")
        assert there == {**here, "topic": "oslo.plant.heat"}
        assert origin == {"mesh": mesh_id, **{name: here[name] for name in ("topic", "partition", "offset")}}

    expect(hub, "oslo.plant.late", write(site, "plant.late", numbered(0, 3)))
    assert [each["topic"] for each in Sedge(hub).json("topic", "list")["topics"]] == [
        "oslo.plant.heat",
        "oslo.plant.late",
    ]


def test_one_connection_carries_both_directions_and_makes_no_echo(site, hub, uplink):
    up, down = write(site, "chat", [b"from the site"]), write(hub, "chat", [b"from the hub"])
    create_link(site, "both", hub, "--push", "chat", "--pull", "chat", via=uplink.address)
    for node in (site, hub):
        wait_until(lambda node=node: len(values_of(node, "chat")) >= 2, "each side has the other's record")
    # An echo would travel ahead of these.
    for node, last in ((site, b"last up"), (hub, b"last down"), (site, b"very last")):
        write(node, "chat", [last])
        for each in (site, hub):
            wait_until(lambda each=each, last=last: last in values_of(each, "chat"), "the record arrives")
    assert values_of(site, "chat") == [*up, *down, b"last up", b"last down", b"very last"]
    assert values_of(hub, "chat") == [*down, *up, b"last up", b"last down", b"very last"]
    assert uplink.connections == 1


def test_a_crash_before_the_acknowledgement_doubles_nothing(site, hub, uplink):
    values = write(site, "t", numbered(0, 10))
    create_link(site, "up", hub, "--push", "t", via=uplink.address)
    expect(hub, "t", values)
    wait_caught_up(site, "up")
    uplink.loses_responses = True
    values += write(site, "t", numbered(10, 20))
    wait_stored(hub, "t", 11)
    for node in (site, hub):
        node.kill()
    uplink.cut()
    for node in (site, hub):
        node.start()
    uplink.restore()
    values += write(site, "t", numbered(20, 30))
    expect(hub, "t", values)


def test_an_outage_shows_its_reason_and_lag_and_drains_by_itself(site, hub, uplink):
    values = write(site, "t", numbered(0, 10))
    create_link(site, "up", hub, "--push", "t", via=uplink.address)
    expect(hub, "t", values)
    wait_caught_up(site, "up")
    uplink.cut()
    values += write(site, "t", numbered(10, 110))
    link = wait_for_link(site, "up", lambda link: link["lag_records"] == 100 and link["stall"], "the lag and a reason")
    assert (link["state"], link["stall"]["reason"]) == ("stalled", "unreachable")
    assert uplink.address in Sedge(site).run("link", "describe", "up").stdout.decode()
    assert uplink.address in wait_until(lambda: Sedge(site).advice("link_stalled"), "a health problem")
    wait_for_metric(site, "sedge_link_lag_records", 'link="up"', lambda lag: lag == 100)

    uplink.restore()
    expect(hub, "t", values)
    assert wait_caught_up(site, "up")["lag_records"] == 0
    assert Sedge(site).advice("link_stalled") is None


def test_a_silent_connection_is_replaced_and_a_slow_one_is_not(site, hub, new_uplink):
    """The large record needs longer than a connection may be silent, and no response can come meanwhile."""
    silent, slow = new_uplink(), new_uplink(bytes_per_s=6_250)
    large = {"pushed": write(site, "pushed", numbered(0, 1, 105_000))}
    large["pulled"] = write(hub, "pulled", numbered(0, 1, 105_000))
    create_link(site, "slow-up", hub, "--push", "pushed", via=slow.address)
    create_link(site, "slow-down", hub, "--pull", "pulled", via=slow.address)

    values = write(site, "t", numbered(0, 10))
    create_link(site, "silent", hub, "--push", "t", via=silent.address)
    expect(hub, "t", values)
    silent.forget_connections()
    values += write(site, "t", numbered(10, 20))
    expect(hub, "t", values)
    assert silent.connections == 2

    expect(hub, "pushed", large["pushed"])
    expect(site, "pulled", large["pulled"])
    assert slow.connections == 2


def test_keep_until_sent_holds_retention_back_until_the_hub_has_the_records(site, hub, uplink):
    uplink.cut()
    create_link(site, "up", hub, "--push", "kept", "--keep-until-sent", via=uplink.address)
    values = write(site, "kept", numbered(0, 100))
    write(site, "witness", numbered(0, 100))
    for topic in ("kept", "witness"):
        Sedge(site).run("topic", "alter", topic, "retention=1ms")
    site.restart()
    write(site, "witness", numbered(100, 101))
    wait_until(lambda: start_of(site, "witness") == 101, "retention has run since the restart")
    assert start_of(site, "kept") == 0

    Sedge(hub).run("topic", "create", "kept")
    uplink.restore()
    expect(hub, "kept", values)
    wait_until(lambda: start_of(site, "kept") == 100, "retention frees what was sent")


def test_a_backlog_beyond_the_disk_budget_is_a_gap_on_both_sides(new_node, hub, uplink, tmp_path):
    options = ["--max-disk", "48MB", "--when-full", "drop-oldest"]
    site = new_node("site", keys=Keys(tmp_path / "site-keys"), options=options).start()
    values = write(site, "t", numbered(0, 1))
    create_link(site, "up", hub, "--push", "t", "--keep-until-sent", via=uplink.address)
    expect(hub, "t", values)
    uplink.cut()
    values += write(site, "t", numbered(1, 601, 100_000))
    site.restart()
    start = start_of(site, "t")
    assert 1 < start < 601

    uplink.restore()
    expect(hub, "t", values[:1] + values[start:])
    wait_for_link(site, "up", lambda link: link["gaps"]["records"] == start - 1, "the gap")
    for node, kind in ((site, "link_gap"), (hub, "copy_gap")):
        assert wait_for_loss(node, kind) and Sedge(node).advice(kind)
        wait_until(lambda node=node, kind=kind: losses(node, kind)[0]["records"] == start - 1, "all are counted")


def test_memory_does_not_grow_with_the_backlog(site, hub):
    values = write(site, "t", numbered(0, 640, 100_000))
    site.restart()
    before_kb = site.memory_kb("VmHWM")
    create_link(site, "up", hub, "--push", "t")
    expect(hub, "t", values)
    assert site.memory_kb("VmHWM") - before_kb < 40_000


def test_a_source_topic_that_is_made_anew_is_copied_from_its_start(site, hub):
    values = write(site, "t", numbered(0, 10))
    create_link(site, "up", hub, "--push", "t")
    expect(hub, "t", values)
    Sedge(site).run("topic", "delete", "t")
    expect(hub, "t", values + write(site, "t", numbered(10, 13)))


def test_alarms_pass_a_backlog_that_keeps_to_its_rate(site, hub, uplink):
    backlog = write(site, "bulk", numbered(0, 5_000, 1_000))
    write(site, "alarms", [b"first"])
    options = ["--push", "bulk", "--push", "alarms", "--priority", "alarms=9", "--rate", "20KB"]
    began = time.monotonic()
    create_link(site, "up", hub, *options, via=uplink.address)
    wait_stored(hub, "bulk", 30)
    expect(hub, "alarms", [b"first", *write(site, "alarms", [b"fire"])])
    assert uplink.bytes_up <= 20 * 1024 * (time.monotonic() - began + 2)
    link = wait_for_link(site, "up", lambda link: link["rate"] and link["catch_up_ms"], "a rate and a time to catch up")
    assert link["state"] == "catching_up"

    Sedge(site).run("link", "alter", "up", "--rate", "0")
    expect(hub, "bulk", backlog)


def test_a_paused_link_sends_nothing_and_compresses_when_it_resumes(site, hub, uplink):
    values = write(site, "t", [b"first"])
    create_link(site, "up", hub, "--push", "t", via=uplink.address)
    expect(hub, "t", values)
    Sedge(site).run("link", "pause", "up")
    values += write(site, "t", [b'{"sensor": "boiler-room", "unit": "celsius", "n": %d}' % i for i in range(5_000)])
    wait_for_link(site, "up", lambda link: (link["state"], link["lag_records"]) == ("paused", 5_000), "the lag")
    assert values_of(hub, "t") == [b"first"]
    Sedge(site).run("link", "resume", "up")
    expect(hub, "t", values)
    assert uplink.bytes_up < sum(map(len, values)) / 5


def test_links_fail_over_on_both_sides(new_node, tmp_path):
    def mesh_of(side):
        mesh = Mesh(lambda name: new_node(f"{side}-{name}"), 3, keys=Keys(tmp_path / f"{side}-keys")).start()
        for topic in ("up", "down"):
            mesh.create_topic(topic)
        return mesh

    site, hub = mesh_of("site"), mesh_of("hub")
    add_link_user(*hub.nodes)
    addresses = [f"127.0.0.1:{free_base_port()}", hub.nodes[1].address, hub.nodes[2].address]
    remotes = [word for address in addresses for word in ("--remote", address)]
    create_link(site.nodes[0], "both", hub.nodes[0], "--push", "up", "--pull", "down", *remotes)
    loads = {"up": FollowingLoad(site, "up", patience_s=1), "down": FollowingLoad(hub, "down", patience_s=1)}
    receivers = {"up": hub, "down": site}

    def wait_copied():
        for topic, load in loads.items():
            wait_stored(receivers[topic].running()[0], topic, load.wait_acknowledged(20).acknowledged)

    for load in loads.values():
        load.start()
    wait_copied()
    runner = site.named(Sedge(site.nodes[0]).json("link", "describe", "both")["node"])
    for victim in (runner, hub.nodes[0]):
        victim.kill()
        wait_copied()
    for topic, source in (("up", site), ("down", hub)):
        loads[topic].stop()
        values = values_of(source.running()[0], topic)
        assert len(values) >= loads[topic].acknowledged
        wait_until(
            lambda topic=topic, values=values: len(values_of(receivers[topic].running()[0], topic)) >= len(values),
            "the last records arrive",
        )
        assert values_of(receivers[topic].running()[0], topic)[: len(values)] == values
