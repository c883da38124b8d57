"""Links to Debian's Mosquitto."""

import json
import time

import msgpack
import pytest

from far_systems.broker_support import (
    client_certificate,
    counted,
    first_arrivals,
    issue,
    link_to,
    publish_records,
    received_through,
    secret_file,
    stored_through,
    tls_listener,
    write_records,
)
from harness import Client, Mesh, Sedge, wait_until
from harness.mosquitto import password_line
from harness.node import free_base_port
from http_client import Api, Certificates
from link_support import wait_caught_up, wait_for_link, wait_stalled
from mqtt_support import mosquitto, stored, with_mqtt

each_version = pytest.mark.parametrize("version", ["3.1.1", "5"])
PASSWORD = "open sesame 42"


def url(far):
    return f"mqtt://{far.address}"


def arrived_so_far(reader, topic="plant/end"):
    """The broker keeps the order, so a message of the reader's own comes behind all that it has accepted."""
    reader.publish(topic, "end")
    return received_through(reader, (topic, "end"))[:-1]


def wait_for_position(site, offset):
    """A push goes on while its group cannot store the position, as in a mesh that has just been founded."""

    def is_stored():
        done = Sedge(site).run("--json", "group", "describe", "link.far", ok=False)
        return done.returncode == 0 and [each["committed"] for each in json.loads(done.stdout)["partitions"]] == [
            offset
        ]

    wait_until(is_stored, f"the link's position is {offset}")


# --- Delivery ---


def test_an_mqtt_topic_keeps_its_order_when_its_topic_grows_in_an_outage(site, broker, uplink, new_device):
    names = [f"plant/{number}" for number in range(8)]
    reader, device = new_device(broker, "plant/#"), new_device(site)
    device.publish("plant/first", "0")
    link_to(site, url(uplink), "--push", "mqtt")
    received_through(reader, ("plant/first", "0"))
    uplink.cut()
    write_records(site, "mqtt", counted(0, 3000, "backlog"))
    for value, partitions in (("old", 2), ("newer", 6), ("last", 6)):
        for name in names:
            device.publish(name, value, retain=True)
        Sedge(site).run("topic", "alter", "mqtt", f"partitions={partitions}")
    wait_for_link(site, "far", lambda shown: shown["lag_records"] > 0, "a lag")
    assert b"may overtake" in Sedge(site).run("mqtt", "rule", "add", "other/#", "other").stderr
    (file := site.data.with_suffix(".toml")).write_text('[rules]\n"other/#" = "mqtt"\n')
    assert b"may overtake" in Sedge(site).run("apply", file).stderr
    uplink.restore()
    found = []
    while not {(name, "last") for name in names} <= set(found):
        message = reader.next()
        found.append((message.topic, message.payload.decode()))
    for name in names:
        assert [value for topic, value in first_arrivals(found) if topic == name] == ["old", "newer", "last"]


@each_version
def test_a_push_keeps_its_order_through_restarts_of_both_sides(site, broker, uplink, new_device, version):
    reader = new_device(broker, "plant/#")
    records = write_records(site, "t", counted(0, 300))
    link_to(site, url(uplink), "--push", "t", "--mqtt-version", version)
    found = received_through(reader, records[-1])
    assert found == records
    assert wait_caught_up(site, "far")["delivery"] == f"at least once, with MQTT {version}"
    wait_for_position(site, 300)

    uplink.loses_responses = True
    records += write_records(site, "t", counted(300, 600))
    found += received_through(reader, records[300])
    site.kill()
    uplink.cut()
    uplink.restore()
    site.start()
    found += received_through(reader, records[-1])

    uplink.forget_connections()
    records += write_records(site, "t", counted(600, 900))
    broker.stop()
    broker.start()
    assert reader.connect(broker).has_session
    uplink.cut()
    uplink.restore()
    found += received_through(reader, records[-1])
    assert first_arrivals(found) == records
    assert found.count(records[300]) >= 2, "a message without a PUBACK is sent again"
    assert found.count(records[0]) == 1, "the position outlasts the node"
    link = wait_caught_up(site, "far")
    assert (link["lag_records"], link["gaps"]["records"]) == (0, 0)


