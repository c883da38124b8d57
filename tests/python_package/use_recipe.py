"""Runs the pandas and DuckDB recipe of the manual. scripts/test_python_install calls this."""

import os
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / name) for name in ("scripts", "scripts/benchmarks")]
from bench_node import Node  # noqa: E402


def block_with(page, text):
    blocks = re.findall(r"^```\w+\n(.*?)^```$", (ROOT / page).read_text(), re.DOTALL | re.MULTILINE)
    return next(block for block in blocks if text in block)


programs, folder = Path(os.environ["SEDGE_BIN"]).resolve(), sys.argv[1]
commands = block_with("docs/reference/recipes.md", "> rooms.jsonl")
with Node(programs, folder, "--segment-bytes", "16MB", "--data-in-memory", "true") as node:
    environment = {"PATH": f"{programs}:{os.environ['PATH']}", "SEDGE_NODES": node.address}
    subprocess.check_output(["bash", "-e", "-c", commands], cwd=folder, env=environment, timeout=300)

recipe = block_with("docs/reference/recipes.md", "import pandas")
printed = subprocess.check_output([sys.executable, "-c", recipe], cwd=folder, text=True, timeout=300).splitlines()
assert printed and printed == re.findall(r'# prints "([^"]+)"', recipe), printed
print("the recipe works")
