"""Who may use the MQTT ports: TLS, passwords, client certificates, permissions and quotas."""

import ssl

import pytest

import mqtt_wire as wire
from harness import Client, Keys, Net, Nodes, RequestFailed, Sedge, network_missing, wait_until
from http_client import Certificates
from mqtt_support import V311, Device, mosquitto, stored, wait_for_problem, with_mqtt
from mqtt_wire import Wire, frame, upgrade

PASSWORD = "pä,ss=word"
BAD_PASSWORD, NOT_AUTHORIZED, QUOTA_EXCEEDED = 0x86, 0x87, 0x97


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    return Certificates(tmp_path_factory.mktemp("tls"))


@pytest.fixture(scope="module")
def secured(tmp_path_factory, certificates):
    """A node with keys and TLS. The user `ann` may use the MQTT topics open/#."""
    folder = tmp_path_factory.mktemp("mqtt")
    (folder / "sedge.toml").write_text('[[mqtt_rule]]\nfilter = "open/#"\ntopic = "open"\n')
    nodes = Nodes(folder, Keys(folder / "keys"))
    node = with_mqtt(nodes.make(options=certificates.node_options()), "--config", str(folder / "sedge.toml")).start()
    add_user(node, "ann")
    yield node
    nodes.clean_up()


def add_user(node, name, *options, topic="open"):
    sedge = Sedge(node)
    sedge.run("user", "add", name, "--password-stdin", *options, stdin=PASSWORD.encode())
    for operation in ("read", "write"):
        sedge.run("acl", "allow", name, operation, "--topic", topic)


def log_in(node, user, tls=None):
    return Wire(node, tls).connected(login=(user, PASSWORD))


def published(client, topic, payload=b"x"):
    return client.send(wire.publish(topic, payload, qos=1)).outcome(wire.PUBACK)


def test_mosquitto_logs_in_with_a_password_or_a_certificate(secured, certificates):
    certificate, key = certificates.pair("ann")
    common = ["--cafile", certificates.ca, "-t", "open/door"]
    mosquitto("pub", secured, *common, "-u", "ann", "-P", PASSWORD, "-q", "1", "-r", "-m", "ajar")
    assert mosquitto("sub", secured, *common, "--cert", certificate, "--key", key, "-C", "1") == "ajar\n"
    assert "not authorised" in mosquitto("pub", secured, *common, "-n", ok=False)


@pytest.mark.parametrize("mode", ["close", "drop"])
def test_a_forbidden_publish_of_3_1_1_multiplies_no_permitted_one(new_node, keys, tmp_path, mode):
    (tmp_path / "sedge.toml").write_text('[[mqtt_rule]]\nfilter = "open/#"\ntopic = "open"\n')
    options = ["--config", str(tmp_path / "sedge.toml"), "--mqtt-refused-publish", mode]
    node = with_mqtt(new_node(keys=keys), *options).start()
    add_user(node, "ann")
    login = wire.string("gateway") + wire.string("ann") + wire.string(PASSWORD)
    client = Wire(node).send(wire.packet(0x10, wire.string("MQTT") + b"\4\xc0\0\0" + login))
    assert client.connack() == 0
    topics = ["open/1", "open/2", "closed", *(f"open/{number}" for number in range(4, 200))]
    client.send(*(wire.packet(0x32, wire.string(each) + n.to_bytes(2, "big")) for n, each in enumerate(topics, 1)))
    acknowledged = topics if mode == "drop" else topics[:2]
    for number in range(1, len(acknowledged) + 1):
        assert client.expect(wire.PUBACK) == number.to_bytes(2, "big")
    if mode == "close":
        assert client.receive() is None
    assert [key for key, _ in stored(node, "open")] == [each for each in acknowledged if each != "closed"]
    dropped = int(mode == "drop")
    wait_until(lambda: node.metric("sedge_mqtt_dropped_publishes_total") == dropped, "the count")
    assert [each["kind"] for each in Sedge(node).health().get("notes", [])].count("mqtt_drops_refused") == dropped


@pytest.mark.parametrize("websocket", [False, True], ids=["tcp", "websocket"])
def test_large_messages_pass_through_tls(secured, certificates, websocket):
    device = Device("", V311, websocket=websocket, tls=certificates.client("ann")).connect(secured)
    device.subscribe("open/large").publish("open/large", payload := bytes(range(256)) * 400)
    assert device.payloads(1) == [payload]


