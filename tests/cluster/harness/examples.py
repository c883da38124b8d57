"""The shell examples of the README and the guide, and a reader who types them.

A comment after a command promises what the reader sees of it, on stdout and stderr together:

    # prints "a"               this line, and nothing else
    # prints "a", "b" and "c"  these lines in this order, and nothing else
    # prints nothing
    # among its lines: "a"     this whole line, and at least one other
"""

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
DEFAULT_PORT = "7701"
PROMISE = re.compile(r'# (prints|among its lines:) (nothing|"[^"]+"(?:(?:,| and) "[^"]+")*)')


def shell_blocks(page):
    """Blocks without a language count too, so that none escapes the tests."""
    blocks = re.findall(r"^ *```(\w*)\n(.*?)^ *```$", page.read_text(), re.DOTALL | re.MULTILINE)
    return [text for language, text in blocks if language in ("", "sh", "bash", "shell", "console")]


def promised_lines(commands):
    return [line for _, quoted in PROMISE.findall(commands) for line in re.findall(r'"([^"]+)"', quoted)]


def keeps_promise(command, printed):
    """Whether the output of one command is what its comment says. A command without a promise may print anything."""
    promise = PROMISE.search(command)
    if not promise:
        return True
    promised, lines = promised_lines(command), printed.splitlines()
    if promise[1] == "prints":
        return lines == promised
    return set(promised) <= set(lines) and len(lines) > len(promised)


def commands_of(block):
    """Splits a block where bash would prompt anew. A line with only a comment belongs to the command before it."""
    commands, unfinished = [], ""
    for line in block.splitlines(keepends=True):
        if not unfinished and line.strip()[:1] in ("", "#"):
            if commands:
                commands[-1] += line
            continue
        unfinished += line
        if _is_complete(unfinished):
            commands.append(unfinished)
            unfinished = ""
    assert not unfinished, f"the block ends within a command: {unfinished}"
    return commands


def _is_complete(command):
    if command.endswith("\\\n"):
        return False
    # An unfinished here-document is only a warning, so the exit code does not tell.
    return not subprocess.run(["bash", "-n"], input=command, capture_output=True, text=True).stderr


def starts_node(command):
    return command.split()[0] == "sedged" and not re.search(r"--(check|help|version|new-identity)\b", command)


def client_port(node_command):
    port = re.search(r"--listen[ =]\S+:(\d+)", node_command)
    return port[1] if port else DEFAULT_PORT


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
    """Has the installed programs and a copy of the examples, but no checkout.

    Types each `sedged` into a terminal of its own, and all other commands into one shell.
    """

    def __init__(self, folder):
        self.folder = folder / "home"
        self.screens = folder / "screens"
        self.screens.mkdir()
        built = shutil.ignore_patterns("node_modules", "target")
        shutil.copytree(ROOT / "client/examples", self.folder / "examples", ignore=built)
        self.environment = {
            "PATH": f"{BIN.resolve()}:{Path(sys.executable).parent}:{os.environ['PATH']}",
            "HOME": str(self.folder),
            "PYTHONPATH": str(ROOT / "client/python"),
            "PYTHONDONTWRITEBYTECODE": "1",
            "SEDGE_CONFIG": "/dev/null",  # not that of a node installed here
            "SEDGE_SEGMENT_BYTES": "16MB",
            "SEDGE_DATA_IN_MEMORY": "true",  # a temporary folder may be on tmpfs
        }
        self.terminals = []
        self.nodes = {}  # by client port
        self.in_background = []  # (command, screen)
        self.shell, self.shell_screen = self._open_terminal("bash -e -o pipefail")

    def follow(self, blocks):
        """Types a page from top to bottom. A node is running already, unless the page begins by starting that one."""
        first = commands_of(blocks[0])[0]
        if not (starts_node(first) and client_port(first) == DEFAULT_PORT):
            self.type_in("sedged --data trial-data\n")
        for block in blocks:
            self.type_in(block)
        self.wait_for_background_output()

    def type_in(self, block):
        for command in commands_of(block):
            if starts_node(command):
                self._start_node(command)
            else:
                self._run(command)

    def wait_for_background_output(self):
        """A command that ends with `&` may keep its promise at any later time."""
        wait_until(
            lambda: all(keeps_promise(command, screen.read_text()) for command, screen in self.in_background),
            f"the output of {self.in_background}",
        )

    def clean_up(self):
        for terminal in self.terminals:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(terminal.pid, signal.SIGKILL)
            terminal.communicate()
        shutil.rmtree(self.folder, ignore_errors=True)  # the nodes' preallocated segments are large

    def _new_screen(self):
        screen = self.screens / f"{len(os.listdir(self.screens))}.txt"
        screen.touch()
        return screen

    def _open_terminal(self, command):
        screen = self._new_screen()
        with screen.open("ab") as output:
            streams = {"stdin": subprocess.PIPE, "stdout": output, "stderr": output, "bufsize": 0}
            bash = ["bash", "-c", f"exec {command}"]
            terminal = subprocess.Popen(bash, cwd=self.folder, env=self.environment, start_new_session=True, **streams)
        self.terminals.append(terminal)
        return terminal, screen

    def _start_node(self, command):
        port = client_port(command)
        if earlier := self.nodes.pop(port, None):
            earlier.send_signal(signal.SIGINT)
            assert earlier.wait(PATIENCE_S) == 0
        node, screen = self._open_terminal(command)
        wait_until(lambda: "ready node=" in screen.read_text() or node.poll() is not None, command)
        assert node.poll() is None, command + screen.read_text()
        self.nodes[port] = node

    def _run(self, command):
        screen = self._new_screen()
        end = f"end of {screen.name}"
        # `bash -e` goes on after a failure before `&&`, so the status is checked as well.
        self.shell.stdin.write(f"{{\n{command}}} </dev/null >>'{screen}' 2>&1\n[ $? = 0 ]\necho {end}\n".encode())
        wait_until(lambda: end in self.shell_screen.read_text() or self.shell.poll() is not None, command)
        printed = screen.read_text()
        assert self.shell.poll() is None, command + printed
        if re.search(r"(?<!&)&\s*(#.*\s*)*\Z", command):
            self.in_background.append((command, screen))
        else:
            assert keeps_promise(command, printed), command + printed
