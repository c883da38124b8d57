"""Chooses the parts that are due, runs them on a committed tree, and makes the table."""

import subprocess
import time
from fnmatch import fnmatchcase
from pathlib import Path

from .parts import Parts
from .results import Result, Results

RESULTS = "tests/release/results.jsonl"
# A change of the results or of the manual outdates no result.
CODE = ("--", ".", f":!{RESULTS}", ":!*.md")


class ReleaseCheck:
    def __init__(self, root: Path, parts: Parts) -> None:
        self._root, self._parts = root, parts
        self._results = Results(root / RESULTS)

    def matching(self, patterns: list[str]) -> list[str]:
        """A pattern is a part's name, the group before its dot, or has wildcards."""

        def matches(name: str, pattern: str) -> bool:
            return fnmatchcase(name, pattern) or name.startswith(f"{pattern}.")

        for pattern in patterns:
            if not any(matches(name, pattern) for name in self._parts):
                raise SystemExit(f"release_check: there is no part '{pattern}'; --table lists them")
        return [name for name in self._parts if any(matches(name, pattern) for pattern in patterns)]

    def due(self, only_head_counts: bool = False) -> list[str]:
        return [
            name
            for name in self._parts
            if not (result := self._result_of(name))
            or not result.has_passed
            or (only_head_counts and self._commits_since(result.commit) > 0)
        ]

    def run(self, name: str) -> None:
        commit, began, command = self._clean_commit(), time.monotonic(), self._parts[name]
        print(f"{name}: {' '.join(command)}", flush=True)
        log_path = self._root / f"build/release_check/{name}.log"
        log_path.parent.mkdir(parents=True, exist_ok=True)
        with log_path.open("wb") as log:
            done = subprocess.run(
                command, cwd=self._root, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False
            )
        if self._git("diff", "--name-only", commit, self._clean_commit(), *CODE):
            raise SystemExit(f"release_check: the code has changed while {name} ran")
        self._results.store(Result(name, done.returncode == 0, commit, round(time.monotonic() - began), command))
        if done.returncode != 0:
            print(f"  failed; see {log_path}", flush=True)

    def table(self) -> str:
        rows = [("part", "result", "commit", "commits since", "minutes")]
        for name in self._parts:
            if result := self._result_of(name):
                since = str(self._commits_since(result.commit))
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

    def _commits_since(self, commit: str) -> int:
        return int(self._git("rev-list", "--count", f"{commit}..HEAD", *CODE))

    def _clean_commit(self) -> str:
        if changes := self._git("status", "--porcelain", "--untracked-files=all", *CODE):
            raise SystemExit(f"release_check: a result names its commit, so commit these first:\n{changes}")
        return self._git("rev-parse", "HEAD")

    def _git(self, *words: str) -> str:
        return subprocess.run(
            ["git", *words], cwd=self._root, stdout=subprocess.PIPE, text=True, check=True
        ).stdout.rstrip()
