"""Chooses the parts that are due, runs them on a committed tree, and makes the table."""

import subprocess
import time
from fnmatch import fnmatchcase
from pathlib import Path

from .parts import Parts
from .results import Result, Results


class ReleaseCheck:
    def __init__(self, root: Path, parts: Parts) -> None:
        self._root, self._parts = root, parts
        self._results = Results(root / "build/release_check")

    def matching(self, patterns: list[str]) -> list[str]:
        """A pattern is a part's name, the group before its dot, or has wildcards."""

        def matches(name: str, pattern: str) -> bool:
            return fnmatchcase(name, pattern) or name.startswith(f"{pattern}.")

        for pattern in patterns:
            if not any(matches(name, pattern) for name in self._parts):
                raise SystemExit(f"release_check: there is no part '{pattern}'; --table lists them")
        return [name for name in self._parts if any(matches(name, pattern) for pattern in patterns)]

    def due(self, only_head_counts: bool = False) -> list[str]:
        head = self._git("rev-parse", "HEAD")
        return [
            name
            for name in self._parts
            if not (result := self._result_of(name))
            or not result.has_passed
            or (only_head_counts and result.commit != head)
        ]

    def run(self, name: str) -> None:
        commit, began, command = self._clean_commit(), time.monotonic(), self._parts[name]
        print(f"{name}: {' '.join(command)}", flush=True)
        self._results.forget(name)
        with self._results.log_of(name).open("wb") as log:
            done = subprocess.run(
                command, cwd=self._root, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False
            )
        if self._clean_commit() != commit:
            raise SystemExit(f"release_check: the commit has changed while {name} ran")
        self._results.store(name, Result(command, commit, done.returncode == 0, time.monotonic() - began))
        if done.returncode != 0:
            print(f"  failed; see {self._results.log_of(name)}", flush=True)

    def table(self) -> str:
        rows = [("part", "result", "commit", "commits since", "minutes")]
        for name in self._parts:
            if result := self._result_of(name):
                since = self._git("rev-list", "--count", f"{result.commit}..HEAD")
                verdict = "passed" if result.has_passed else "FAILED"
                rows.append((name, verdict, result.commit[:8], since, f"{result.seconds / 60:.1f}"))
            else:
                rows.append((name, "NOT RUN", "", "", ""))
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        return "\n".join("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows)

    def _result_of(self, name: str) -> Result | None:
        """A result from another branch does not count."""
        result = self._results.find(name, self._parts[name])
        if result is None:
            return None
        question = ["git", "merge-base", "--is-ancestor", result.commit, "HEAD"]
        return (
            result
            if subprocess.run(question, cwd=self._root, capture_output=True, check=False).returncode == 0
            else None
        )

    def _clean_commit(self) -> str:
        if changes := self._git("status", "--porcelain"):
            raise SystemExit(f"release_check: a result names its commit, so commit these first:\n{changes}")
        return self._git("rev-parse", "HEAD")

    def _git(self, *words: str) -> str:
        return subprocess.run(
            ["git", *words], cwd=self._root, stdout=subprocess.PIPE, text=True, check=True
        ).stdout.rstrip()
