"""A restore brings back the links and the ZeroMQ entries, and dials nobody until it is told to."""

import select
import shutil
import socket
from collections.abc import Callable
from pathlib import Path

import pytest
import zmq

from backup_support import failure
from harness import Keys, Mesh, Node, Sedge, wait_until
from harness.plain import Sockets, add_entry, free_endpoint, runner_of
from harness.users import add_user
from link_support import add_link_user, create_link, expect, numbered, wait_caught_up, wait_stalled, write

NewNode = Callable[..., Node]


@pytest.fixture
def backup(tmp_path: Path) -> Path:
    return tmp_path / "backup"


@pytest.fixture
def hub(new_node: NewNode, tmp_path: Path) -> Node:
    node = new_node("hub", keys=Keys(tmp_path / "hub-keys")).start()
    add_link_user(node)
    return node


def said(node: Node, *words: object) -> str:
    return str(Sedge(node).run(*words).stderr.decode())


def problems(node: Node) -> set[tuple[str, str]]:
    return {(each["kind"], each["subject"]) for each in Sedge(node).health()["problems"]}


def back_up_and_lose(site: Node, hub: Node, backup: Path) -> tuple[list[bytes], str]:
    """Returns what the site has pushed, and what the backup has said. The backup has no readable key."""
    sent = write(site, "t", numbered(0, 5))
    create_link(site, "up", hub, "--push", "t", "--keep-until-sent", "--rate", "1MB")
    expect(hub, "t", sent)
    remarks = said(site, "backup", backup)
    site.kill()
    secret = hub.keys.as_user("site").identity.secret_file.read_bytes().split(b'secret-key = "')[1][:40]
    manifest = (backup / "manifest").read_bytes()
    assert manifest.startswith(b"sedge-backup 4\n")
    assert secret not in manifest and zmq.utils.z85.decode(secret) not in manifest
    return sent, remarks


def test_a_link_returns_paused_with_its_sealed_key(new_node: NewNode, keys: Keys, hub: Node, backup: Path) -> None:
    sent, remarks = back_up_and_lose(new_node("site", keys=keys).start(), hub, backup)
    assert remarks == ""
    site = new_node("successor", keys=keys).start()
    assert "sedge link resume up" in said(site, "restore", backup)
    sent += write(site, "t", numbered(5, 10))
    sedge = Sedge(site.restart())
    shown = sedge.json("link", "describe", "up")
    assert (shown["state"], shown["keep_until_sent"]) == ("paused", True)
    assert "sedge link resume up" in sedge.advice("link_not_resumed")
    sedge.run("link", "resume", "up")
    expect(hub, "t", sent)
    assert problems(site) == set()

    assert "link" not in said(site, "restore", backup, "--skip-occupied")
    expect(hub, "t", sent + write(site, "t", numbered(10, 15)))


def test_another_mesh_secret_opens_the_key_with_the_previous_one(
    new_node: NewNode, keys: Keys, hub: Node, backup: Path, tmp_path: Path
) -> None:
    sent, _ = back_up_and_lose(new_node("site", keys=keys).start(), hub, backup)
    site = new_node("successor", keys=Keys(tmp_path / "other-keys")).start()
    assert "--previous-mesh-secret" in said(site, "restore", backup)
    assert "--previous-mesh-secret" in Sedge(site).advice("link_not_resumed")
    site.options = [*site.options, "--previous-mesh-secret", str(keys.mesh.secret_file)]
    Sedge(site.restart()).run("link", "resume", "up")
    expect(hub, "t", sent + write(site, "t", numbered(5, 10)))


@pytest.mark.parametrize("resumes_first", [False, True])
def test_an_open_mesh_leaves_the_key_out(new_node: NewNode, hub: Node, backup: Path, resumes_first: bool) -> None:
    sent, remarks = back_up_and_lose(new_node("site").start(), hub, backup)
    assert "'up' is backed up without its key" in remarks
    site = new_node("successor").start()
    assert "sedge link create up" in said(site, "restore", backup)
    assert "sedge link create up" in Sedge(site).advice("link_not_resumed")
    assert "link_secret_unsealed" not in str(Sedge(site).health())
    if resumes_first:
        Sedge(site).run("link", "resume", "up")
        assert "sedge link create up" in wait_stalled(site, "up", "secret_unreadable")["stall"]["message"]
    create_link(site, "up", hub, "--push", "t", "--keep-until-sent", "--rate", "1MB")
    expect(hub, "t", sent + write(site, "t", numbered(5, 10)))
    assert problems(site) == {("link_secret_unsealed", "up")}


def test_an_invited_site_stays_its_user(new_node: NewNode, keys: Keys, hub: Node, backup: Path, tmp_path: Path) -> None:
    site, invitation = new_node("site", keys=keys).start(), tmp_path / "invitation"
    Sedge(hub).run("invite", "create", "fleet", "--allow", "manage:{user}.*", "--uses", 2, "--out", invitation)

    def link(node: Node, user: str) -> None:
        words = ["--invitation", invitation, "--user", user, "--push", "t", "--as", user + ".{topic}", "--no-wait"]
        Sedge(node).run("link", "create", "up", *words)

    sent = write(site, "t", [b"1"])
    link(site, "oslo")
    expect(hub, "oslo.t", sent)
    Sedge(site).run("backup", backup)
    site.kill()
    successor, twin = (new_node(name, keys=keys).start() for name in ("successor", "twin"))
    for node in (successor, twin):
        Sedge(node).run("restore", backup)
    Sedge(successor).run("link", "resume", "up")
    expect(hub, "oslo.t", sent + write(successor, "t", [b"2"]))
    link(twin, "bergen")
    expect(hub, "bergen.t", sent)


