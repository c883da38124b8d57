"""One permission with {user} keeps users apart at every listener, in a secured mesh whose nodes forward."""

import json
from types import SimpleNamespace
from urllib.parse import quote

import pytest
import zmq

import mqtt_wire as wire
from harness import Client, Keys, Mesh, Nodes, RequestFailed, Sedge, wait_until
from harness.plain import configure, free_endpoint, health, metric
from http_client import Api
from kafka_support import Kafka, with_kafka
from link_support import add_link_user, create_link, wait_for_link, wait_stored
from mqtt_support import Device, stored, with_mqtt
from mqtt_wire import Wire

PASSWORD = "correct horse"
NOT_AUTHORIZED = 0x87


def add_device(node, name):
    keys = node.keys.as_user(name)
    words = ["--public-key", keys.identity.public_file, "--password-stdin"]
    Sedge(node).run("user", "add", name, *words, stdin=PASSWORD.encode())
    return keys


def allow_own_keys(node, topic="mqtt"):
    for operation in ("read", "write"):
        Sedge(node).run("acl", "allow", "*", operation, "--topic", topic, "--key", "dev/{user}/#")


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """`door` has the listeners, and forwards to the leader of the topic `mqtt`."""
    folder = tmp_path_factory.mktemp("site")
    nodes = Nodes(folder)
    try:
        mesh = Mesh(nodes.make, 2, keys=Keys(folder / "keys"))
        for each in mesh.nodes:
            with_kafka(with_mqtt(each))
        mesh.start().create_topic("mqtt", 1, 1, stamp_writer="true")
        door = next(each for each in mesh.nodes if each is not mesh.leader("mqtt"))
        allow_own_keys(door)
        yield SimpleNamespace(door=door, admin=Sedge(door))
    finally:
        nodes.clean_up()


class Native:
    def __init__(self, node, user, keys):
        self.node, self.sedge, self.keys = node, Sedge(node, keys=keys), keys

    def write(self, key):
        line = json.dumps({"key": key, "value": "x", "headers": {"sedge.writer": "admin"}}).encode()
        return self.sedge.run("produce", "mqtt", "--input", "json", stdin=line, ok=False).returncode == 0

    def read(self):
        return self.sedge.lines("consume", "mqtt", "-e", "-f", "%k\\n")


class PlainRequests(Native):
    def write(self, key):
        with Client(self.node, keys=self.keys) as client:
            try:
                return bool(client.produce("mqtt", b"x", key=key, writer="admin"))
            except RequestFailed as failure:
                assert failure.error == "not_authorized"
                return False

    def read(self):
        with Client(self.node, keys=self.keys) as client, pytest.raises(RequestFailed, match="only some keys"):
            client.fetch_all("mqtt")
        return super().read()


class LastValues(Native):
    def write(self, key):
        return key is not None and self.sedge.run("kv", "put", "mqtt", key, "x", ok=False).returncode == 0

    def read(self):
        assert b"may not read the key" in self.sedge.run("kv", "get", "mqtt", "dev/other/t", ok=False).stderr
        return self.sedge.lines("kv", "list", "mqtt", "-f", "%k\\n")


class Http:
    def __init__(self, node, user, keys):
        self.api = Api(node, f"{user}:{PASSWORD}")

    def write(self, key):
        status, _ = self.api.request("POST", "/topics/mqtt/records" + (f"?key={quote(key)}" if key else ""), b"x")
        assert status in (200, 403)
        return status == 200

    def read(self):
        assert self.api.status("/topics/mqtt/keys/dev/other/t") == 403
        assert self.api.get("/topics/mqtt/records?key=dev/other/%23")["records"] == []
        keys = [each["key"] for each in self.api.get("/topics/mqtt/records")["records"]]
        assert keys == [each["key"] for each in self.api.get("/topics/mqtt/keys")["records"]]
        return keys


class KafkaPort:
    def __init__(self, node, user, keys):
        login = {"sasl.mechanism": "PLAIN", "sasl.username": user, "sasl.password": PASSWORD}
        self.kafka = Kafka(node, settings={"security.protocol": "sasl_plaintext", **login})

    def write(self, key):
        (outcome,) = self.kafka.produce("mqtt", [{"key": key, "value": b"x", "headers": {"sedge.writer": b"admin"}}])
        assert isinstance(outcome, int) or outcome == "TOPIC_AUTHORIZATION_FAILED"
        return isinstance(outcome, int)

    def read(self):
        return [each.key().decode() for each in self.kafka.read("mqtt")]


