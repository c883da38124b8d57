"""Whose an MQTT session is, when its user is removed while no node serves MQTT, and through a restore."""

import pytest

import mqtt_wire as wire
from harness import Sedge
from mqtt_support import with_mqtt
from mqtt_wire import Wire

USERS = ("kept", "replaced")


def add_user(node, name):
    Sedge(node).run("user", "add", name, "--password-stdin", stdin=b"secret")


def has_session(node, user):
    device = Wire(node).send(wire.connect(user, persistent=True, login=(user, "secret")))
    flags, reason = device.expect(wire.CONNACK)[:2]
    device.close()
    assert reason == 0
    return bool(flags)


def sessions(node):
    return [has_session(node, user) for user in USERS]


def open_port(node):
    node.stop()
    return with_mqtt(node).start()


def restore(node, backup, *options):
    done = Sedge(node).run("restore", backup, *options)
    return done.stdout + done.stderr


@pytest.fixture
def node(new_node, keys):
    """A node without an MQTT port, where each of USERS has a session."""
    node = new_node("old", keys=keys)
    without_mqtt = list(node.options)
    with_mqtt(node).start()
    for user in USERS:
        add_user(node, user)
    assert sessions(node) == [False, False]
    node.stop()
    node.options = without_mqtt
    return node.start()


def replace_user(node):
    Sedge(node).run("user", "remove", "replaced")
    add_user(node, "replaced")


def test_a_namesake_gets_no_session_here_or_from_a_later_backup(node, new_node, keys, tmp_path):
    replace_user(node)
    Sedge(node).run("backup", tmp_path / "backup")
    assert sessions(open_port(node)) == [True, False]

    other = with_mqtt(new_node("new", keys=keys)).start()
    assert b"leaves out 1 MQTT session, such as 'replaced'" in restore(other, tmp_path / "backup")
    assert sessions(other) == [True, False]


def test_a_namesake_gets_no_session_from_an_earlier_backup(node, tmp_path):
    Sedge(node).run("backup", tmp_path / "backup")
    replace_user(node)
    assert b"such as 'replaced'" in restore(open_port(node), tmp_path / "backup", "--no-users")
    assert sessions(node) == [True, False]


def test_a_restored_user_gets_its_session_back_before_a_node_has_ended_the_old_one(node, tmp_path):
    Sedge(node).run("backup", tmp_path / "backup")
    Sedge(node).run("user", "remove", "replaced")
    assert b"MQTT session" not in restore(node, tmp_path / "backup", "--users")
    assert sessions(open_port(node)) == [True, True]


def test_in_another_mesh_the_users_of_the_same_names_get_the_sessions(node, new_node, keys, tmp_path):
    Sedge(node).run("backup", tmp_path / "backup")
    other = with_mqtt(new_node("new", keys=keys)).start()
    for user in USERS:
        add_user(other, user)
    assert b"the same names get 2 MQTT sessions" in restore(other, tmp_path / "backup", "--no-users")
    assert sessions(other) == [True, True]


@pytest.mark.parametrize("options", [["--topic", "plant", "--users"], ["--no-users"]])
def test_users_and_sessions_from_different_runs_are_not_matched_by_name(node, new_node, keys, tmp_path, options):
    Sedge(node).run("topic", "create", "plant")
    Sedge(node).run("backup", tmp_path / "backup")
    replace_user(node)
    assert sessions(open_port(node)) == [True, False]
    Sedge(node).run("backup", tmp_path / "backup", *options)
    other = with_mqtt(new_node("new", keys=keys)).start()
    assert b"such as 'replaced'" in restore(other, tmp_path / "backup")
    assert sessions(other) == [True, False]


def test_an_open_node_gives_the_devices_their_restored_sessions(node, new_node, tmp_path):
    Sedge(node).run("backup", tmp_path / "backup")
    other = with_mqtt(new_node("new")).start()
    restore(other, tmp_path / "backup")
    assert sessions(other) == [True, True]
