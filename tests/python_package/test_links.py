"""Links through the admin client."""

import pytest
import sedge
from sedge._wire import versions

from harness import Keys, Sedge, wait_until
from harness.node import PATIENCE_S, free_base_port
from http_client import Certificates

SMALL = ["--segment-bytes", "16MB"]
LOOPBACK = "127.0.0.1:1"  # for links that are never dialled


def test_a_link_is_managed_and_described(admin, node, new_node, topic, tmp_path):
    keys = Keys(tmp_path / "hub")
    hub = new_node("hub", keys=keys, options=SMALL).start()
    options = {"push": topic, "as_": "oslo.{topic}", "topic_priorities": {topic: 9}, "keep_until_sent": True}
    options |= {"remote_mesh_key": keys.mesh.public_file, "remote_identity": keys.admin.secret_file}
    link = admin.create_link("hub", hub.address, paused=True, **options)
    assert (link.push, link.pull, link.topic_priorities, link.paused) == ((topic,), (), {topic: 9}, True)
    assert link.public_key == keys.admin.public.decode()
    with pytest.raises(sedge.LinkExistsError):
        admin.create_link("hub", hub.address, rate=1_000, **options)
    assert [(each.link, each.state) for each in admin.list_links()] == [(link, "paused")]

    with sedge.Producer(node.address, timeout=PATIENCE_S) as producer:
        producer.send(topic, b"71.5").result()
    assert admin.alter_link("hub", paused=False, rate=50_000).rate == 50_000
    wait_until(lambda: [each.sent for each in admin.describe_link("hub").topics] == [{0: 1}], "the record is sent")
    (copied,) = admin.describe_link("hub").topics
    assert (copied.target, copied.direction, copied.lag_records, copied.stall) == (f"oslo.{topic}", "push", 0, None)
    hub.kill()
    wait_until(lambda: admin.describe_link("hub").stall, "the link stalls")

    admin.delete_link("hub")
    with pytest.raises(sedge.UnknownLinkError):
        admin.describe_link("hub")


def test_a_link_starts_at_a_time(admin, node, new_node, topic):
    hub = new_node("hub", options=SMALL).start()
    with sedge.Producer(node.address, timeout=PATIENCE_S) as producer:
        for value, timestamp_ms in ((b"old", 1_700_000_000_000), (b"new", 1_800_000_000_000)):
            producer.send(topic, value, partition=0, timestamp_ms=timestamp_ms).result()
    admin.create_link("later", hub.address, push=topic, from_ms=1_750_000_000_000)
    wait_until(lambda: admin.describe_link("later").state == "caught_up", "the link catches up")
    assert admin.describe_link("later").copied_records == 1
    admin.delete_link("later")


def send(node, topic, value, key=None):
    with sedge.Producer(node.address, timeout=PATIENCE_S) as producer:
        producer.send(topic, value, key=key).result()


def wait_copied(admin, link, count):
    wait_until(lambda: admin.describe_link(link).copied_records == count, f"{count} records are copied")
    return admin.describe_link(link)


def test_a_link_enrols_with_an_invitation(admin, node, new_node, topic, tmp_path):
    hub = new_node("inviting", keys=Keys(tmp_path / "hub"), options=SMALL).start()
    file = tmp_path / "invitation"
    Sedge(hub).run("invite", "create", "--allow", "manage:{user}.*", "--out", file)
    text = file.read_text()
    options = {"invitation": file, "user": "oslo", "push": topic, "as_": "oslo.{topic}"}
    link = admin.create_link("invited", **options)
    assert (link.remotes, link.remote_user) == ((hub.address,), "oslo")
    send(node, topic, b"71.5")
    assert wait_copied(admin, "invited", 1).delivery == "exactly once"

    for encoding in ("utf-8", "utf-8-sig"):
        file.write_bytes(text.replace("\n", "\r\n").encode(encoding))
        assert admin.create_link("invited", **options) == link
    for content, words in ((text[:-2], "cut short"), ("remote = hub", "not one of"), ("", "empty")):
        file.write_text(content)
        with pytest.raises(sedge.KeyFileError, match=words):
            admin.create_link("invited", **options)
    admin.delete_link("invited")


