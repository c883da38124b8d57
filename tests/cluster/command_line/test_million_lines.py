"""A million real lines through `sedge produce` and `sedge consume`: equal, and in order for each key."""

import hashlib
import itertools
import subprocess
from collections import defaultdict

import pytest

from harness import Sedge
from harness.real_lines import lines_of_this_machine

LINES = 1_000_000


@pytest.fixture(scope="module")
def lines():
    return list(itertools.islice(lines_of_this_machine(), LINES))


def test_million_lines_come_back_equal(node, tmp_path, lines):
    sedge = Sedge(node)
    given, found = tmp_path / "given", tmp_path / "found"
    given.write_bytes(b"".join(line + b"\n" for _, line in lines))
    sedge.run("topic", "create", "lines")
    with open(given, "rb") as source:
        done = sedge.run("produce", "lines", stdin=source)
    assert f"{LINES} records acknowledged" in done.stderr.decode()
    with open(found, "wb") as out:
        assert sedge.spawn("consume", "lines", "-e", stdout=out).wait(600) == 0
    assert subprocess.run(["cmp", str(given), str(found)], check=False).returncode == 0


def test_keys_keep_their_order_over_partitions(node, tmp_path, lines):
    sedge = Sedge(node)
    given, found = tmp_path / "given", tmp_path / "found"
    given.write_bytes(b"".join(key + b"\t" + line + b"\n" for key, line in lines))
    sedge.run("topic", "create", "keyed", "-p", 6)
    with open(given, "rb") as source:
        done = sedge.run("produce", "keyed", "-K", "\\t", "-z", "lz4", stdin=source)
    assert f"{LINES} records acknowledged" in done.stderr.decode()
    with open(found, "wb") as out:
        assert sedge.spawn("consume", "keyed", "-e", "-f", "%p\\t%k\\t%v\\n", stdout=out).wait(600) == 0

    def digests(pairs):
        by_key = defaultdict(hashlib.md5)
        for key, line in pairs:
            by_key[key].update(line + b"\n")
        return {key: digest.digest() for key, digest in by_key.items()}

    partitions, read = defaultdict(set), []
    with open(found, "rb") as records:
        for record in records:
            partition, key, line = record.rstrip(b"\n").split(b"\t", 2)
            partitions[key].add(partition)
            read.append((key, line))
    assert len(read) == LINES
    assert digests(read) == digests(lines)
    assert all(len(each) == 1 for each in partitions.values()), "a key is in two partitions"
    assert len(set.union(*partitions.values())) == 6