def test_a_user_who_is_not_the_admin_backs_up_no_secret(new_node: NewNode, keys: Keys, hub: Node, backup: Path) -> None:
    site = new_node("site", keys=keys).start()
    sent = write(site, "t", [b"1"])
    create_link(site, "up", hub, "--push", "t")
    reader = Sedge(site, keys=add_user([site], "reader", [("read", "topic", "*")]))
    narrow = Sedge(site, keys=add_user([site], "narrow", [("read", "topic", "t")]))
    assert b"links are not backed up" in narrow.run("backup", backup, "--no-users").stderr
    assert b"only the admin" in reader.run("backup", backup, "--no-users").stderr
    Sedge(site).run("backup", backup)
    assert reader.run("backup", backup, "--no-users").stderr == b""  # it keeps what the admin has saved
    site.kill()
    successor = new_node("successor", keys=keys).start()
    Sedge(successor).run("restore", backup)
    Sedge(successor).run("link", "resume", "up")
    expect(hub, "t", sent + write(successor, "t", [b"2"]))


def test_a_link_from_the_end_keeps_its_start(new_node: NewNode, backup: Path) -> None:
    site, hub = new_node("site").start(), new_node("hub").start()
    write(site, "t", [b"before the link"])
    assert hub.stop() == 0
    create_link(site, "up", hub, "--push", "t", "--from", "end")
    Sedge(site).run("produce", "t", "--input", "json", stdin=b'{"value": "unsent", "timestamp_ms": 1000}')
    Sedge(site).run("backup", backup)
    site.kill()
    shutil.rmtree(site.data)
    Sedge(site.start()).run("restore", backup)
    write(site, "t", [b"after the restore"])
    hub.start()
    Sedge(site).run("link", "resume", "up")
    wait_caught_up(site, "up")
    expect(hub, "t", [b"unsent", b"after the restore"])


def test_a_link_that_the_mesh_rejects_stops_the_restore(new_node: NewNode, backup: Path) -> None:
    site, hub = new_node("site").start(), new_node("hub").start()
    sent = write(site, "t", [b"1"])
    create_link(site, "up", hub, "--push", "other")
    Sedge(site).run("backup", backup)
    assert "cannot lead to its own mesh; --no-links" in failure(Sedge(hub), 5, "restore", backup)
    Sedge(hub).run("restore", backup, "--no-links")
    expect(hub, "t", sent)
    assert problems(hub) == set()


def test_a_restored_mesh_dials_nobody(new_node: NewNode, backup: Path) -> None:
    site = new_node("site").start()
    write(site, "t", [b"1"])
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = "{}:{}".format(*listener.getsockname())
        for name, scheme in {"mesh": "", "kafka": "kafka://", "mqtt": "mqtt://"}.items():
            Sedge(site).run("link", "create", name, "--remote", scheme + address, "--push", "t", "--no-wait")
        for name in ("pull", "sub", "push"):
            add_entry(site, name, name, connect=f"tcp://{address}")
        Sedge(site).run("backup", backup)
        site.kill()
        while select.select([listener], [], [], 0)[0]:
            listener.accept()[0].close()

        mesh = Mesh(new_node, 3).start()
        Sedge(*mesh.nodes).run("restore", backup)
        paused = {("link_not_resumed", name) for name in ("mesh", "kafka", "mqtt")}
        paused |= {("zmq_not_resumed", name) for name in ("pull", "sub", "push")}
        for node in mesh.nodes:
            node.restart()
            wait_until(lambda node=node: problems(node) == paused, "health names all that is paused, and no more")
        assert not select.select([listener], [], [], 0)[0]


@pytest.mark.parametrize("command", ["resume", "add"])
def test_a_trial_takes_no_messages_until_it_is_resumed(
    new_node: NewNode, sockets: Sockets, backup: Path, command: str
) -> None:
    site, trial, address = new_node("site").start(), new_node("trial").start(), free_endpoint()
    sender = sockets.open(zmq.PUSH, bind=address)
    Sedge(site).run("topic", "create", "t")
    add_entry(site, "scanner", "pull", connect=address)
    Sedge(site).run("backup", backup)
    for options in ([], ["--skip-occupied"]):
        assert "sedge zmq resume scanner" in said(trial, "restore", backup, *options)
        assert "sedge zmq resume" not in said(site, "restore", backup, *options)
    sedge = Sedge(trial)
    assert sedge.json("zmq", "describe", "scanner")["state"] == "paused"
    assert "sedge zmq resume scanner" in sedge.advice("zmq_not_resumed")
    runner_of(site, "scanner")
    for value in numbered(0, 20):
        sender.send(value)
    expect(site, "t", numbered(0, 20))

    site.kill()
    if command == "resume":
        assert sedge.json("zmq", "resume", "scanner")["changed"]
    else:
        add_entry(trial, "scanner", "pull", connect=address)
    runner_of(trial, "scanner")
    sender.send(b"next")
    expect(trial, "t", [b"next"])
    assert problems(trial) == set()
    assert not sedge.json("zmq", "resume", "scanner")["changed"]
    assert "no entry 'nothing'" in failure(sedge, 1, "zmq", "resume", "nothing")
