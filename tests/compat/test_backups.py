"""Every later release restores the backups of earlier ones.

backups/format-N.tar.xz holds a backup, and in expected.json what a mesh has to show after its restore. Release 0.2
wrote formats 1 and 2, and 0.3 format 3. Release 0.4 wrote format-3-of-0.4, which has the fields that it added.
Format 4 has links. To write the sample of a new format, run this file:

    SEDGE_BIN=build/bin PYTHONPATH=tests/cluster python3 tests/compat/test_backups.py N [NAME]
"""

from __future__ import annotations

import json
import sys
import tarfile
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import streams
from backup_support import content, numbered, varied_records
from harness import Client, Keys, Node, Nodes, Sedge
from harness.mosquitto import password_line
from link_support import remote_options
from samples import WRITER_HOSTS, WRITER_PORT, missing_from

SAMPLES = Path(__file__).parent / "backups"
NOWHERE = f"{WRITER_HOSTS['n1']}:{WRITER_PORT}"


def definitions_of(sedge: Sedge) -> dict[str, Any]:
    def fields(rows: list[dict[str, Any]], *names: str) -> list[dict[str, Any]]:
        return [{name: each.get(name) for name in names} for each in rows]

    links = [sedge.json("link", "describe", each["link"]) for each in sedge.json("link", "list")["links"]]
    return {
        "links": fields(links, "link", "remotes", "push", "pull", "as", "keep_until_sent", "created_ms"),
        "entries": fields(sedge.json("zmq", "list")["entries"], "name", "socket", "connect", "topic", "config"),
        "rules": fields(sedge.json("mqtt", "rule", "list")["rules"], "filter", "topic"),
        "expectations": sedge.json("site", "list")["expectations"],
    }


def shown_by(node: Node) -> Any:
    sedge = Sedge(node)
    names = [each["topic"] for each in sedge.json("topic", "list")["topics"]]
    topics = {name: content(sedge, name) for name in names if not name.startswith("__")}
    with Client(node) as client:
        names = [each["group"] for each in streams.request(client, "list_groups")["groups"]]
        described = {name: streams.request(client, "describe_group", group=name) for name in names}
    groups = {
        name: [each["offsets"], each.get("offset_details")] for name, each in described.items() if each["offsets"]
    }
    access = sedge.json("user", "list") | sedge.json("acl", "list")
    return json.loads(json.dumps({"topics": topics, "groups": groups, **access, **definitions_of(sedge)}))


def part_of(actual: Any, expected: Any) -> Any:
    """Leaves out the fields that later releases have added."""
    if isinstance(expected, dict) and isinstance(actual, dict):
        return {key: part_of(actual[key], value) for key, value in expected.items() if key in actual}
    if isinstance(expected, list) and isinstance(actual, list) and len(actual) == len(expected):
        return [part_of(*pair) for pair in zip(actual, expected, strict=True)]
    return actual


@pytest.mark.parametrize("name", sorted(each.name.removesuffix(".tar.xz") for each in SAMPLES.iterdir()))
def test_an_earlier_backup_is_restored(name: str, new_node: Callable[..., Any], tmp_path: Path) -> None:
    with tarfile.open(SAMPLES / f"{name}.tar.xz") as archive:
        archive.extractall(tmp_path)
    sedge = Sedge(node := new_node().start())
    listed = sedge.json("backup", tmp_path / "backup", "--verify")["topics"]
    assert {each["state"] for each in listed} == {"current", "deleted", "replaced"}
    sedge.run("restore", tmp_path / "backup")
    expected = json.loads((tmp_path / "expected.json").read_text())
    assert part_of(shown_by(node), expected) == expected


