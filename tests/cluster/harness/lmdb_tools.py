"""Reads a node's segments as others would: with LMDB's tools, and with the program in docs/design/storage.md."""

import ast
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from .node import PATIENCE_S, wait_until

STORAGE_PAGE = Path(__file__).resolve().parents[3] / "docs/design/storage.md"


def is_rewritten(node):
    try:
        return node.metrics().get("sedge_journal_non_lmdb_segments") == 0
    except OSError:
        return False


def wait_rewritten(node):
    wait_until(lambda: is_rewritten(node), "all sealed segments to be LMDB files")


def run_tool(segment, *words):
    """Runs on a copy, because the tools create a lock file."""
    with tempfile.TemporaryDirectory() as folder:
        copy = shutil.copy(segment, folder)
        output = subprocess.DEVNULL if words[0] == "mdb_dump" else subprocess.PIPE
        command = [*words, "-n", copy]
        return subprocess.run(command, stdout=output, stderr=subprocess.PIPE, timeout=PATIENCE_S, check=False)


def check_segments_are_lmdb(node):
    segments = sorted(node.data.glob("journal/*.seg"))
    assert segments
    for segment in segments:
        assert run_tool(segment, "mdb_dump").returncode == 0, segment.name
        listed = run_tool(segment, "mdb_stat", "-a").stdout
        assert re.findall(rb"Status of (\w+)", listed) == [b"Main", b"index", b"meta", b"topics"], segment.name


def run_documented_reader(node, topic):
    (program,) = re.findall(r"```python\n(.*?)```", STORAGE_PAGE.read_text(), re.DOTALL)
    command = [sys.executable, "-c", program, str(node.data), topic]
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)


def read_with_lmdb(node, topic):
    """(partition, offset, key, value) for each record that the documented program prints."""
    done = run_documented_reader(node, topic)
    assert done.returncode == 0, done.stderr
    return [tuple(map(ast.literal_eval, line.split("\t"))) for line in done.stdout.splitlines()]