class Mqtt:
    def __init__(self, node, user, keys):
        self.user, self.writer, self.reader = user, Wire(node).connected(login=(user, PASSWORD)), Device()
        self.reader.paho.username_pw_set(user, PASSWORD)
        self.reader.connect(node).subscribe("#")

    def write(self, key):
        return (
            key is not None and self.writer.send(wire.publish(key, b"x", qos=1)).outcome(wire.PUBACK) != NOT_AUTHORIZED
        )

    def read(self):
        self.reader.publish(f"dev/{self.user}/end", "end")
        return [each.topic for each in self.reader.until()]


@pytest.mark.parametrize("listener", [Native, PlainRequests, LastValues, Http, KafkaPort, Mqtt])
def test_a_user_writes_and_reads_only_its_own_keys(site, listener):
    user = listener.__name__.lower()
    client = listener(site.door, user, add_device(site.door, user))
    own = [f"dev/{user}", f"dev/{user}/a/b"]
    foreign = ["dev/other/t", f"dev/{user}x/t", "dev/{user}/t", f"x/dev/{user}/t", None]
    site.admin.run("topic", "alter", "mqtt", "retention=7d")
    site.admin.run("kv", "put", "mqtt", "dev/other/t", "secret")
    assert [key for key in foreign + own if client.write(key)] == own
    site.admin.run("kv", "put", "mqtt", "dev/other/t", "secret")
    assert client.read() == own
    written = [json.loads(each) for each in site.admin.lines("--json", "consume", "mqtt", "-e")]
    assert [each["key"] for each in written if each["headers"]["sedge.writer"] == user][:2] == own


def test_one_foreign_key_fails_its_whole_batch(site):
    sedge = Sedge(site.door, keys=add_device(site.door, "mixer"))
    lines = b'{"key": "dev/mixer/a", "value": "x"}\n{"key": "dev/other/a", "value": "mixed in"}\n'
    done = sedge.run("produce", "mqtt", "--input", "json", "-z", "zstd", stdin=lines, ok=False)
    assert done.returncode != 0 and b"dev/mixer/#" in done.stderr
    assert "mixed in" not in [value for _, value in stored(site.door)]


def test_wills_retained_messages_and_shares_are_no_side_doors(site):
    def device(user):
        made = Device()
        made.paho.username_pw_set(user, PASSWORD)
        return made.connect(site.door)

    for user in ("owner", "spy"):
        add_device(site.door, user)
    assert (
        Wire(site.door).send(wire.connect(will="dev/owner/state", login=("spy", PASSWORD))).connack() == NOT_AUTHORIZED
    )
    Wire(site.door).connected(will="dev/spy/state", login=("spy", PASSWORD)).close()
    wait_until(lambda: ("dev/spy/state", "gone") in stored(site.door), "the permitted will")

    owner, spy = device("owner"), device("spy")
    owner.publish("dev/owner/setting", "secret", retain=True)
    spy.publish("dev/spy/setting", "own", retain=True)
    spy.subscribe("dev/+/setting").publish("dev/spy/setting", "end")
    assert [each.payload for each in spy.until()] == [b"own"]

    client = Wire(site.door).connected(login=("spy", PASSWORD))
    assert client.subscribed("$share/all/dev/#", "dev/owner/#", "$share/own/dev/spy/#") == [NOT_AUTHORIZED] * 2 + [0]


def test_a_removed_permission_ends_a_waiting_read(site):
    add_device(site.door, "watcher")
    api = Api(site.door, f"watcher:{PASSWORD}")
    permission = ["watcher", "read", "--topic", "mqtt", "--key", "alarms/#"]
    site.admin.run("acl", "allow", *permission)
    api.send("GET", "/topics/mqtt/records?offset=latest")
    api.send("GET", f"/topics/mqtt/records?offset={api.receive()[1]['next']}&wait=60s")
    site.admin.run("acl", "remove", *permission)
    site.admin.run("kv", "put", "mqtt", "alarms/fire", "secret")
    site.admin.run("kv", "put", "mqtt", "dev/watcher/t", "x")
    assert {each["key"] for each in api.receive()[1]["records"]} == {"dev/watcher/t"}