def back_up_a_history(sedge: Sedge, folder: Path) -> None:
    sedge.run("topic", "create", "varied", "-p", 2, "-c", "retention=30d")
    for codec in ("none", "zstd", "lz4"):
        sedge.run("produce", "varied", "--input", "json", "-z", codec, stdin=varied_records(30))
    for name in ("gaps", "again", "gone"):
        sedge.run("topic", "create", name)
        sedge.run("produce", name, stdin=numbered(0, 10))
    sedge.run("topic", "purge", "gaps", "--before", 3)
    sedge.run("group", "seek", "alarms", "--topic", "varied", "--to", 5)
    sedge.run("user", "add", "sensor", "--out", folder, "--max-connections", 3)
    sedge.run("acl", "allow", "sensor", "write", "--topic", "plant.*")
    sedge.run("user", "add", "dashboard", "--password-stdin", stdin=b"correct horse\n")
    sedge.run("backup", folder / "backup")
    for name in ("again", "gone"):
        sedge.run("topic", "delete", name)
    sedge.run("topic", "create", "again")
    for name in ("gaps", "again"):
        sedge.run("produce", name, stdin=numbered(10, 20))
    sedge.run("topic", "purge", "gaps", "--before", 15)
    assert sedge.run("backup", folder / "backup", ok=False).returncode == 5


def write_what_needs_format_2(node: Node) -> None:
    """Transactions, a compacted topic, other codecs, metadata of commits, and a free name of a group."""
    sedge = Sedge(node)
    sedge.run("topic", "create", streams.TABLE, "-c", "cleanup=compact", "-c", "tombstone_retention=36500d")
    sedge.run("topic", "create", streams.LEDGER, "-p", 2)
    with Client(node) as client:
        for name, identity in streams.write(client, "early").items():
            partitions = [] if name.endswith("in its epoch") else [(streams.LEDGER, 1)]
            streams.Producer(client, name, identity).call("end_transaction", partitions, commit=True, wait=True)
    for codec in ("gzip", "snappy"):
        sedge.run("produce", streams.LEDGER, "-p", 0, "-z", codec, stdin=numbered(0, 20, 100))


def write_what_needs_format_3(sedge: Sedge) -> None:
    sedge.run("acl", "allow", "*", "write", "--topic", "mqtt", "--key", "dev/{user}/#")
    sedge.run("user", "import", "--mosquitto-passwords", "-", stdin=password_line("pump", "correct horse").encode())
    sedge.run("acl", "allow", "pump", "read", "--topic", "mqtt", "--key", "orders/+")


def write_what_0_4_has_added(sedge: Sedge) -> None:
    sedge.run("mqtt", "rule", "add", "plant/#", "plant")
    sedge.run("site", "expect", "oslo*", "--within", "1h")
    sedge.run("zmq", "add", "scanner", "--in", "--socket", "pull", "--connect", f"tcp://{NOWHERE}", "--topic", "scans")


def write_what_needs_format_4(sedge: Sedge, keys: Keys) -> None:
    sedge.run("link", "create", "open", "--remote", NOWHERE, "--push", "varied", "--keep-until-sent", "--no-wait")
    sedge.run("link", "create", "keyed", "--remote", NOWHERE, *remote_options(keys), "--pull", "orders", "--no-wait")


def write_sample(version: int, name: str, folder: Path) -> None:
    nodes = Nodes(folder)
    try:
        source, target = (nodes.make(each).start() for each in ("source", "target"))
        if version >= 2:
            write_what_needs_format_2(source)
        if version >= 3:
            write_what_needs_format_3(Sedge(source))
            write_what_0_4_has_added(Sedge(source))
        if version >= 4:
            write_what_needs_format_4(Sedge(source), Keys(folder / "keys"))
        back_up_a_history(Sedge(source), folder)
        assert (folder / "backup/manifest").read_bytes().startswith(b"sedge-backup %d\n" % version)
        Sedge(target).run("restore", folder / "backup")
        expected, original = shown_by(target), shown_by(source)
        # The backup has records of this topic that the source has purged.
        assert [each["offset"] for each in expected["topics"]["gaps"]["records"]] == [*range(3, 10), *range(15, 20)]
        original["topics"]["gaps"] = expected["topics"]["gaps"]
        assert expected == original, missing_from(expected, original)
    finally:
        nodes.clean_up(show_logs=False)
    (folder / "expected.json").write_text(json.dumps(expected))
    with tarfile.open(SAMPLES / f"{name}.tar.xz", "x:xz") as archive:
        for each in ("backup", "expected.json"):
            archive.add(folder / each, each)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        write_sample(int(sys.argv[1]), (sys.argv[2:] or [f"format-{sys.argv[1]}"])[0], Path(scratch))
