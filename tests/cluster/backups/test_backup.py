"""`sedge backup` and `sedge restore` between two single nodes: continuing, bad backups, and refusals."""

from __future__ import annotations

import fcntl
import itertools
import os
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from backup_support import (
    content,
    failure,
    group_offsets,
    numbered,
    ranges,
    read_manifest,
    records,
    varied_records,
    write_manifest,
)
from harness import Client, Mesh, Nodes, Sedge, wait_until
from harness.batch import batch
from harness.client import RequestFailed

NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def two_nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Any]]:
    nodes = Nodes(tmp_path_factory.mktemp("nodes"))
    try:
        yield [nodes.make(name).start() for name in ("source", "target")]
    finally:
        nodes.clean_up()


@pytest.fixture
def source(two_nodes: list[Any]) -> Sedge:
    return Sedge(two_nodes[0])


@pytest.fixture
def target(two_nodes: list[Any]) -> Sedge:
    return Sedge(two_nodes[1])


@pytest.fixture
def topic(source: Sedge) -> str:
    """A new topic with the records 0 to 99, in one batch."""
    name = f"topic{next(NUMBERS)}"
    source.run("topic", "create", name)
    source.run("produce", name, stdin=numbered(0, 100))
    return name


@pytest.fixture
def backup(source: Sedge, topic: str, tmp_path: Path) -> Path:
    source.run("backup", tmp_path / "backup", "--topic", topic)
    return tmp_path / "backup"


def topic_names(sedge: Sedge) -> list[str]:
    return [each["topic"] for each in sedge.json("topic", "list")["topics"]]


# --- Continuing ---


def test_a_continued_backup_copies_only_what_is_new(source: Sedge, target: Sedge, topic: str, backup: Path) -> None:
    before = source.json("backup", backup, "--topic", topic)
    assert before["copied_bytes"] == 0 and before["records"] == 100
    # An interrupted run leaves bytes that the manifest does not list.
    with open(backup / "records" / "1-0-0.batches", "ab") as file:
        file.write(b"half a batch")
    (backup / "manifest.new").write_bytes(b"half a manifest")
    source.run("backup", backup, "--verify")

    source.run("topic", "alter", topic, "partitions=3", "retention=30d")
    source.run("produce", topic, "--input", "json", "-z", "zstd", stdin=varied_records(300))
    after = source.json("backup", backup, "--topic", topic)
    assert after["records"] == 400 and after["copied_bytes"] == after["bytes"] - before["bytes"]
    target.run("restore", backup)
    assert content(target, topic) == content(source, topic)


def test_a_start_inside_a_batch_is_kept_and_purged_records_stay_out(
    source: Sedge, target: Sedge, topic: str, tmp_path: Path
) -> None:
    source.run("topic", "purge", topic, "--before", 42)
    source.run("backup", tmp_path / "b", "--topic", topic)
    target.run("restore", tmp_path / "b")
    assert ranges(target, topic) == [(42, 100)]
    assert content(target, topic) == content(source, topic)


def test_records_that_went_before_they_were_copied_are_reported_and_stay_a_gap(
    source: Sedge, target: Sedge, two_nodes: list[Any], topic: str, backup: Path
) -> None:
    source.run("produce", topic, stdin=numbered(100, 200))
    source.run("topic", "purge", topic, "--before", 150)
    assert "offsets 100 to 149 are missing" in failure(source, 5, "backup", backup, "--topic", topic)
    source.run("backup", backup, "--topic", topic)
    assert b"no records for offsets 100 to 149" in target.run("restore", backup).stderr

    expected = [(number, str(number)) for number in [*range(100), *range(150, 200)]]
    for _ in ("from memory", "from the disk"):
        assert [(each["offset"], each["value"]) for each in records(target, topic)] == expected
        two_nodes[1].restart()
    again = backup.parent / "again"
    assert "offsets 100 to 149 are missing" in failure(target, 5, "backup", again, "--topic", topic)
    assert read_manifest(again)["copies"][0]["partitions"][0]["gaps"] == [[100, 150]]


def test_a_partition_that_was_empty_reports_missed_records_too(source: Sedge, tmp_path: Path) -> None:
    source.run("topic", "create", "quiet")
    source.run("backup", tmp_path, "--topic", "quiet")
    source.run("produce", "quiet", stdin=numbered(0, 10))
    source.run("topic", "purge", "quiet")
    assert "offsets 0 to 9 are missing" in failure(source, 5, "backup", tmp_path, "--topic", "quiet")