def test_packets_in_the_tls_record_of_the_connect_are_served(secured, certificates):
    client = Wire(secured, certificates.client("ann")).send(
        wire.connect(), wire.publish("open/x", bytes(12_000), qos=1)
    )
    assert client.connack() == 0 and client.outcome(wire.PUBACK) == 0


@pytest.mark.parametrize("login", [("ann", "wrong"), ("nobody", PASSWORD), ("admin", PASSWORD), ("x" * 500, "y")])
def test_a_wrong_login_is_refused_and_nothing_after_it_is_served(secured, login):
    reader = log_in(secured, "ann")
    assert reader.subscribed("open/early") == [0]
    client = Wire(secured).send(wire.connect(login=login, will="open/early"), wire.publish("open/early", b"early"))
    assert client.connack() == BAD_PASSWORD and client.receive() is None
    assert reader.send(wire.publish("open/early", b"own")).expect(wire.PUBLISH).endswith(b"own")
    assert PASSWORD not in secured.log()


def test_a_certificate_must_be_of_the_ca_and_name_a_user(secured, certificates, tmp_path):
    assert Wire(secured, certificates.client("nobody")).send(wire.connect()).connack() == NOT_AUTHORIZED
    assert published(Wire(secured, certificates.client("admin")).connected(), "closed") == 0
    forged = certificates.client()
    forged.load_cert_chain(*Certificates(tmp_path).pair("admin"))
    with pytest.raises((ssl.SSLError, ConnectionError)):
        client = Wire(secured, forged)
        while client.socket.recv(1) == b"":
            client.send(wire.connect())
    wait_for_problem(secured, "tls_handshake")


def test_a_user_may_do_what_its_permissions_allow(secured):
    ann = log_in(secured, "ann")
    assert (published(ann, "open/a"), published(ann, "closed")) == (0, NOT_AUTHORIZED)
    assert ann.subscribed("open/quiet/#", "closed") == [0, NOT_AUTHORIZED]
    assert Wire(secured).send(wire.connect(login=("ann", PASSWORD), will="closed")).connack() == NOT_AUTHORIZED


def test_a_revoked_login_leaves_no_will(secured):
    add_user(secured, "stolen")
    reader = log_in(secured, "ann")
    assert reader.subscribed("open/will") == [0]
    thief = Wire(secured).connected("device", login=("stolen", PASSWORD), will="open/will")
    Sedge(secured).run("user", "revoke", "stolen")
    assert thief.disconnected() == NOT_AUTHORIZED
    Wire(secured).connected("device", login=("ann", PASSWORD))  # a will would come before this CONNACK
    assert reader.send(wire.publish("open/will", b"own")).expect(wire.PUBLISH).endswith(b"own")


def test_a_user_cannot_take_the_session_of_another(secured):
    add_user(secured, "eve")
    ann = Wire(secured).connected("boiler", persistent=True, login=("ann", PASSWORD))
    assert Wire(secured).send(wire.connect("boiler", persistent=True, login=("eve", PASSWORD))).connack() >= 0x80
    assert published(ann, "open/a") == 0


def test_no_permission_opens_the_sessions_of_others(secured):
    keys = secured.keys.as_user("curious")
    Sedge(secured).run("user", "add", "curious", f"--public-key={keys.identity.public.decode()}")
    Sedge(secured).run("acl", "allow", "curious", "read", "--topic", "*")
    Wire(secured).connected("private", persistent=True, login=("ann", PASSWORD))
    with Client(secured, keys=keys) as client, pytest.raises(RequestFailed, match="not_authorized"):
        client.fetch_all("__mqtt_sessions")


def test_changes_to_a_user_apply_to_its_connections(secured):
    sedge = Sedge(secured)
    add_user(secured, "bob", "--max-connections", "1")
    bob = log_in(secured, "bob")
    assert Wire(secured).send(wire.connect(login=("bob", PASSWORD))).connack() == QUOTA_EXCEEDED
    sedge.run("acl", "allow", "bob", "write", "--topic", "mqtt")
    wait_until(lambda: published(bob, "closed") == 0, "the new permission")
    sedge.run("acl", "remove", "bob", "write", "--topic", "mqtt")
    wait_until(lambda: published(bob, "closed") == NOT_AUTHORIZED, "the end of the permission")
    sedge.run("user", "remove", "bob")
    assert bob.disconnected() == NOT_AUTHORIZED