@each_version
def test_a_pull_keeps_its_order_through_restarts_of_both_sides(site, broker, uplink, version):
    link_to(site, url(uplink), "--pull", "plant/#", "--mqtt-version", version)
    assert wait_caught_up(site, "far")["delivery"] == f"at least once, with MQTT {version}"
    publish_records(broker, counted(0, 1, "other"))
    records = publish_records(broker, counted(0, 300))
    assert stored_through(site, records[-1]) == records

    uplink.forget_connections()
    records += publish_records(broker, counted(300, 600))
    site.kill()
    records += publish_records(broker, counted(600, 900))
    site.start()
    stored_through(site, records[-1])

    uplink.cut()
    records += publish_records(broker, counted(900, 1200))
    broker.stop()
    broker.start()
    uplink.restore()
    assert first_arrivals(stored_through(site, records[-1])) == records
    assert wait_caught_up(site, "far")["gaps"]["records"] == 0


@each_version
def test_a_message_that_is_too_large_for_the_mesh_is_a_gap(site, broker, version):
    link_to(site, url(broker), "--pull", "plant/#", "--mqtt-version", version)
    wait_caught_up(site, "far")
    records = publish_records(broker, counted(0, 3))
    mosquitto("pub", broker, "-q", "1", "-t", "plant/huge", "-s", stdin=b"x" * 6_000_000)
    records += publish_records(broker, counted(3, 6))
    assert stored_through(site, records[-1]) == records
    assert wait_caught_up(site, "far")["gaps"]["records"] == 1


@each_version
@pytest.mark.parametrize("is_deleted", [False, True])
def test_the_filter_of_an_earlier_link_cannot_fill_the_queue(site, new_broker, version, is_deleted):
    broker = new_broker("max_queued_messages 100")
    options = ["--pull", "plant/#", "--mqtt-version", version]
    link_to(site, url(broker), *options, "--pull", "noise/#")
    wait_caught_up(site, "far")
    if is_deleted:
        Sedge(site).run("link", "delete", "far")
    link_to(site, url(broker), *options, "--replace")
    wait_caught_up(site, "far")
    Sedge(site).run("link", "pause", "far")
    publish_records(broker, counted(0, 300, "noise/hum"))
    records = publish_records(broker, counted(0, 3))
    Sedge(site).run("link", "resume", "far")
    assert stored_through(site, records[-1]) == records


def test_another_client_id_tells_of_the_queue_that_it_leaves(site, broker):
    options = ["link", "create", "far", "--remote", url(broker), "--pull", "plant/#", "--replace"]
    Sedge(site).run(*options, "--remote-client-id", "first")

    def is_noted():
        with Client(site) as client:
            client.socket.send(msgpack.packb([2, "list_links", 1, {}]))
            return "subscribed_as" in msgpack.unpackb(client.socket.recv())[3]["links"][0]["link"]["memory"]

    wait_until(is_noted, "the mesh remembers the session")
    assert b"former client id 'first'" in Sedge(site).run(*options, "--remote-client-id", "second").stderr
    wait_until(lambda: Sedge(site).advice("link_gap"), "the gap in health")


@each_version
def test_a_filter_that_another_covers_doubles_nothing(site, broker, version):
    link_to(site, url(broker), "--pull", "plant/+", "--mqtt-version", version)
    wait_caught_up(site, "far")
    link_to(site, url(broker), "--pull", "plant/+", "--pull", "plant/#", "--mqtt-version", version, "--replace")
    wait_caught_up(site, "far")
    records = publish_records(broker, counted(0, 3))
    assert stored_through(site, records[-1]) == records


def test_filters_that_overlap_in_part_are_refused(site, broker):
    filters = ["--pull", "plant/+", "--pull", "+/heat"]
    done = Sedge(site).run("link", "create", "far", "--remote", url(broker), *filters, ok=False)
    assert done.returncode == 2
    assert "twice that matches both 'plant/+' and '+/heat'" in done.stderr.decode()

    link_to(site, url(broker), *filters, "--pull", "+/+")
    wait_caught_up(site, "far")
    records = publish_records(broker, counted(0, 3))
    assert stored_through(site, records[-1]) == records


