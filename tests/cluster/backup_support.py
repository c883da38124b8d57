"""What the tests of backups share: a mesh's whole content as one value, and access to a manifest."""

from __future__ import annotations

import base64
import json
import struct
from pathlib import Path
from typing import Any

import msgpack

from harness import Sedge
from harness.batch import crc32c

FIRST_LINE = b"sedge-backup 4\n"


def records(sedge: Sedge, topic: str) -> list[dict[str, Any]]:
    """Partition, offset, timestamp, key, value and headers of every record. Lost ranges are passed over."""
    lines = sedge.run("--json", "consume", topic, "-e", ok=False).stdout.splitlines()
    return sorted(map(json.loads, lines), key=lambda each: (each["partition"], each["offset"]))


def ranges(sedge: Sedge, topic: str) -> list[tuple[int, int]]:
    return [(each["start"], each["end"]) for each in sedge.json("topic", "describe", topic)["partitions"]]


def group_offsets(sedge: Sedge, group: str) -> dict[tuple[str, int], int]:
    described = sedge.json("group", "describe", group)["partitions"]
    return {(each["topic"], each["partition"]): each["committed"] for each in described}


def content(sedge: Sedge, topic: str) -> dict[str, Any]:
    config = sedge.json("topic", "describe", topic)["config"]
    return {"config": config, "ranges": ranges(sedge, topic), "records": records(sedge, topic)}


def numbered(first: int, end: int, size_bytes: int = 0) -> bytes:
    return b"".join(f"{number}".ljust(size_bytes, ".").encode() + b"\n" for number in range(first, end))


def varied_records(count: int) -> bytes:
    """For `produce --input json`: missing and empty keys and values, binary values, headers, and unordered times."""
    lines = []
    for number in range(count):
        record: dict[str, Any] = {"timestamp_ms": 1_600_000_000_000 + number * 7919 % 1000}
        record["key"] = [f"k{number}", "", None][number % 3]
        if number % 5 == 0:
            record["value_base64"] = base64.b64encode(bytes([0, 255, number % 256])).decode()
        else:
            record["value"] = None if number % 3 == 0 else f"Grüße {number}"
        if number % 4 == 0:
            record["headers"] = {"unit": "°C", "empty": ""}
        lines.append(json.dumps(record))
    return "\n".join(lines).encode()


def failure(sedge: Sedge, code: int, *words: object) -> str:
    done = sedge.run(*words, ok=False)
    assert done.returncode == code, done.stderr.decode()
    return str(done.stderr.decode())


def read_manifest(backup: Path) -> Any:
    """An independent reader of the format in docs/design/backup.md."""
    data = (backup / "manifest").read_bytes()
    assert data.startswith(FIRST_LINE) and struct.pack("<I", crc32c(data[:-4])) == data[-4:]
    return msgpack.unpackb(data[len(FIRST_LINE) : -4])


def write_manifest(backup: Path, manifest: Any, first_line: bytes = FIRST_LINE) -> None:
    data = first_line + msgpack.packb(manifest)
    (backup / "manifest").write_bytes(data + struct.pack("<I", crc32c(data)))