def test_offsets_beyond_32_bits_are_kept(
    source: Sedge, target: Sedge, two_nodes: list[Any], topic: str, tmp_path: Path
) -> None:
    with Client(two_nodes[0]) as client:
        for start in (100, 2**32):
            client.request("skip_offsets", topic=topic, partition=0, **{"from": start, "to": start + 2**32 - 100})
    source.run("topic", "purge", topic)
    source.run("produce", topic, stdin=b"far\n")
    source.run("backup", tmp_path / "b", "--topic", topic)
    target.run("restore", tmp_path / "b")
    assert ranges(target, topic) == [(2**33 - 100, 2**33 - 99)]
    assert content(target, topic) == content(source, topic)


def test_a_deleted_topic_and_its_successor_are_both_kept(
    source: Sedge, target: Sedge, topic: str, backup: Path
) -> None:
    first = content(source, topic)
    source.run("topic", "delete", topic)
    source.run("topic", "create", topic + ".other")
    assert b"no longer in the mesh" in source.run("backup", backup, "--topic", topic + "*").stderr
    assert b"is left out" in target.run("restore", backup).stderr
    assert topic not in topic_names(target)
    target.run("restore", backup, "--topic", topic)
    assert content(target, topic) == first

    source.run("topic", "create", topic, "-p", 2)
    source.run("produce", topic, stdin=b"new\n")
    assert b"--copy 1" in source.run("backup", backup, "--topic", topic).stderr
    for words, expected in ((["--topic", topic], content(source, topic)), (["--copy", "1"], first)):
        target.run("topic", "delete", topic)
        target.run("restore", backup, *words)
        assert content(target, topic) == expected


@pytest.mark.parametrize("regrown", [5, 50])
def test_a_truncated_log_never_mixes_with_its_former_records(
    new_node: Callable[..., Any], target: Sedge, tmp_path: Path, regrown: int
) -> None:
    node, name = new_node().start(), f"truncated{regrown}"
    source = Sedge(node)
    source.run("topic", "create", name)
    source.run("produce", name, stdin=numbered(0, 10))
    node.stop()
    subprocess.run(["cp", "-a", "--sparse=always", node.data, tmp_path / "earlier"], check=True)
    node.start()
    source.run("produce", name, stdin=numbered(10, 30))
    source.run("backup", tmp_path / "b")
    node.stop()
    shutil.rmtree(node.data)
    (tmp_path / "earlier").rename(node.data)
    node.start()
    source.run("produce", name, stdin=numbered(1000, 1000 + regrown))

    assert b"has lost records that the backup has" in source.run("backup", tmp_path / "b").stderr
    assert [each["records"] for each in source.json("backup", tmp_path / "b", "--verify")["topics"]] == [
        30,
        10 + regrown,
    ]
    target.run("restore", tmp_path / "b")
    assert content(target, name) == content(source, name)


def test_a_group_is_never_ahead_of_the_records(
    source: Sedge, target: Sedge, two_nodes: list[Any], topic: str, backup: Path
) -> None:
    source.run("group", "seek", "behind", "--topic", topic, "--to", 40)
    with Client(two_nodes[0]) as client:
        client.request("commit_offsets", group="ahead", offsets=[[topic, 0, 5000, 0]])
    source.run("backup", backup, "--topic", topic)
    target.run("restore", backup)
    assert group_offsets(target, "ahead")[topic, 0] == 100
    assert target.lines("consume", topic, "-g", "behind", "-e") == [str(number) for number in range(40, 100)]


# --- Bad backups ---


def cut(path: Path, size_bytes: int) -> None:
    os.truncate(path, path.stat().st_size - size_bytes)


def flip(path: Path) -> None:
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)


def link_elsewhere(path: Path) -> None:
    outside = path.parents[2] / "outside"
    path.rename(outside)
    path.symlink_to(outside)


def make_pipe(path: Path) -> None:
    path.unlink()
    os.mkfifo(path)


def edit_copy(backup: Path, **fields: object) -> None:
    manifest = read_manifest(backup)
    manifest["copies"][0].update(fields)
    write_manifest(backup, manifest)


