"""A sedged of our own: started on free ports of 127.0.0.1, waited for, stopped, killed, started again."""

import http.client
import os
import select
import shutil
import signal
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "scripts"))
from free_ports import free_base_port

BIN = Path(os.environ.get("SEDGE_BIN", Path(__file__).resolve().parents[3] / "build" / "bin"))

# Long enough for sanitizers on a loaded machine; nothing waits this long when all is well.
PATIENCE_S = int(os.environ.get("SEDGE_TEST_PATIENCE_S", "120"))


def wait_until(condition, what, timeout_s=PATIENCE_S):
    """Returns the first true value of condition(); fails with `what` if there is none in time."""
    deadline = time.monotonic() + timeout_s
    pause = threading.Event()
    while True:
        value = condition()
        if value:
            return value
        assert time.monotonic() < deadline, f"waited {timeout_s} s in vain: {what}"
        pause.wait(0.02)


class Node:
    def __init__(self, data, options=(), port=None, environment=None, keys=None):
        self.data = Path(data)
        self.options = list(options)
        self.keys = keys  # a Keys, which clients of this node use too; may change between starts
        self.port = port or free_base_port()
        self.address = f"127.0.0.1:{self.port}"
        self.environment = {key: value for key, value in os.environ.items() if not key.startswith("SEDGE_")}
        self.environment["SEDGE_CONFIG"] = "/dev/null"  # not that of a node installed here
        # As variables, because earlier releases reject an option that they lack.
        self.environment["SEDGE_DATA_IN_MEMORY"] = "true"  # a temporary folder may be on tmpfs
        self.environment["SEDGE_HTTP_MONITORING"] = "open"  # metrics() does not log in
        self.environment.update(environment or {})
        self.listens_for_mesh = False
        self.prefix = []  # how to run it elsewhere
        self.program = BIN / "sedged"
        self.process = None
        self.ready_line = None
        self.log_path = Path(str(self.data).rstrip("/") + ".log")

    def command(self, *more):
        keys = self.keys.node_options() if self.keys else []
        return [*self.prefix, str(self.program), "--data", str(self.data), "--listen", self.address, *keys, *self.options, *more]

    def spawn(self):
        """Starts the process without waiting for anything."""
        assert self.process is None or self.process.poll() is not None, "still running"
        self.ready_line = None
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.command(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log,
                                            env=self.environment | self._founding())
        return self

    def _founding(self):
        """Spares a first node the time for which it listens for a former mesh."""
        has_mesh = any(str(each).startswith(("--join", "--bootstrap", "--config")) for each in self.options)
        has_mesh = has_mesh or self.environment["SEDGE_CONFIG"] != "/dev/null" or any("JOIN" in each or "BOOTSTRAP" in each for each in self.environment)
        return {} if has_mesh or self.listens_for_mesh else {"SEDGE_BOOTSTRAP_EXPECT": "1"}

    def start(self, timeout_s=PATIENCE_S):
        self.spawn()
        return self.wait_ready(timeout_s)

    def wait_ready(self, timeout_s=PATIENCE_S):
        deadline = time.monotonic() + timeout_s
        line = b""
        while not line.endswith(b"\n"):
            readable, _, _ = select.select([self.process.stdout], [], [], max(0, deadline - time.monotonic()))
            assert readable, f"no ready line within {timeout_s} s\n{self.log()}"
            byte = os.read(self.process.stdout.fileno(), 1)
            assert byte, f"ended with {self.process.wait()} before it was ready\n{self.log()}"
            line += byte
        self.ready_line = line.decode().strip()
        assert self.ready_line.startswith("ready node="), self.ready_line
        return self

    @property
    def pid(self):
        return self.process.pid

    @property
    def proc(self):
        return Path(f"/proc/{self.pid}")

    def running(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        """kill -9: nothing is flushed, nobody is told."""
        if self.running():
            self.process.send_signal(signal.SIGKILL)
        self.wait_end()

    def wait_end(self, timeout_s=PATIENCE_S):
        code = self.process.wait(timeout_s)
        self.process.stdout.close()
        return code

    def stop(self):
        """SIGTERM: leaves cleanly. Returns the exit code."""
        self.process.send_signal(signal.SIGTERM)
        return self.wait_end()

    def restart(self):
        self.kill()
        return self.start()

    def run_to_end(self, *more, timeout_s=PATIENCE_S):
        """Runs sedged where it is expected to end by itself (--check, refusals)."""
        return subprocess.run(self.command(*more), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=timeout_s, env=self.environment, check=False)

    def log(self):
        return self.log_path.read_text(errors="replace")[-8000:] if self.log_path.exists() else ""

    def metrics(self):
        """What /metrics says, {name: value}; names with labels as they stand there. At most a second old."""
        host, port = self.address.split(":")
        with urllib.request.urlopen(f"http://{host}:{int(port) + 79}/metrics", timeout=PATIENCE_S) as answer:
            try:
                lines = answer.read().decode().splitlines()
            except http.client.IncompleteRead as error:
                raise ConnectionError("the node has ended in the middle of its response") from error
        return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if not line.startswith("#"))}

    def memory_kb(self, field="RssAnon"):
        for line in (self.proc / "status").read_text().splitlines():
            if line.startswith(field + ":"):
                return int(line.split()[1])
        raise AssertionError(f"no {field}")

    def metric(self, name):
        """One of them; 0 while there is no answer."""
        try:
            return self.metrics().get(name, 0)
        except OSError:
            return 0

    def open_files(self):
        return len(os.listdir(self.proc / "fd"))

    def clean_up(self, show_log=True):
        if self.running():
            self.kill()
        log = self.log()
        if log and show_log:
            print(f"--- log of {self.data.name}\n{log}", file=sys.stderr)
        # A sanitizer that found something says so in the log, whatever the exit code was.
        assert "Sanitizer" not in log and "runtime error" not in log, f"a sanitizer found something: see the log\n{log}"


class Nodes:
    """Nodes below one folder, which end together."""

    def __init__(self, folder, keys=None):
        self.folder, self.made, self.keys = Path(folder), [], keys

    def make(self, name="node", data=None, **more):
        """A Node with a data directory of its own, not started yet."""
        node = Node(data or self.folder / name, **{"keys": self.keys, **more})
        node.log_path = self.folder / f"{name}.log"
        self.made.append(node)
        return node

    def clean_up(self, show_logs=True):
        problems = []
        for node in self.made:
            try:
                node.clean_up(show_logs)
            except AssertionError as problem:
                problems.append(str(problem))
            shutil.rmtree(node.data, ignore_errors=True)  # gigabytes over a whole run; the logs stay
        assert not problems, "\n".join(problems)
