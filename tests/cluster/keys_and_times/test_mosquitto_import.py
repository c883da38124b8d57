"""`sedge user import`: the same users and topics get the answers that Mosquitto gives."""

import json

import pytest

import mqtt_wire as wire
from harness import Sedge
from harness.mosquitto import password_line, running_broker
from http_client import Api
from mqtt_support import with_mqtt
from mqtt_wire import Wire

BAD_PASSWORD, NOT_AUTHORIZED = 0x86, 0x87
ITERATIONS = {"pump": 101, "valve": 0, "panel": 1000, "root": 101}
ACL = """# The fleet
pattern readwrite dev/%u/#
pattern read broadcast/+
pattern write status/+/%u
pattern read end

user panel
topic read dev/#
topic write dev/+/set
topic readwrite plant/a b

user root
topic readwrite #
"""
# For each topic: who may publish to it, and who receives it. The user root may do both.
ANSWERS = {
    "dev/pump": ("pump", "pump panel"),
    "dev/pump/": ("pump", "pump panel"),
    "dev/pump/a/b": ("pump", "pump panel"),
    "dev/pump/set": ("pump panel", "pump panel"),
    "dev/pump/set/x": ("pump", "pump panel"),
    "dev/pumps/a": ("", "panel"),
    "dev/Pump/a": ("", "panel"),
    "dev/valve/a": ("valve", "valve panel"),
    "dev/{user}/a": ("", "panel"),
    "dev/%u/a": ("", "panel"),
    "dev": ("", "panel"),
    "/dev/pump/a": ("", ""),
    "broadcast/all": ("", "pump valve panel"),
    "broadcast/": ("", "pump valve panel"),
    "broadcast/a/b": ("", ""),
    "status/x/valve": ("valve", ""),
    "status//pump": ("pump", ""),
    "status/pump": ("", ""),
    "plant/a b": ("panel", "panel"),
    "plant/a": ("", ""),
}


def log_in(broker, user):
    return Wire(broker).connected(login=(user, f"{user}'s secret"))


def is_taken(client, topic):
    return client.send(wire.publish(topic, b"x", qos=1)).outcome(wire.PUBACK) < 0x80


def received_before_end(client):
    topics = []
    while (topic := (body := client.expect(wire.PUBLISH))[2 : 2 + int.from_bytes(body[:2], "big")].decode()) != "end":
        topics.append(topic)
    return topics


def check_answers(broker):
    for user in ("pump", "valve", "panel"):
        client = log_in(broker, user)
        taken = [topic for topic in ANSWERS if is_taken(client, topic)]
        assert taken == [topic for topic, (writers, _) in ANSWERS.items() if user in writers.split()], user
        assert client.subscribed("#") == [0]
        root = log_in(broker, "root")
        assert all(is_taken(root, topic) for topic in [*ANSWERS, "end"])
        expected = [topic for topic, (_, readers) in ANSWERS.items() if user in readers.split()]
        assert received_before_end(client) == expected, user
    assert Wire(broker).send(wire.connect(login=("pump", "wrong"))).connack() in (BAD_PASSWORD, NOT_AUTHORIZED)


@pytest.fixture
def files(tmp_path):
    passwords, acl = tmp_path / "passwd", tmp_path / "acl"
    passwords.write_text("".join(password_line(user, f"{user}'s secret", n) for user, n in ITERATIONS.items()))
    acl.write_text(ACL)
    return passwords, acl


@pytest.fixture
def node(new_node, keys):
    return with_mqtt(new_node(keys=keys)).start()


def imported(node, passwords, acl=None, *options):
    words = ["--mosquitto-passwords", passwords, *(["--mosquitto-acl", acl] if acl else []), *options]
    done = Sedge(node).run("--json", "user", "import", *words, ok=False)
    return done.returncode, json.loads(done.stdout) if done.stdout else done.stderr.decode()


def imported_as_foreseen(node, passwords, acl):
    foreseen = imported(node, passwords, acl, "--dry-run")
    code, report = imported(node, passwords, acl)
    assert foreseen == (code, report | {"dry_run": True})
    return code, report


def granted(node):
    permissions = Sedge(node).json("acl", "list")["permissions"]
    return {(each["user"], each["operation"], each["pattern"], each["key"]) for each in permissions}


def test_mosquitto_gives_the_answers_of_the_table(files, tmp_path):
    with running_broker(tmp_path, *files) as broker:
        check_answers(broker)


