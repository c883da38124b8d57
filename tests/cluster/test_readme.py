"""The commands of the README's quick start, read from the README and run in a copy of a checkout."""

import os
import shutil
import subprocess

from harness import wait_until
from harness.examples import ROOT, make_checkout, promised_lines, shell_blocks
from harness.node import PATIENCE_S, free_base_port


def test_quick_start(tmp_path):
    start_node, *sessions, run_tests = shell_blocks(ROOT / "README.md")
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
        promised = promised_lines(commands)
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