def test_users_with_other_keys_cannot_share_a_group(site):
    site.admin.run("acl", "allow", "*", "read", "--group", "shared")
    first, second = (Sedge(site.door, keys=add_device(site.door, name)) for name in ("first", "second"))
    with first.spawn("consume", "mqtt", "-g", "shared") as member:
        try:
            describe = ["--json", "group", "describe", "shared"]
            wait_until(
                lambda: json.loads(site.admin.run(*describe, ok=False).stdout or "{}").get("members"), "a member"
            )
            done = second.run("consume", "mqtt", "-g", "shared", "-e", ok=False)
            assert done.returncode == 1 and b"other" in done.stderr
        finally:
            member.kill()


def test_a_condition_needs_the_permission_to_read_the_former_partitions(site):
    site.admin.run("topic", "create", "locks", "-p", 2, "-r", 1, "-c", "cleanup=compact", "-c", "partitions_fixed=true")
    sedge = Sedge(site.door, keys=add_device(site.door, "blind"))
    site.admin.run("acl", "allow", "blind", "write", "--topic", "locks")
    assert b"read --topic locks" in sedge.run("kv", "put", "locks", "k", "v", "--if-absent", ok=False).stderr
    sedge.run("kv", "delete", "locks", "k")


def test_plain_sockets_take_only_own_keys_and_send_none(new_node, keys, sockets):
    into, out = free_endpoint(), free_endpoint()
    node = configure(new_node(keys=keys), {"socket": "pull", "bind": into}, {"socket": "pub", "bind": out}).start()
    pump = add_device(node, "pump")
    allow_own_keys(node, "t")
    Sedge(node).run("topic", "create", "t", "-p", 1)
    sender = sockets.open(zmq.PUSH, into, keys=pump)
    for key in (b"dev/valve/t", b"dev/pump/t"):
        sender.send_multipart([key, b"x"])
    with Client(node) as client:
        assert wait_until(lambda: client.fetch_all("t"), "the own key is stored") == [(0, b"dev/pump/t", b"x")]
    wait_until(lambda: metric(node, "dropped_total", reason="forbidden") == 1, "the other key is counted")
    wait_until(lambda: health(node, "zmq_dropping"), "health names the drop")
    sockets.open(zmq.SUB, out, keys=pump, reconnect_ivl=-1)
    wait_until(lambda: metric(node, "handshakes_failed_total", "pub") == 1, "the subscriber is refused")


def test_a_link_copies_only_the_keys_of_its_user(new_node, keys):
    hub, site = new_node("hub", keys=keys).start(), new_node("site").start()
    add_link_user(hub)
    Sedge(hub).run("acl", "remove", "site", "manage", "--topic", "*")
    allow_own_keys(hub, "*")
    for node, topic in ((hub, "orders"), (hub, "readings"), (site, "readings")):
        Sedge(node).run("topic", "create", topic, "-c", "retention=7d")
    for key in ("dev/other/a", "dev/site/a"):
        Sedge(hub).run("kv", "put", "orders", key, "x")
    Sedge(site).run("kv", "put", "readings", "dev/site/t", "x")
    create_link(site, "up", hub, "--pull", "orders", "--push", "readings")
    wait_stored(site, "orders", 1), wait_stored(hub, "readings", 1)
    Sedge(site).run("kv", "put", "readings", "dev/other/t", "forged")
    shown = wait_for_link(site, "up", lambda link: link["stall"], "the foreign key stalls it")
    assert "dev/site/#" in shown["stall"]["message"]
    assert stored(site, "orders") == [("dev/site/a", "x")] and stored(hub, "readings") == [("dev/site/t", "x")]


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        (["write", "--topic", "t", "--key", "dev/#/x"], "last level"),
        (["write", "--topic", "t", "--key", "dev/x{user}"], "whole level"),
        (["write", "--topic", "t", "--key", ""], "needs a filter"),
        (["manage", "--topic", "t", "--key", "x"], "only reading or writing"),
        (["read", "--group", "g", "--key", "x"], "--topic"),
    ],
)
def test_a_bad_permission_changes_nothing(site, words, cause):
    before = site.admin.json("acl", "list")
    done = site.admin.run("acl", "allow", "*", *words, ok=False)
    assert done.returncode == 2 and cause in done.stderr.decode()
    assert site.admin.json("acl", "list") == before


@pytest.mark.parametrize("name", ["a+", "a#", "a/b", "*", "{user}"])
def test_no_name_widens_a_filter(site, name):
    with Client(site.door) as admin, pytest.raises(RequestFailed, match="bad_request"):
        admin.request("add_user", user=name)