def test_a_link_with_only_a_ca_has_no_secret_to_warn_of(site, certificates):
    link_to(site, f"mqtts://127.0.0.1:{free_base_port()}", "--pull", "plant/#", "--remote-ca", certificates.ca)
    assert not Sedge(site).advice("link_secret_unsealed")
    link_to(site, f"mqtts://127.0.0.1:{free_base_port()}", "--pull", "a", *client_certificate(certificates), name="two")
    assert Sedge(site).advice("link_secret_unsealed")


def test_a_broker_that_has_lost_the_session_is_a_gap(site, broker):
    link_to(site, url(broker), "--pull", "plant/#")
    wait_caught_up(site, "far")
    broker.kill()
    broker.start()
    wait_for_link(site, "far", lambda link: link["gaps"]["records"] and link["state"] == "caught_up", "the gap")
    records = publish_records(broker, counted(0, 3))
    assert stored_through(site, records[-1]) == records
    wait_until(lambda: Sedge(site).advice("link_gap"), "the notice in health")


@each_version
def test_the_retain_flag_passes_both_ways(site, broker, new_device, version):
    here, there = new_device(site, "down/#"), new_device(broker, "up/#")
    there.publish("down/before", "kept", retain=True)
    here.publish("up/before", "kept", retain=True)
    link_to(site, url(broker), "--push", "mqtt", "--key", "up/#", "--pull", "down/#", "--mqtt-version", version)
    wait_caught_up(site, "far")
    for sender, reader, server, way in ((here, there, broker, "up"), (there, here, site, "down")):
        sender.publish(f"{way}/after", "kept", retain=True)
        sender.publish(f"{way}/plain", "passing")
        received_through(reader, (f"{way}/plain", "passing"))
        retained = {f"{way}/before", f"{way}/after"}
        # A broker of 3.1.1 sets the flag only on what it sends for a new subscription.
        if (way, version) == ("down", "3.1.1"):
            retained.remove("down/after")
        late = new_device(server, f"{way}/#")
        late.publish(f"{way}/end", "end")
        assert {(each.topic, each.payload, each.retain) for each in late.until()} == {
            (topic, b"kept", 1) for topic in retained
        }


def test_with_3_1_1_a_newer_message_replaces_the_retained_one(site, broker, new_device):
    there = new_device(broker)
    there.publish("down/mode", "old", retain=True)
    link_to(site, url(broker), "--pull", "down/#", "--mqtt-version", "3.1.1")
    stored_through(site, ("down/mode", "old"))
    reader = new_device(site, "down/#")
    there.publish("down/mode", "new", retain=True)
    there.publish("down/plain", "passing")
    received_through(reader, ("down/plain", "passing"))
    wait_until(lambda: new_device(site, "down/mode").next().payload == b"new", "the newer value is retained")


def test_an_empty_retained_message_clears_the_far_one(site, broker, new_device):
    here, there = new_device(site, "down/#"), new_device(broker, "up/#")
    link_to(site, url(broker), "--push", "mqtt", "--pull", "down/#")
    wait_caught_up(site, "far")
    for sender, reader, server, way in ((here, there, broker, "up"), (there, here, site, "down")):
        for payload in ("on", ""):
            sender.publish(f"{way}/state", payload, retain=True)
            received_through(reader, (f"{way}/state", payload))
        assert arrived_so_far(new_device(server, f"{way}/#"), f"{way}/end") == []