BATCHES = "records/1-0-0.batches"
SPOILERS: dict[str, tuple[Callable[[Path], object], str]] = {
    "no manifest": (lambda b: (b / "manifest").unlink(), "is not a Sedge backup"),
    "another program's manifest": (lambda b: (b / "manifest").write_text("{}\n"), "not that of a Sedge backup"),
    "empty manifest": (lambda b: (b / "manifest").write_text(""), "is truncated"),
    "truncated manifest": (lambda b: cut(b / "manifest", 9), "truncated or damaged"),
    "damaged manifest": (lambda b: flip(b / "manifest"), "truncated or damaged"),
    "newer format": (lambda b: write_manifest(b, read_manifest(b), b"sedge-backup 5\n"), "use a newer sedge"),
    "a name that is a path": (lambda b: edit_copy(b, name="../../x"), "is malformed"),
    "unfinished": (lambda b: edit_copy(b, finished_ms=0), "is unfinished"),
    "missing records": (lambda b: (b / BATCHES).unlink(), "No such file"),
    "truncated records": (lambda b: cut(b / BATCHES, 1), "is truncated"),
    "damaged records": (lambda b: flip(b / BATCHES), "does not match its checksum"),
    "a link that leaves the directory": (lambda b: link_elsewhere(b / BATCHES), "is a symbolic link"),
    "a pipe": (lambda b: make_pipe(b / BATCHES), "not a regular file"),
}


def test_a_bad_backup_fails_verification_and_changes_nothing(target: Sedge, topic: str, backup: Path) -> None:
    without_mesh = Sedge()
    without_mesh.nodes = "ipc://nobody"  # relative, because the path of a socket has at most 107 bytes
    assert without_mesh.json("backup", backup, "--verify")["records"] == 100
    for name, (spoil, reason) in SPOILERS.items():
        spoiled = shutil.copytree(backup, backup.parent / name / "backup")
        spoil(spoiled)
        assert reason in failure(without_mesh, 1, "backup", spoiled, "--verify"), name
        assert reason in failure(target, 1, "restore", spoiled), name
    assert topic not in topic_names(target)


def test_a_backup_continues_only_its_own(
    source: Sedge, target: Sedge, topic: str, backup: Path, tmp_path: Path
) -> None:
    before = (backup / "manifest").read_bytes()
    assert "another mesh" in failure(target, 1, "backup", backup)
    assert "neither empty nor a Sedge backup" in failure(source, 1, "backup", tmp_path)
    assert f"did you mean '{topic}'" in failure(source, 1, "backup", backup, "--topic", topic + "x")
    lock = os.open(backup, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_SH)
    assert "another backup or restore" in failure(source, 1, "backup", backup)
    os.close(lock)
    cut(backup / BATCHES, 1)
    assert "is truncated" in failure(source, 1, "backup", backup)
    assert (backup / "manifest").read_bytes() == before


def test_a_full_disk_leaves_a_backup_that_can_be_continued(
    source: Sedge, target: Sedge, topic: str, new_small_disk: Callable[[int], Any], tmp_path: Path
) -> None:
    small = Path(new_small_disk(1).path) / "backup"
    source.run("produce", topic, stdin=numbered(100, 3000, 1000))
    assert "No space left" in failure(source, 5, "backup", small, "--topic", topic)
    assert "is unfinished" in failure(target, 1, "restore", small)
    moved = shutil.copytree(small, tmp_path / "moved")
    source.run("backup", moved, "--topic", topic)
    target.run("restore", moved)
    assert content(target, topic) == content(source, topic)


def test_a_finished_backup_survives_a_power_cut(source: Sedge, topic: str, powerfs: Any) -> None:
    for count in (100, 200):
        source.run("backup", powerfs.mountpoint / "new" / "backup", "--topic", topic)
        powerfs.cut("drop", count)
        assert source.json("backup", powerfs.mountpoint / "new" / "backup", "--verify")["records"] == count
        source.run("produce", topic, stdin=numbered(count, count + 100))


# --- The mesh that is restored into ---


def test_a_topic_with_records_is_refused_even_if_they_are_the_same(
    source: Sedge, target: Sedge, topic: str, backup: Path
) -> None:
    source.run("topic", "create", "a-" + topic)
    source.run("backup", backup, "--topic", "*" + topic)
    assert "already has records" in failure(source, 1, "restore", backup)
    target.run("topic", "create", topic, "-p", 2)
    assert "exists with 2 partitions" in failure(target, 1, "restore", backup)
    target.run("produce", topic, stdin=b"mine\n")
    assert "already has records" in failure(target, 1, "restore", backup)
    assert "a-" + topic not in topic_names(target)

    target.run("topic", "delete", topic)
    assert "the mesh has 1 node" in failure(target, 1, "restore", backup, "-r", 2)
    assert "retention=soon" in failure(target, 1, "restore", backup, "-c", "retention=soon")
    assert "a-" + topic not in topic_names(target)
    target.run("topic", "create", topic)
    target.run("restore", backup)
    assert "already has records" in failure(target, 1, "restore", backup)
    assert content(target, topic) == content(source, topic)


