"""What the last release's programs and today's do to each other's data directories and backups."""

import hashlib
import os
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from backup_support import failure
from harness import Keys, Node, Sedge, SmallDisk
from harness.node import BIN, PATIENCE_S
from harness.plain import add_entry, free_endpoint
from link_support import add_link_user, create_link, expect, write
from releases import PREVIOUS, Release

NewNode = Callable[..., Node]
OPTIONS = ["--segment-bytes", "8MB"]
IDENTITIES = ("identity", "identity.copy")


def with_new_format(test: Callable[..., None]) -> Callable[..., None]:
    """For a test of the change of the storage format. It is collected only if there is such a change."""
    vars(test)["__test__"] = PREVIOUS.has_older_format
    return test


def running(node: Node, release: Release | None) -> Node:
    """Chooses the program of a release, or today's."""
    node.program = (release.programs if release else BIN) / "sedged"
    return node


def write_and_end(node: Node, value: str, kill: bool = False) -> None:
    sedge = Sedge(node.start())
    if not sedge.json("topic", "list")["topics"]:
        sedge.run("topic", "create", "t")
    sedge.run("produce", "t", stdin=f"{value}\n".encode())
    if kill:
        node.kill()
    else:
        assert node.stop() == 0


def values_in(node: Node) -> list[str]:
    return Sedge(node).lines("consume", "t", "-o", "beginning", "-e")


def problems_of(node: Node) -> set[str]:
    return {each["kind"] for each in Sedge(node).health()["problems"]}


def files_in(folder: Path) -> dict[Path, tuple[int, bytes]]:
    files = (path for path in folder.rglob("*") if path.is_file())
    return {path: (path.stat().st_mtime_ns, hashlib.sha256(path.read_bytes()).digest()) for path in files}


def check_refused(node: Node) -> None:
    before = files_in(node.data)
    done = running(node, PREVIOUS).run_to_end()
    assert done.returncode == 1 and "a newer release" in done.stderr, done.stderr
    assert files_in(node.data) == before


@with_new_format
@pytest.mark.parametrize("is_upgraded", [False, True])
def test_a_release_refuses_todays_directory(new_node: NewNode, is_upgraded: bool) -> None:
    node = new_node(options=OPTIONS)
    write_and_end(running(node, PREVIOUS if is_upgraded else None), "first")
    write_and_end(running(node, None), "second", kill=True)
    check_refused(node)
    (node.data / IDENTITIES[is_upgraded]).unlink()
    check_refused(node)
    assert values_in(running(node, None).start()) == ["first", "second"]
    assert problems_of(node) == set()


@with_new_format
def test_a_crash_between_the_copies_of_the_identity_harms_no_release(new_node: NewNode) -> None:
    node = new_node(options=OPTIONS)
    write_and_end(running(node, PREVIOUS), "first")
    # This start fails where a power cut would leave one copy in each version. Nothing else may have changed by then.
    before = files_in(node.data)
    (node.data / "identity.new").mkdir()
    assert running(node, None).run_to_end().returncode == 1
    (node.data / "identity.new").rmdir()
    assert [path.name for path, state in files_in(node.data).items() if before.get(path) != state] == ["identity.copy"]

    check_refused(node)  # one newer copy is enough
    write_and_end(running(node, None), "second")
    assert values_in(running(node, None).start()) == ["first", "second"]
    assert problems_of(node) == set()


@pytest.fixture
def small_disk(tmp_path: Path) -> Iterator[SmallDisk]:
    if os.geteuid() != 0:
        pytest.skip("mounting a small file system needs root")
    disk = SmallDisk(tmp_path / "disk", 64)
    yield disk
    disk.clean_up()


@with_new_format
def test_an_upgrade_on_a_full_disk_shuts_the_release_out(small_disk: SmallDisk, new_node: NewNode) -> None:
    node = new_node(data=small_disk.path / "data", options=OPTIONS)
    write_and_end(running(node, PREVIOUS), "first")
    with open(small_disk.path / "filler", "wb", buffering=0) as filler, pytest.raises(OSError, match="No space"):
        while True:
            filler.write(bytes(1 << 20))
    assert values_in(running(node, None).start()) == ["first"]
    node.kill()
    check_refused(node)


def test_the_release_opens_todays_directory_only_if_it_knows_the_format(new_node: NewNode) -> None:
    node = new_node(options=OPTIONS)
    write_and_end(node, "first")
    if PREVIOUS.has_older_format:
        check_refused(node)
    else:
        assert values_in(running(node, PREVIOUS).start()) == ["first"]


def run_released(node: Node, *words: object) -> subprocess.CompletedProcess[bytes]:
    command = [PREVIOUS.programs / "sedge", *Sedge(node).command(*words)[1:]]
    return subprocess.run(command, capture_output=True, timeout=PATIENCE_S, check=False)


def test_the_released_command_backs_up_todays_mesh(new_node: NewNode, tmp_path: Path) -> None:
    node, target = new_node(options=OPTIONS, keys=Keys(tmp_path / "keys")).start(), new_node("target").start()
    Sedge(node).run("acl", "allow", "*", "write", "--topic", "t", "--key", "dev/{user}/#")
    done = run_released(node, "backup", tmp_path / "backup")
    assert done.returncode == 0, done.stderr
    assert b"which links its mesh had" in Sedge(target).run("restore", tmp_path / "backup").stderr
    assert Sedge(target).json("acl", "list") == Sedge(node).json("acl", "list")


def test_a_backup_of_the_releases_mesh_has_its_links(new_node: NewNode, tmp_path: Path) -> None:
    site, hub = running(new_node("site"), PREVIOUS).start(), new_node("hub").start()
    secured, backup = new_node("secured", keys=Keys(tmp_path / "keys")).start(), tmp_path / "backup"
    sent = write(site, "t", [b"first"])
    add_link_user(secured)
    create_link(site, "open", hub, "--push", "t")
    create_link(site, "keyed", secured, "--push", "t")
    said = Sedge(site).run("backup", backup).stderr
    assert b"'keyed' is backed up without its key" in said and b"'open'" not in said
    site.kill()

    successor = new_node("successor").start()
    assert b"use a newer sedge" in run_released(successor, "restore", backup).stderr
    said = Sedge(successor).run("restore", backup).stderr
    assert b"sedge link resume open" in said and b"sedge link create keyed" in said
    Sedge(successor).run("link", "resume", "open")
    expect(hub, "t", sent + write(successor, "t", [b"second"]))


def test_a_restore_into_the_releases_mesh_adds_nothing_that_dials(new_node: NewNode, tmp_path: Path) -> None:
    site, hub, old = new_node("site").start(), new_node("hub").start(), running(new_node("old"), PREVIOUS).start()
    write(site, "t", [b"first"])
    create_link(site, "up", hub, "--push", "t")
    add_entry(site, "scanner", "pull", connect=free_endpoint())
    Sedge(site).run("backup", tmp_path / "backup")
    sedge = Sedge(old)
    assert "upgrade all nodes first; --no-links" in failure(sedge, 5, "restore", tmp_path / "backup")
    assert "sedge zmq add scanner" in failure(sedge, 5, "restore", tmp_path / "backup", "--no-links")
    assert sedge.json("link", "list")["links"] == sedge.json("zmq", "list")["entries"] == []
    assert values_in(old) == ["first"]