def test_a_retained_message_that_expires_on_its_way_clears_the_far_one(new_node, broker, new_device):
    site = with_mqtt(new_node("site", options=["--trust-clock"])).start()
    there = new_device(broker, "up/#")
    new_device(site, "down/#").publish("up/state", "old", retain=True)
    expired = b'{"key": "up/state", "value": "new", "timestamp_ms": 1700000000000}'
    headers = ("-H", "mqtt.retain=1", "-H", "mqtt.message_expiry=1")
    Sedge(site).run("produce", "mqtt", "--input", "json", *headers, stdin=expired)
    link_to(site, url(broker), "--push", "mqtt")
    received_through(there, ("up/state", ""))
    assert arrived_so_far(new_device(broker, "up/#"), "up/end") == []


def test_a_clock_that_is_set_after_a_publish_does_not_expire_it(new_node, broker, new_device):
    site = with_mqtt(new_node("site", options=["--trust-clock"])).start()
    there, device, then_ms = new_device(broker, "up/#"), new_device(site, "down/#"), 1_700_000_000_000
    for clock, confirmed_ms in (("right", then_ms), ("behind", 0)):
        record = json.dumps({"key": "up/clock", "value": clock, "timestamp_ms": then_ms})
        headers = ("-H", "mqtt.message_expiry=3600", "-H", f"mqtt.since={then_ms}/{confirmed_ms}/0/0/1")
        Sedge(site).run("produce", "mqtt", "--input", "json", *headers, stdin=record.encode())
    device.publish("up/end", "end", MessageExpiryInterval=3600)
    link_to(site, url(broker), "--push", "mqtt")
    assert received_through(there, ("up/end", "end"))[:-1] == [("up/clock", "behind")]


def test_both_directions_share_a_filter_without_an_echo(site, broker, uplink, new_device):
    here, there = new_device(site, "#"), new_device(broker, "#")
    link_to(site, url(uplink), "--push", "mqtt", "--pull", "#")
    wait_caught_up(site, "far")
    # An echo would travel ahead of the next message in its direction.
    for number, sender in enumerate([here, there] * 3):
        sender.publish("chat", str(number))
        for reader in (here, there):
            assert reader.next().payload.decode() == str(number)
    assert stored(site) == counted(0, 6, "chat")
    assert uplink.connections == 1


def test_with_3_1_1_the_directions_must_not_overlap(site, broker, new_device):
    both = ["--mqtt-version", "3.1.1", "--push", "mqtt", "--pull", "plant/+/set"]
    for more in ([], ["--key", "plant/#"], ["--as", "plant/"]):
        done = Sedge(site).run("link", "create", "far", "--remote", url(broker), *both, *more, ok=False)
        assert done.returncode == 2
        assert "would return pushed messages that match 'plant/+/set'" in done.stderr.decode()
    assert Sedge(site).json("link", "list")["links"] == []

    here, there = new_device(site, "#"), new_device(broker, "#")
    link_to(site, url(broker), *both, "--as", "oslo/")
    wait_caught_up(site, "far")
    there.publish("plant/pump/set", "on")
    assert received_through(here, ("plant/pump/set", "on")) == [("plant/pump/set", "on")]
    here.publish("plant/pump", "runs")
    assert received_through(there, ("oslo/plant/pump", "runs"))[:-1] == [("plant/pump/set", "on")]


# --- Options ---


@pytest.mark.parametrize(("template", "prefix"), [("oslo", "oslo/"), ("sites/{link}/", "sites/far/")])
def test_as_and_key_choose_and_rename_pushed_records(site, broker, new_device, template, prefix):
    reader = new_device(broker, "#")
    write_records(site, "t", [("a/heat", "1"), ("a/noise", "2"), (None, "3"), ("alarm/x/y", "4"), ("b/heat", "5")])
    link_to(site, url(broker), "--push", "t", "--as", template, "--key", "+/heat", "--key", "alarm/#")
    wanted = [(f"{prefix}a/heat", "1"), (f"{prefix}alarm/x/y", "4"), (f"{prefix}b/heat", "5")]
    assert received_through(reader, wanted[-1]) == wanted


def test_as_and_key_choose_and_rename_pulled_messages(site, broker, new_device):
    link_to(site, url(broker), "--pull", "plant/#", "--as", "hub/", "--key", "plant/+/set")
    wait_caught_up(site, "far")
    there = new_device(broker)
    for topic in ("plant/a/set", "plant/a/heat", "plant/b/set"):
        there.publish(topic, "1")
    wanted = [("hub/plant/a/set", "1"), ("hub/plant/b/set", "1")]
    assert stored_through(site, wanted[-1]) == wanted


