"""The processes that run one example in `scripts/soak semantics`, and the faults that strike them."""

import contextlib
import itertools
import os
import random
import re
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from harness.node import PATIENCE_S

ROOT = Path(__file__).resolve().parents[3]
SOURCE = "input"
AIM_S = 5.0  # a processor that has no work for this long is struck anyway
STOP_S = (4.0, 7.0)  # beyond the session of paced_example.py, and at times beyond its transaction timeout


class Process:
    def __init__(self, status: Path, arguments: list[str], environment: dict[str, str], log: Path) -> None:
        self._status = status
        status.write_bytes(b"\0")
        command = [sys.executable, "-B", str(Path(__file__).with_name("paced_example.py")), str(status), *arguments]
        with log.open("ab") as output:
            self.popen = subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=output, env=environment)

    def records_in_hand(self) -> int:
        return self._status.read_bytes()[0] if self.popen.poll() is None else 0

    def kill(self) -> None:
        self.popen.kill()
        self.popen.wait()


class Processors:
    """Two members of one group, the second of them static. The group and the target topic have the example's name."""

    def __init__(self, example: str, folder: Path, variables: dict[str, str]) -> None:
        self.example = example
        self.faults: Counter[str] = Counter()
        self.hits = 0
        """The faults that struck a process with records in hand."""
        self._folder, self._log = folder, folder / f"{example}.log"
        self._environment = {key: value for key, value in os.environ.items() if not key.startswith("SEDGE_")}
        self._environment |= {"PYTHONPATH": f"{ROOT}/client/python:{ROOT}/client/examples/python", **variables}
        self._random = random.Random()
        self._started: list[Process] = []
        self._members = [self._start(place) for place in range(2)]

    def torment(self, is_over: threading.Event) -> None:
        for fault in itertools.cycle((self._kill, self._stop, self._kill, self._replace)):
            if is_over.wait(self._random.uniform(1, 3)):
                return
            self.restart_ended()
            fault(self._random.randrange(len(self._members)), is_over)

    def restart_ended(self) -> None:
        """As a supervisor would. A processor ends if it finds no coordinator for ten seconds while it starts."""
        for place, member in enumerate(self._members):
            if member.popen.poll() is not None:
                self.faults["ended"] += 1
                self._members[place] = self._start(place)

    def is_idle(self) -> bool:
        return not any(member.records_in_hand() for member in self._members)

    def finish(self) -> None:
        for member in self._members:
            member.popen.terminate()
        for member in self._members:
            member.popen.wait(PATIENCE_S)

    def clean_up(self) -> None:
        for process in self._started:
            process.kill()

    def crashes(self) -> list[str]:
        """Tracebacks, and ends by any error but a fence or a mesh that was away."""
        expected = "fenced|unreachable|timed_out|not_leader|not_enough_replicas|unconfirmed"
        return re.findall(
            rf"^Traceback.*\n(?: .*\n)*.*|^ended by (?!{expected}).*", self._log.read_text(), re.MULTILINE
        )

    def _start(self, place: int) -> Process:
        name = f"{self.example}-{place}"
        arguments = [name if place else "", self.example, SOURCE, self.example, self.example]
        arguments += [name] if self.example == "exactly_once" else []
        status = self._folder / f"{name}-{len(self._started)}.status"
        self._started.append(Process(status, arguments, self._environment, self._log))
        return self._started[-1]

    @contextlib.contextmanager
    def _frozen(self, place: int, kind: str, is_over: threading.Event) -> Iterator[Process]:
        """Stops a member at one of its records, or a moment later, when it may be flushing or committing."""
        victim, deadline, wanted = self._members[place], time.monotonic() + AIM_S, self._random.randint(4, 8)
        while victim.records_in_hand() < wanted and time.monotonic() < deadline and not is_over.wait(0.005):
            pass
        is_over.wait(self._random.choice([0, self._random.uniform(0, 0.1)]))
        victim.popen.send_signal(signal.SIGSTOP)
        self.faults[kind] += 1
        self.hits += victim.records_in_hand() > 0
        try:
            yield victim
        finally:
            victim.popen.send_signal(signal.SIGCONT)

    def _kill(self, place: int, is_over: threading.Event) -> None:
        with self._frozen(place, "killed", is_over) as victim:
            victim.kill()
        self._members[place] = self._start(place)

    def _stop(self, place: int, is_over: threading.Event) -> None:
        with self._frozen(place, "stopped", is_over):
            is_over.wait(self._random.uniform(*STOP_S))

    def _replace(self, place: int, is_over: threading.Event) -> None:
        """The member seems dead and is started again, and then it wakes up beside its successor."""
        with self._frozen(place, "replaced", is_over) as zombie:
            self._members[place] = self._start(place)
            is_over.wait(self._random.uniform(0.5, 3))
        is_over.wait(2)
        zombie.kill()
