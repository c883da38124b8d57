"""The commands of docs/guide/security.md, read from the page and run in their order."""

import os
import re
import subprocess
from pathlib import Path

from harness import wait_until
from harness.node import BIN, PATIENCE_S, free_base_port

PAGE = Path(__file__).resolve().parents[3] / "docs/guide/security.md"


def test_commands_of_the_page(tmp_path):
    make_keys, start_node, *sessions = re.findall(r"^```sh\n(.*?)^```$", PAGE.read_text(), re.DOTALL | re.MULTILINE)
    address = f"127.0.0.1:{free_base_port()}"
    environment = {key: value for key, value in os.environ.items() if not key.startswith("SEDGE_")}
    environment |= {"SEDGE_LISTEN": address, "SEDGE_NODES": address, "SEDGE_SEGMENT_BYTES": "16MB"}
    environment["PATH"] = f"{BIN.resolve()}:{environment['PATH']}"
    terminal = {"cwd": tmp_path, "env": environment, "stdin": subprocess.DEVNULL}

    def type_in(commands):
        bash = ["bash", "-e", "-o", "pipefail", "-c", commands]
        done = subprocess.run(bash, capture_output=True, text=True, timeout=PATIENCE_S, **terminal)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    type_in(make_keys)
    log = tmp_path / "node.log"
    with log.open("w") as output:
        node = subprocess.Popen(["bash", "-c", f"exec {start_node}"], stdout=output, stderr=output, **terminal)
    try:
        wait_until(lambda: "ready node=" in log.read_text() or node.poll() is not None, "the node starts")
        assert node.poll() is None, log.read_text()
        commands = "".join(sessions)
        promised = re.findall(r'# prints "([^"]+)"', commands)
        printed = type_in(commands).splitlines()
        assert promised and all(line in printed for line in promised), printed
        node.terminate()
        assert node.wait(PATIENCE_S) == 0
    finally:
        node.kill()
        node.wait()