def test_a_backlog_keeps_to_the_message_rate(site, broker, new_device):
    reader = new_device(broker, "#")
    records = write_records(site, "t", counted(0, 200))
    began = time.monotonic()
    link_to(site, url(broker), "--push", "t", "--message-rate", "200")
    for count, record in enumerate(records):
        assert received_through(reader, record) == [record]
        assert count <= 200 * (time.monotonic() - began) + 5


def test_keep_until_sent_holds_retention_back_until_the_broker_has_the_records(site, broker, uplink, new_device):
    def start_of(topic):
        return Sedge(site).json("topic", "describe", topic)["partitions"][0]["start"]

    reader = new_device(broker, "#")
    uplink.cut()
    link_to(site, url(uplink), "--push", "kept", "--keep-until-sent")
    for topic in ("kept", "witness"):
        records = write_records(site, topic, counted(0, 100))
        Sedge(site).run("topic", "alter", topic, "retention=1ms")
    site.restart()
    write_records(site, "witness", counted(100, 101))
    wait_until(lambda: start_of("witness") == 101, "retention has run since the restart")
    assert start_of("kept") == 0

    uplink.restore()
    assert received_through(reader, records[-1]) == records
    wait_until(lambda: start_of("kept") == 100, "retention frees what was sent")


# --- Passwords and certificates ---


def test_tls_with_a_client_certificate(new_node, keys, new_broker, new_device, certificates, tmp_path):
    site, port = new_node("site", keys=keys).start(), free_base_port()
    listener = tls_listener(port, certificates, issue(certificates, "broker"))
    broker = new_broker(*listener, "require_certificate true", "use_identity_as_username true")
    reader = new_device(broker, "plant/#")
    records = write_records(site, "t", [*counted(0, 100), ("plant/image", "x" * 300_000)])
    link = [f"mqtts://localhost:{port}", "--push", "t", "--pull", "orders/#", "--remote-ca", certificates.ca]

    link_to(site, *link)
    assert "--remote-cert" in wait_stalled(site, "far", "certificate_refused")["stall"]["message"]
    link_to(site, *link, "--replace", *client_certificate(Certificates(tmp_path / "stranger")))
    wait_for_link(site, "far", lambda link: "check --remote-cert" in str(link["stall"]), "the refused certificate")

    link_to(site, *link, "--replace", *client_certificate(certificates))
    assert received_through(reader, records[-1]) == records
    assert "u'site'" in broker.log_path.read_text()
    site.restart()
    orders = publish_records(broker, [*counted(0, 100, "orders/1"), ("orders/1", "y" * 300_000)])
    assert stored_through(site, orders[-1]) == orders
    key_line = (certificates.folder / "site.key").read_text().splitlines()[1]
    assert key_line not in site.log() + json.dumps(wait_caught_up(site, "far"))


def test_a_wrong_password_is_named_until_it_is_replaced(site, new_broker, new_device, tmp_path):
    (tmp_path / "passwords").write_text(password_line("oslo", PASSWORD))
    broker = new_broker(f"password_file {tmp_path / 'passwords'}")
    reader = new_device(broker, "#")
    records = write_records(site, "t", counted(0, 3))
    link = [url(broker), "--push", "t", "--remote-user", "oslo", "--remote-password-file"]

    for name, version in (("old", "3.1.1"), ("far", "5")):
        link_to(site, *link, secret_file(tmp_path / "password", PASSWORD + "3"), "--mqtt-version", version, name=name)
        wait_stalled(site, name, "not_authorized")
    Sedge(site).run("link", "delete", "old")
    text = Sedge(site).run("link", "describe", "far").stdout.decode()
    assert "refuses the link's user, password" in text
    advice = wait_until(lambda: Sedge(site).advice("link_stalled"), "the problem in health")
    assert "password" in advice and not Sedge(site).health()["healthy"]
    assert PASSWORD not in text + advice + site.log()

    link_to(site, *link, secret_file(tmp_path / "password", PASSWORD), "--replace")
    assert received_through(reader, records[-1]) == records
    wait_until(lambda: Sedge(site).health()["healthy"], "health is good again")


