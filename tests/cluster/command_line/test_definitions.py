"""`sedge export` and `sedge apply`, and single commands that can run twice."""

import json
import tomllib

import pytest

from harness import Sedge
from harness.plain import free_endpoint
from harness.profiles import ProfileSite
from link_support import add_link_user, create_link, expect, write


def applier(sedge, folder):
    def apply(text, *options):
        (folder / "site.toml").write_bytes(text.encode())
        return sedge.run("apply", folder / "site.toml", *options, ok=False)

    return apply


def test_an_export_makes_an_equal_mesh(new_node, keys, tmp_path):
    old, new = (Sedge(new_node(name, keys=keys).start()) for name in ("old", "new"))
    old.run("topic", "create", "plant.a", "-p", "2", "-c", "retention=30d", "-c", "cleanup=compact,delete")
    for rule in (('+/é "x"', "plant.a"), ("a/#", "other"), ("a/b", "third")):
        old.run("mqtt", "rule", "add", *rule)
    old.run("user", "add", "panel", "--out", tmp_path, "--max-bytes-in", "2KB")
    old.run("acl", "allow", "panel", "read", "--topic", "plant.*", "--key", "a:b/#", "--group", "g")
    old.run("acl", "allow", "*", "write", "--transactional-id", "t*")
    old.run(
        "zmq",
        "add",
        "in",
        "--in",
        "--socket",
        "sub",
        "--connect",
        free_endpoint(),
        "--topic",
        "plant.a",
        "-c",
        "subscribe=a",
        "-c",
        "subscribe=b",
        "-c",
        "curve=false",
    )
    old.run(
        "link",
        "create",
        "up",
        "--remote",
        "127.0.0.1:1",
        "--push",
        "plant.*",
        "--priority",
        "plant.a=3",
        "--rate",
        "5KB",
        "--no-wait",
    )
    old.run("site", "expect", "ship*", "--within", "1d")
    text, apply = old.run("export").stdout.decode(), applier(new, tmp_path)
    assert apply(text, "--check").returncode == 1 and new.run("export").stdout == b""
    assert apply("\ufeff" + text.replace("\n", "\r\n")).returncode == 0
    assert new.run("export").stdout.decode() == text and new.json("export") == old.json("export")
    assert apply(text.replace("30d", "720h"), "--check", "--prune").stdout == b"nothing to change\n"

    new.run("link", "pause", "up")
    changed = text.replace('retention = "30d"\n', "").replace("5KB", "6KB").replace(', "read:plant.*:a:b/#"', "")
    assert len(json.loads(apply(changed, "--json").stdout)["changes"]) == 3
    assert new.run("export").stdout.decode() == changed and new.json("link", "describe", "up")["paused"]
    assert apply("", "--prune").returncode == 2
    assert apply("", "--prune", "--accept-loss").returncode == 0 and new.run("export").stdout == b""


@pytest.mark.parametrize(
    ("wrong", "said"),
    [
        ('[topics.b]\nretension = "1d"', ":3: there is no key 'retension'; did you mean 'retention'?"),
        ("[topics.b]\nreplicas = 3", ":3: b: replicas"),
        ("[topics.b.c]", ":2: a name with a dot"),
        ("[topic.b]", ":2: there is no key 'topic'; did you mean 'topics'?"),
        ('[rules]\n"a/#/b" = "a"', ":3: "),
        ('[users.u]\npassword = "secret"', ":3: passwords stand in a file"),
        ('[users.u]\nallow = ["eat:a"]', ":3: 'eat:a' is not a permission"),
        ('[links.l]\nremote = "h:1"\npush = "a"\nevery = "5"', ":5: l: --every"),
        ('[links.l]\nremote = "h:1"\npush = "a"\nevry = "5m"', ":5: there is no key 'evry'; did you mean 'every'?"),
        (
            '[entries.e]\ndirection = "in"\nsocket = "pull"\nconnect = "tcp://127.0.0.1:1"\ntopic = "a"\nsubs = "x"',
            "subs",
        ),
        ('[expectations]\noslo = "soon"', ":3: a site can be expected"),
        ("= 1", ":2: not valid TOML"),
    ],
)
def test_a_wrong_file_changes_nothing(node, tmp_path, wrong, said):
    done = applier(Sedge(node), tmp_path)("[topics.a]\n" + wrong)
    assert done.returncode == 2 and said in done.stderr.decode() and b"secret" not in done.stderr
    assert Sedge(node).run("export").stdout == b""


