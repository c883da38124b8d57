"""The commands of the README's quick start, read from the README and run in a copy of a checkout."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from harness import wait_until
from harness.node import BIN, PATIENCE_S, free_base_port

ROOT = Path(__file__).resolve().parents[2]


def shell_blocks():
    return re.findall(r"^```(?:sh|bash|shell)\n(.*?)^```$", (ROOT / "README.md").read_text(), re.DOTALL | re.MULTILINE)


def make_checkout(folder):
    """The real scripts and programs. Installing packages and building do nothing: the test run has done both."""
    shutil.copytree(ROOT / "scripts", folder / "scripts")
    (folder / "build").mkdir()
    (folder / "build/bin").symlink_to(BIN.resolve())
    (folder / "tools").mkdir()
    for name in ("scripts/setup", "tools/cmake"):
        (folder / name).write_text("#!/bin/sh\n")
        (folder / name).chmod(0o755)


def test_quick_start(tmp_path):
    start_node, *sessions, run_tests = shell_blocks()
    make_checkout(tmp_path)
    address = f"127.0.0.1:{free_base_port()}"
    environment = {key: value for key, value in os.environ.items() if not key.startswith("SEDGE_")}
    environment |= {"SEDGE_LISTEN": address, "SEDGE_NODES": address, "PATH": f"{tmp_path}/tools:{os.environ['PATH']}"}
    terminal = {"cwd": tmp_path, "env": environment, "stdin": subprocess.DEVNULL}

    def type_in(commands):
        bash = ["bash", "-e", "-o", "pipefail", "-c", commands]
        done = subprocess.run(bash, capture_output=True, text=True, timeout=PATIENCE_S, **terminal)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    log = tmp_path / "node.log"
    with log.open("w") as output:
        node = subprocess.Popen(["bash", "-c", f"exec {start_node}"], stdout=output, stderr=output, **terminal)
    try:
        wait_until(lambda: "\nready node=" in log.read_text() or node.poll() is not None, "the node starts")
        assert node.poll() is None, log.read_text()
        commands = "".join(sessions)
        promised = re.findall(r'# prints "([^"]+)"', commands)
        assert promised and "sedge produce" in commands and "sedge consume" in commands
        printed = type_in(commands).splitlines()
        assert all(line in printed for line in promised), printed
        node.terminate()
        assert node.wait(PATIENCE_S) == 0
    finally:
        node.kill()
        node.wait()
        shutil.rmtree(tmp_path / "build/data", ignore_errors=True)

    # The last block runs this very test, so the test only asks it for help.
    assert "--sanitizers" in type_in(f"{run_tests.strip()} --help")