def test_links_to_kafka_and_mqtt_sign_in_over_tls(admin, node, new_node, topic, tmp_path):
    certificates = Certificates(tmp_path / "tls")
    kafka, mqtt = (f"127.0.0.1:{free_base_port()}" for _ in range(2))
    options = [*SMALL, "--kafka-listen", kafka, "--mqtt-listen", mqtt, *certificates.node_options()]
    far = Sedge(new_node("far", keys=Keys(tmp_path / "far"), options=options).start())
    far.run("user", "add", "oslo", "--password-stdin", stdin=b"two words")
    far.run("acl", "allow", "oslo", "manage", "--topic", "*", "--group", "*", "--transactional-id", "*")
    far.run("topic", "create", topic)
    (tmp_path / "password").write_bytes("two words\r\n".encode("utf-8-sig"))
    send(node, topic, b"no key")
    send(node, topic, b"71.5", key=b"boiler")

    login = {"remote_user": "oslo", "remote_password_file": tmp_path / "password", "remote_mechanism": "SCRAM-SHA-256"}
    link = admin.create_link("kafka", f"kafkas://{kafka}", push=topic, remote_ca=certificates.ca, **login)
    assert (link.remote_user, link.remote_mechanism, link.proxy) == ("oslo", "SCRAM-SHA-256", None)
    assert wait_copied(admin, "kafka", 2).delivery == "exactly once"

    certificate, key = certificates.pair("oslo")
    login = {"remote_ca": certificates.ca, "remote_cert": certificate, "remote_key": key}
    admin.create_link("mqtt", f"mqtts://{mqtt}", push=topic, dead_letter="letters", **login)
    wait_until(lambda: admin.describe_link("mqtt").dead_letters == 1, "the record without a key is a dead letter")
    assert admin.describe_link("mqtt").delivery.startswith("at least once")
    assert far.lines("consume", "mqtt", "-n", "1") == ["71.5"]
    for name in ("kafka", "mqtt"):
        admin.delete_link(name)


def test_the_options_are_those_of_the_command_line(admin, node, tmp_path):
    password = tmp_path / "password"
    password.write_text("p@ss\n")
    options = {"remote_profile": "aws-iot", "remote_client_id": "oslo", "mqtt_version": "5", "message_rate": 20}
    options |= {"dead_letter": "letters", "proxy_user": "ann"}
    more = {"push": "t", "pull": "commands/#", "paused": True}
    remotes = "mqtts://127.0.0.1/, [::1], 127.0.0.2:443"
    link = admin.create_link(
        "all", remotes, proxy=f"http://{LOOPBACK}/", proxy_password_file=password, **more, **options
    )
    assert link.remotes == ("mqtts://127.0.0.1:8883", "mqtts://[::1]:8883", "mqtts://127.0.0.2:443")
    assert {name: getattr(link, name) for name in options} == options and link.proxy == LOOPBACK

    # A repeat fails unless the definition and the credentials are the same.
    words = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
    words += ["--remote", remotes, "--proxy", LOOPBACK, "--proxy-password-file", password]
    assert not Sedge(node).json("link", "create", "all", "--push", "t", "--pull", "commands/#", *words)["changed"]
    del options["proxy_user"]
    assert admin.create_link("all", remotes, proxy=f"http://ann:p%40ss@{LOOPBACK}", **more, **options) == link
    with pytest.raises(sedge.LinkExistsError):
        admin.create_link("all", remotes, proxy=f"http://ann:other@{LOOPBACK}", **more, **options)
    admin.delete_link("all")


def test_wrong_arguments_are_named_without_their_secrets(admin, tmp_path):
    (tmp_path / "lines").write_text("hunter2\nmore\n")
    for options, error, words in (
        ({"remote": ()}, ValueError, "remote="),
        ({"user": "oslo"}, ValueError, "invitation="),
        ({"invitation": "f", "user": "oslo", "remote_user": "oslo"}, ValueError, "takes the place"),
        ({"remote_user": ""}, ValueError, "remote_user must not be empty"),
        ({"mqtt_version": 5}, TypeError, "mqtt_version"),
        ({"proxy": f"https://ann:hunter2@{LOOPBACK}"}, ValueError, "http://HOST:PORT"),
        ({"remote_password_file": "hunter2"}, sedge.KeyFileError, "remote_password_file= needs the path"),
        ({"remote_password_file": tmp_path / "lines"}, sedge.KeyFileError, "one line"),
        ({"remote_ca": tmp_path / "lines"}, sedge.KeyFileError, "PEM"),
        ({"remote_profile": "event-hubs"}, sedge.InvalidConfigError, "kafkas://"),
    ):
        with pytest.raises(error, match=words) as raised:
            admin.create_link("wrong", **{"remote": f"mqtts://{LOOPBACK}", "push": "t", "paused": True, **options})
        assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize("api", ["create_invitation", "delete_invitation", "list_invitations", "enrol"])
def test_the_requests_about_invitations_have_version_2(api):
    assert versions.lowest_version(api, {}) == 2