def test_a_new_user_does_not_inherit_the_sessions_of_its_name(secured):
    for name in ("bob", "cay", "dan"):
        for _ in range(2):
            add_user(secured, name)
            device = Wire(secured).send(wire.connect(name, persistent=True, login=(name, PASSWORD)))
            assert device.expect(wire.CONNACK)[:2] == bytes(2)  # accepted, without a session
            assert device.subscribed("open/a") == [0]
            Sedge(secured).run("user", "remove", name)


def test_byte_quotas_slow_a_user_down_and_lose_nothing(secured, certificates):
    add_user(secured, "slow", "--max-bytes-in", "100KB", "--max-bytes-out", "50KB")
    client, payload = log_in(secured, "slow", certificates.client()), bytes(range(256)) * 500
    assert client.subscribed("open/slow") == [0]

    def in_and_out(name):
        return [secured.metric(f'sedge_quota_{name}_total{{user="slow",direction="{way}"}}') for way in ("in", "out")]

    def send_and_look():  # A busy machine can be slower than the quota, so one message need not wait.
        before = in_and_out("bytes")
        assert client.send(wire.publish("open/slow", payload)).expect(wire.PUBLISH).endswith(payload)
        wait_until(
            lambda: all(b - a >= len(payload) for a, b in zip(before, in_and_out("bytes"), strict=True)),
            "each byte counts",
        )
        return all(in_and_out("throttled_seconds"))

    wait_until(send_and_look, "a wait in each direction")


def test_devices_with_an_old_password_do_not_lock_out_their_fleet(secured):
    add_user(secured, "meters")
    counted = secured.metric("sedge_logins_refused_total")
    for _ in range(60):
        assert Wire(secured).send(wire.connect(login=("meters", "old"))).connack() == BAD_PASSWORD
    log_in(secured, "meters")
    wait_until(lambda: secured.metric("sedge_logins_refused_total") >= counted + 60, "the counter")


def test_more_logins_at_once_than_the_password_checker_queues(secured):
    add_user(secured, "fleet")
    devices = [Wire(secured) for _ in range(400)]
    for device in devices:
        device.send(wire.connect(login=("fleet", PASSWORD)))
    assert all(device.connack() == 0 for device in devices)


def test_stalled_tls_handshakes_keep_nobody_out(secured, certificates):
    stalled = [Wire(secured).send(b"\x16\x03\x01") for _ in range(270)]
    assert published(log_in(secured, "ann", certificates.client()), "open/a") == 0
    assert stalled[0].receive() is None


@pytest.mark.parametrize(("login", "reason"), [((), NOT_AUTHORIZED), (("ann", PASSWORD), 0)])
def test_a_page_of_another_site_cannot_use_the_browsers_certificate(secured, certificates, login, reason):
    client, _ = upgrade(secured, certificates.client("ann"), Origin="https://other.example.com")
    client.send(frame(0x82, wire.connect(login=login))).read(2)
    assert client.connack() == reason


def test_a_node_with_keys_needs_tls_for_other_machines(new_node, keys):
    for option in ("--mqtt-listen", "--mqtt-ws-listen"):
        refused = new_node(keys=keys).run_to_end("--check", option, "0.0.0.0:1883")
        assert refused.returncode == 2 and "--tls-cert" in refused.stderr


def test_other_machines_connect_without_tls_or_login_only_if_the_node_says_so(new_node, keys, certificates):
    if reason := network_missing():
        pytest.skip(reason)
    net = Net(1)
    try:
        node = net.place(new_node(keys=keys), 1)
        node.options = ["--mqtt-listen", node.address.split(":")[0] + ":1883", *certificates.node_options()]
        add_user(node.start(), "guest", topic="other")
        assert Wire(node).send(wire.connect(login=("guest", PASSWORD))).connack() == NOT_AUTHORIZED
        assert "reason=needs_tls" in node.log() and log_in(node, "guest", certificates.client())

        node.options += ["--mqtt-plaintext", "true", "--mqtt-anonymous-user", "guest"]
        assert published(Wire(node.restart()).connected(), "t") == NOT_AUTHORIZED
        assert "kind=mqtt_plaintext" in node.log()
    finally:
        net.clean_up()
