"""The shell examples of the README and the guide, and a reader who types them."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from .node import BIN, PATIENCE_S, wait_until

ROOT = Path(__file__).resolve().parents[3]


def shell_blocks(page):
    """Blocks without a language count too, so that none escapes the tests."""
    blocks = re.findall(r"^ *```(\w*)\n(.*?)^ *```$", page.read_text(), re.DOTALL | re.MULTILINE)
    return [text for language, text in blocks if language in ("", "sh", "bash", "shell", "console")]


def promised_lines(commands):
    return re.findall(r'# prints "([^"]+)"', commands)


def make_checkout(folder):
    """The real scripts and programs. Installing packages and building do nothing: the test run has done both."""
    shutil.copytree(ROOT / "scripts", folder / "scripts")
    (folder / "client").symlink_to(ROOT / "client")
    (folder / "build").mkdir()
    (folder / "build/bin").symlink_to(BIN.resolve())
    (folder / "tools").mkdir()
    for name in ("scripts/setup", "tools/cmake"):
        (folder / name).write_text("#!/bin/sh\n")
        (folder / name).chmod(0o755)


class Reader:
    """Types `scripts/run` in a first terminal, each `sedged` in a new one, and all else in a second terminal."""

    def __init__(self, folder):
        make_checkout(folder)
        self.folder = folder
        self.environment = {
            "PATH": f"{folder}/tools:{Path(sys.executable).parent}:{os.environ['PATH']}",
            "HOME": str(folder),
            "PYTHONPATH": str(ROOT / "client/python"),
            "PYTHONDONTWRITEBYTECODE": "1",
            "SEDGE_CONFIG": "/dev/null",  # not that of a node installed here
            "SEDGE_SEGMENT_BYTES": "16MB",
        }
        self.terminals = []
        self.node = None
        self.shell, self.screen = self._open_terminal("bash -e -o pipefail")

    def type_in(self, block):
        if block.startswith("scripts/run"):
            if self.node:
                self.node.send_signal(signal.SIGINT)
                assert self.node.wait(PATIENCE_S) == 0
            self.node = self._start_node(block)
        elif block.startswith("build/bin/sedged"):
            for command in block.splitlines():
                self._start_node(command)
        else:
            self._run(block)

    def clean_up(self):
        for terminal in self.terminals:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(terminal.pid, signal.SIGKILL)
            terminal.communicate()
        shutil.rmtree(self.folder / "build", ignore_errors=True)

    def _open_terminal(self, command):
        screen = self.folder / f"terminal{len(self.terminals)}.txt"
        with screen.open("ab") as output:
            streams = {"stdin": subprocess.PIPE, "stdout": output, "stderr": output, "bufsize": 0}
            bash = ["bash", "-c", f"exec {command}"]
            terminal = subprocess.Popen(bash, cwd=self.folder, env=self.environment, start_new_session=True, **streams)
        self.terminals.append(terminal)
        return terminal, screen

    def _start_node(self, command):
        node, screen = self._open_terminal(command)
        wait_until(lambda: "ready node=" in screen.read_text() or node.poll() is not None, command)
        assert node.poll() is None, command + screen.read_text()
        return node

    def _run(self, block):
        end = "end of the example"
        self.screen.write_text("")
        self.shell.stdin.write(f"{{\n{block}}} </dev/null\necho {end}\n".encode())
        wait_until(lambda: end in self.screen.read_text() or self.shell.poll() is not None, block)
        printed = self.screen.read_text()
        assert self.shell.poll() is None, block + printed
        assert set(promised_lines(block)) <= set(printed.splitlines()), block + printed