def test_a_shorter_retention_deletes_no_record_unasked(node, tmp_path):
    sedge = Sedge(node)
    apply = applier(sedge, tmp_path)
    apply("[topics.a]\nretention = -1")
    sedge.run("produce", "a", "--input", "json", stdin=b'{"value": "old", "timestamp_ms": 1000}')
    assert b"--accept-loss" in apply('[topics.a]\nretention = "1d"').stderr
    assert apply('[topics.a]\nretention = "1d"', "--accept-loss").returncode == 0


def test_rules_that_overlap_in_part_keep_the_order_of_the_file(node, tmp_path):
    rules = ['"a/#" = "first"\n', '"+/b" = "second"\n']
    for order in (rules, rules[::-1]):
        text = "[rules]\n" + "".join(order)
        assert applier(Sedge(node), tmp_path)(text).returncode == 0
        assert Sedge(node).run("export").stdout.decode().endswith(text)


def test_a_password_changes_without_an_outage(new_node, tmp_path):
    site = ProfileSite(new_node, tmp_path / "site")
    site.run("user", "add", "pump", "--password-stdin", stdin=b"pump\n")
    site.run("acl", "allow", "pump", "manage", "--topic", "mqtt")
    for verb in ("add", "alter"):
        assert b"like this already" in site.run("user", verb, "pump", "--password-stdin", stdin=b"pump\n").stdout
    with pytest.raises(AssertionError):
        site.mqtt("pub", "pump", "-P", "newer", "-t", "a", "-m", "1")
    site.run("user", "alter", "pump", "--password-stdin", "--keep-old", stdin=b"newer\n")
    [box] = site.boxes.values()
    for order in (("pump", "newer"), ("newer", "pump")):
        for password in order:
            site.mqtt("pub", "pump", "-P", password, "-t", "a", "-m", "1")
        box.stop()
        box.start()
    site.run("user", "alter", "pump", "--drop-old")
    with pytest.raises(AssertionError):
        site.mqtt("pub", "pump", "-t", "a", "-m", "1")
    site.mqtt("pub", "pump", "-P", "newer", "-t", "a", "-m", "1")


def test_an_old_key_holds_until_it_is_dropped_or_revoked(new_node, keys, tmp_path):
    node = new_node(keys=keys).start()
    admin = Sedge(node)

    def admits(folder):
        login = ["--mesh-key", keys.mesh.public_file, "--identity", tmp_path / folder / "u.key_secret"]
        return Sedge(node, keys=False).run(*login, "cluster", "info", ok=False).returncode == 0

    for _ in range(2):
        admin.run("user", "add", "u", "--out", tmp_path / "first")
    for folder in ("second", "third"):
        admin.run("user", "alter", "u", "--out", tmp_path / folder, "--keep-old")
    assert [admits(each) for each in ("first", "second", "third")] == [False, True, True]
    admin.run("user", "revoke", "u")
    assert not admits("second")


def test_link_alter_keeps_the_other_options_and_the_key(new_node, keys):
    site, hub = new_node("site").start(), new_node("hub", keys=keys).start()
    add_link_user(hub)
    create_link(site, "up", hub, "--push", "a", "--every", "1h", "--rate", "50KB")
    Sedge(site).run("link", "alter", "up", "--push", "a", "--push", "b", "--unset", "every")
    shown = Sedge(site).json("link", "describe", "up")
    assert (shown["push"], shown["every_ms"], shown["rate_limit"]) == (["a", "b"], None, 51_200)
    expect(hub, "b", write(site, "b", [b"1"]))


def test_an_option_in_the_profile_replaces_the_one_that_init_writes(new_node, tmp_path):
    (tmp_path / "local.toml").write_text('mqtt_listen = "127.0.0.1:1884"\n')
    Sedge(new_node()).run("init", tmp_path, "--box", "127.0.0.1")
    options = tomllib.loads((tmp_path / "boxes/127.0.0.1/sedge.toml").read_text())
    assert options["mqtt_listen"] == "127.0.0.1:1884" and options["listen"].endswith(":7701")