def test_a_link_with_a_login_is_created_over_http(site, new_broker, new_device, tmp_path):
    (tmp_path / "passwords").write_text(password_line("oslo", PASSWORD))
    broker = new_broker(f"password_file {tmp_path / 'passwords'}")
    reader, api = new_device(broker, "#"), Api(site)
    records = write_records(site, "t", counted(0, 3))
    options = {"user": "oslo", "mqtt_version": "3.1.1", "message_rate": 500, "dead_letter": "refused"}
    link = {"link": "far", "remotes": [url(broker)], "push": ["t"], "remote_options": options}
    assert "not in the URL" in api.refusal("POST", "/links?credentials.password=a", link)
    assert "pasword" in api.refusal("POST", "/links", {**link, "credentials": {"pasword": PASSWORD}})

    created = api.ok("POST", "/links", {**link, "credentials": {"password": PASSWORD}})
    assert created["remote_options"].items() >= options.items()
    assert received_through(reader, records[-1]) == records
    assert PASSWORD not in json.dumps([created, api.get("/links/far")]) + site.log()


@pytest.mark.parametrize(
    ("made", "trusted", "reason", "words"),
    [
        ({}, "stranger", "certificate_unknown", "check --remote-ca"),
        ({}, None, "certificate_unknown", "give that with --remote-ca"),
        ({"hosts": "DNS:other.test"}, "own", "certificate_unknown", "use a host name that the certificate has"),
        ({"years": (2001, 2002)}, "own", "certificate_expired", "has expired; by this node's clock"),
        ({"years": (2101, 2102)}, "own", "wrong_clock", "not yet valid; by this node's clock"),
    ],
    ids=["another_ca", "no_ca", "another_host", "expired", "not_yet_valid"],
)
def test_a_bad_certificate_is_named(site, new_broker, certificates, tmp_path, made, trusted, reason, words):
    port = free_base_port()
    broker = new_broker(*tls_listener(port, certificates, issue(certificates, "broker", **made)))
    ca = Certificates(tmp_path / "stranger").ca if trusted == "stranger" else certificates.ca
    link_to(site, f"mqtts://127.0.0.1:{port}", "--pull", "#", *(["--remote-ca", ca] if trusted else []))
    wait_stalled(site, "far", reason)
    assert words in Sedge(site).run("link", "describe", "far").stdout.decode()
    assert "New client connected" not in broker.log_path.read_text()


# --- Failover ---


def test_another_node_takes_the_link_over(new_node, broker, new_device):
    mesh = Mesh(new_node, 3).start()
    for topic in ("t", "mqtt"):
        mesh.create_topic(topic)
    reader = new_device(broker, "plant/#")
    link_to(mesh.nodes[0], url(broker), "--push", "t", "--pull", "orders/#", "--message-rate", "500")
    runner = wait_caught_up(mesh.nodes[0], "far")["node"]
    records = write_records(mesh.nodes[0], "t", counted(0, 10))
    found = received_through(reader, records[-1])
    wait_for_position(mesh.nodes[0], 10)
    orders = publish_records(broker, counted(0, 300, "orders/1"))
    records += write_records(mesh.nodes[0], "t", counted(10, 500))
    found += received_through(reader, records[20])

    mesh.named(runner).kill()
    survivor = mesh.running()[0]
    orders += publish_records(broker, counted(300, 600, "orders/1"))
    records += write_records(survivor, "t", counted(500, 510))
    found += received_through(reader, records[-1])
    assert first_arrivals(found) == records
    assert found.count(records[0]) == 1, "the position outlasts the node"
    assert first_arrivals(stored_through(survivor, orders[-1])) == orders
    assert wait_caught_up(survivor, "far")["node"] != runner