def test_a_group_with_members_is_refused(source: Sedge, target: Sedge, topic: str, backup: Path) -> None:
    source.run("group", "seek", topic, "--topic", topic, "--to", 40)
    source.run("backup", backup, "--topic", topic)
    target.run("topic", "create", topic)
    with target.spawn("consume", topic, "-g", topic, stdout=subprocess.DEVNULL) as member:
        try:
            wait_until(
                lambda: b'"member"' in target.run("--json", "group", "describe", topic, ok=False).stdout, "a member"
            )
            assert "has members" in failure(target, 1, "restore", backup)
            target.run("restore", backup, "--no-groups")
        finally:
            member.terminate()


def test_lowered_limits_cost_no_records_unasked(source: Sedge, target: Sedge, topic: str, backup: Path) -> None:
    for first in range(100, 300, 20):
        source.run("produce", topic, stdin=numbered(first, first + 20, 3000))
    source.run("backup", backup, "--topic", topic)
    expected = records(source, topic)
    source.run("topic", "alter", topic, "max_batch_bytes=1KB", "retention_bytes=64KB")
    source.run("backup", backup, "--topic", topic)

    assert "would delete the oldest records at once" in failure(target, 1, "restore", backup)
    target.run("restore", backup, "-c", "retention_bytes=-1")
    assert records(target, topic) == expected
    assert target.json("topic", "describe", topic)["config"]["max_batch_bytes"] == "1KB"


def test_a_setting_that_fits_only_some_topics_creates_none(new_node: Any, tmp_path: Path) -> None:
    sedge = Sedge(*Mesh(new_node, 2).start().nodes)
    for name, replicas in [("a", 2), ("b", 1)]:
        sedge.run("topic", "create", name, "-r", replicas)
    sedge.run("backup", tmp_path / "backup")
    for name in "ab":
        sedge.run("topic", "delete", name)
    assert "cannot have min_insync=2" in failure(sedge, 1, "restore", tmp_path / "backup", "-c", "min_insync=2")
    assert not {"a", "b"} & set(topic_names(sedge))


def test_records_that_a_small_disk_drops_are_reported(source: Sedge, topic: str, new_node: Any, tmp_path: Path) -> None:
    source.run("topic", "create", f"{topic}.large")
    source.run("produce", f"{topic}.large", stdin=numbered(0, 800, 100_000))
    source.run("backup", tmp_path / "backup", "--topic", topic, "--topic", f"{topic}.large")
    small = new_node(options=["--max-disk", "64MB", "--when-full", "drop-oldest"]).start()
    assert f"'{topic}', partition 0: the mesh has already deleted" in failure(
        Sedge(small), 5, "restore", tmp_path / "backup"
    )


def test_a_record_above_the_lowered_batch_size_is_restored(
    source: Sedge, target: Sedge, topic: str, backup: Path
) -> None:
    source.run("topic", "alter", topic, "max_batch_bytes=4MB")
    source.run("produce", topic, stdin=numbered(100, 101, 3_000_000))
    source.run("topic", "alter", topic, "max_batch_bytes=1MB")
    source.run("backup", backup, "--topic", topic)
    target.run("restore", backup)
    assert content(target, topic) == content(source, topic)


def test_a_batch_or_a_skip_at_another_offset_stores_nothing(two_nodes: list[Any], source: Sedge, topic: str) -> None:
    with Client(two_nodes[0]) as client:

        def error_of(api: str, body: bytes | None = None, **fields: object) -> str:
            with pytest.raises(RequestFailed) as failed:
                client.request(api, body, **{"topic": topic, "partition": 0, **fields})
            return str(failed.value.error)

        assert error_of("produce", batch([b"x"]), at_offset=99) == "offset_out_of_range"
        assert error_of("produce", value=b"x", at_offset=100) == "bad_request"
        assert error_of("skip_offsets", **{"from": 99, "to": 200}) == "offset_out_of_range"
        assert error_of("skip_offsets", **{"from": 100, "to": 99}) == "bad_request"
        assert error_of("skip_offsets", **{"from": 100, "to": 2**33}) == "bad_request"
        assert ranges(source, topic) == [(0, 100)]
        for _ in range(2):
            skipped = client.request("skip_offsets", topic=topic, partition=0, **{"from": 100, "to": 200})
            assert skipped.fields["offset"] == 200
        assert client.request("produce", batch([b"x"]), topic=topic, partition=0, at_offset=200).fields["offset"] == 200