def test_imported_users_get_the_same_answers(node, files):
    code, report = imported(node, *files, "--dry-run")
    assert (code, report["users"], report["left_out"]) == (0, 4, [])
    assert Sedge(node).json("user", "list")["users"] == []
    assert imported(node, *files) == (0, report | {"dry_run": False})
    assert imported(node, *files) == (0, report | {"dry_run": False, "users": 0, "permissions": 0})
    node.restart()
    check_answers(node)
    assert Api(node, "valve:valve's secret").get("/session")["user"] == "valve"


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-8"])
def test_files_that_were_saved_on_windows_read_alike(node, files, encoding):
    clean = imported(node, *files, "--dry-run")
    for each in files:
        each.write_bytes(each.read_text().replace("\n", " \r\n").rstrip().encode(encoding))
    assert imported(node, *files, "--dry-run") == clean


def test_each_line_that_is_left_out_is_named_and_nothing_is_widened(node, tmp_path):
    passwords, acl = tmp_path / "passwd", tmp_path / "acl"
    lines = [password_line(name, "x") for name in ("pump", "valve", "pump", "a/b", "admin", "taken")]
    passwords.write_text("".join(lines) + "plain:open sesame\nnew:$argon2id$v=19$x\ncut:" + lines[0][5:-9])
    acl.write_text(
        "topic read public/#\npattern dev/%c/#\npattern dev/x%u\npattern read all/#\n"
        "pattern deny keep/%u/secret\npattern keep/%u/#\n"
        "user pump\ntopic deny all/secret\ntopic write own/#\ntopic deny own/x\n"
        "topic write fine/{user}\ntopic write plant/#\n"
        "user certified\ntopic read keep/#\n"
    )
    Sedge(node).run("user", "add", "taken", "--password-stdin", stdin=b"its own")
    Sedge(node).run("mqtt", "rule", "add", "plant/hall/#", "hall")
    code, report = imported_as_foreseen(node, passwords, acl)
    left_out = {(each["file"], each["line"]) for each in report["left_out"]}
    assert left_out == {(str(passwords), n) for n in range(3, 10)} | {(str(acl), n) for n in (1, 2, 3, 4, 6, 9, 11)}
    assert code == 5 and report["without_password"] == ["certified"] and "sesame" not in str(report)
    assert granted(node) == {
        ("pump", "write", "mqtt", "plant/#"),
        ("pump", "write", "hall", "plant/#"),
        ("certified", "read", "mqtt", "keep/#"),
        *((user, "read", "mqtt", "all/#") for user in ("valve", "taken", "certified")),
    }
    Wire(node).connected(login=("taken", "its own"))


@pytest.mark.parametrize("rule", ["user pump\ntopic", "pattern"])
def test_a_dry_run_counts_the_permissions_that_a_user_has_already(node, files, rule):
    for lines, outcome in ((40, (0, 80, 0)), (55, (5, 20, 5))):
        files[1].write_text("".join(f"{rule} readwrite line/{n}\n" for n in range(lines)))
        code, report = imported_as_foreseen(node, *files)
        assert (code, report["permissions"], len(report["left_out"])) == outcome


def test_a_file_that_mosquitto_would_refuse_changes_nothing(node, files):
    passwords, acl = files
    assert imported(node, acl, passwords)[0] == 2
    acl.write_text(ACL.replace("user root", "User root"))
    code, message = imported(node, passwords, acl)
    assert code == 2 and f"line 12 of {acl}" in message
    assert Sedge(node).json("user", "list")["users"] == []


def test_one_line_keeps_ten_thousand_devices_apart(node, tmp_path):
    passwords, acl = tmp_path / "passwd", tmp_path / "acl"
    passwords.write_text(
        "".join(password_line(f"d{n}", f"d{n}'s secret", 1) for n in range(10_000)) + password_line("surplus", "x", 1)
    )
    acl.write_text("pattern dev/%u/#\n")
    code, report = imported_as_foreseen(node, passwords, acl)
    assert (code, report["users"], report["permissions"]) == (5, 10_000, 2)
    assert [each["line"] for each in report["left_out"]] == [10_001]
    for number in range(0, 10_000, 499):
        device = log_in(node, f"d{number}")
        assert is_taken(device, f"dev/d{number}/t") and not is_taken(device, f"dev/d{number + 1}/t")
