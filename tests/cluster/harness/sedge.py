"""The command line as users run it."""

import json
import os
import subprocess

from .keys import keys_for
from .node import BIN, PATIENCE_S


class Sedge:
    def __init__(self, *nodes, timeout=None, keys=None):
        self.keys = keys_for(nodes[0] if nodes else None, keys)
        self.nodes = ",".join(node.address for node in nodes)
        self.timeout = timeout or f"{PATIENCE_S}s"

    def command(self, *words):
        keys = self.keys.client_options() if self.keys else []
        return [str(BIN / "sedge"), "-n", self.nodes, "--timeout", self.timeout, *keys, *map(str, words)]

    def run(self, *words, stdin=b"", ok=True):
        """Runs one command to its end; checks that it succeeded unless ok=False. stdin: bytes, or an open file."""
        given = {"stdin": stdin} if hasattr(stdin, "fileno") else {"input": stdin}
        done = subprocess.run(self.command(*words), capture_output=True, timeout=PATIENCE_S * 2, env=self._environment(),
                              check=False, **given)
        if ok:
            assert done.returncode == 0, f"sedge {' '.join(map(str, words))}: exit {done.returncode}\n{done.stderr.decode()}"
        return done

    def json(self, *words):
        return json.loads(self.run("--json", *words).stdout)

    def health(self):
        """`cluster health`, whether it is good or bad."""
        return json.loads(self.run("--json", "cluster", "health", ok=False).stdout)

    def advice(self, kind):
        """What `cluster health` says of the first problem of that kind; None if there is none."""
        return next((each["message"] for each in self.health()["problems"] if each["kind"] == kind), None)

    def lines(self, *words):
        return self.run(*words).stdout.decode().splitlines()

    def spawn(self, *words, **pipes):
        return subprocess.Popen(self.command(*words), env=self._environment(), **pipes)

    @staticmethod
    def _environment():
        return {key: value for key, value in os.environ.items() if not key.startswith("SEDGE_")}
