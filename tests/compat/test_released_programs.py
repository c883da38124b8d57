"""What the released programs and today's do to each other's data directories."""

import hashlib
import os
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness import Keys, Node, Sedge, SmallDisk
from harness.node import BIN
from releases import RELEASES, Release

NewNode = Callable[..., Node]
OPTIONS = ["--segment-bytes", "8MB"]
IDENTITIES = ("identity", "identity.copy")
each_older_format = pytest.mark.parametrize("release", [each for each in RELEASES if each.has_older_format], ids=str)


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


def check_refused(node: Node, release: Release) -> None:
    before = files_in(node.data)
    done = running(node, release).run_to_end()
    refusal = "a newer release" if release.storage_format >= 3 else "of another version"
    assert done.returncode == 1 and refusal in done.stderr, done.stderr
    assert files_in(node.data) == before


@each_older_format
@pytest.mark.parametrize("is_upgraded", [False, True])
def test_a_release_refuses_todays_directory(new_node: NewNode, release: Release, is_upgraded: bool) -> None:
    node = new_node(options=OPTIONS)
    write_and_end(running(node, release if is_upgraded else None), "first")
    write_and_end(running(node, None), "second", kill=True)
    check_refused(node, release)
    (node.data / IDENTITIES[is_upgraded]).unlink()
    check_refused(node, release)
    assert values_in(running(node, None).start()) == ["first", "second"]
    assert problems_of(node) == set()


@each_older_format
def test_a_crash_between_the_copies_of_the_identity_harms_no_release(new_node: NewNode, release: Release) -> None:
    node = new_node(options=OPTIONS)
    write_and_end(running(node, release), "first")
    # This start fails where a power cut would leave one copy in each version. Nothing else may have changed by then.
    before = files_in(node.data)
    (node.data / "identity.new").mkdir()
    assert running(node, None).run_to_end().returncode == 1
    (node.data / "identity.new").rmdir()
    assert [path.name for path, state in files_in(node.data).items() if before.get(path) != state] == ["identity.copy"]

    is_shut_out = release.storage_format >= 3  # one newer copy is enough for it
    if is_shut_out:
        check_refused(node, release)
    write_and_end(running(node, None if is_shut_out else release), "second")
    assert values_in(running(node, None).start()) == ["first", "second"]
    assert problems_of(node) == set()


@pytest.fixture
def small_disk(tmp_path: Path) -> Iterator[SmallDisk]:
    if os.geteuid() != 0:
        pytest.skip("mounting a small file system needs root")
    disk = SmallDisk(tmp_path / "disk", 64)
    yield disk
    disk.clean_up()


@each_older_format
def test_an_upgrade_on_a_full_disk_shuts_the_release_out(
    small_disk: SmallDisk, new_node: NewNode, release: Release
) -> None:
    node = new_node(data=small_disk.path / "data", options=OPTIONS)
    write_and_end(running(node, release), "first")
    with open(small_disk.path / "filler", "wb", buffering=0) as filler, pytest.raises(OSError, match="No space"):
        while True:
            filler.write(bytes(1 << 20))
    assert values_in(running(node, None).start()) == ["first"]
    node.kill()
    check_refused(node, release)


@pytest.mark.parametrize("kill", [False, True])
@pytest.mark.parametrize("is_damaged", [False, True])
def test_only_real_damage_counts_after_0_1_has_opened_a_directory_of_0_2(
    new_node: NewNode, kill: bool, is_damaged: bool
) -> None:
    node = new_node(options=OPTIONS)
    write_and_end(running(node, RELEASES[1]), "written by 0.2", kill)
    (segment,) = node.data.glob("journal/*.seg")
    write_and_end(running(node, RELEASES[0]), "written by 0.1")
    assert " damaged " in (node.data / "journal/manifest").read_text()
    if is_damaged:
        segment.write_bytes(segment.read_bytes().replace(b"written by 0.2", bytes(14)))

    for _ in range(2):
        running(node, None).start()
        assert ("damaged_segment" in problems_of(node)) == is_damaged
        assert is_damaged or values_in(node) == ["written by 0.2", "written by 0.1"]
        assert node.stop() == 0
    assert (" damaged " in (node.data / "journal/manifest").read_text()) == is_damaged


@pytest.mark.parametrize("release", RELEASES[1:], ids=str)
def test_a_released_backup_fails_if_it_would_drop_rights(new_node: NewNode, release: Release, tmp_path: Path) -> None:
    node = new_node(options=OPTIONS, keys=Keys(tmp_path / "keys")).start()
    Sedge(node).run("acl", "allow", "*", "write", "--topic", "t", "--key", "dev/{user}/#")
    words = Sedge(node).command("backup", tmp_path / "backup")[1:]
    done = subprocess.run([release.programs / "sedge", *words], capture_output=True, check=False)
    assert (done.returncode == 0) == (str(release) != "0.2"), done.stderr
