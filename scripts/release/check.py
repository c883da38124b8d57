"""Chooses the parts that are due, runs them on a committed tree, and makes the table."""

import subprocess
import time
from fnmatch import fnmatchcase
from pathlib import Path

from .parts import Parts
from .results import Result, Results
from .scope import unused_by

RESULTS = "tests/release/results.jsonl"


def _all_but(paths: tuple[str, ...]) -> list[str]:
    return ["--", ".", *(f":!{path}" for path in paths)]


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

    def due(self) -> list[str]:
        return [name for name in self._parts if self._verdict(self._result_of(name)) != "passed"]

    def run(self, name: str) -> None:
        commit, began, command = self._clean_commit(name), time.monotonic(), self._parts[name]
        print(f"{name}: {' '.join(command)}", flush=True)
        log_path = self._root / f"build/release_check/{name}.log"
        log_path.parent.mkdir(parents=True, exist_ok=True)
        with log_path.open("wb") as log:
            done = subprocess.run(
                command, cwd=self._root, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False
            )
        if self._changed_files(name, commit, self._clean_commit(name)):
            raise SystemExit(f"release_check: the code has changed while {name} ran")
        self._results.store(Result(name, done.returncode == 0, commit, round(time.monotonic() - began), command))
        if done.returncode != 0:
            print(f"  failed; see {log_path}", flush=True)

    def table(self) -> str:
        rows = [("part", "result", "commit", "files changed since", "minutes")]
        for name in self._parts:
            if result := self._result_of(name):
                since, verdict = str(len(self._changed_files(name, result.commit))), self._verdict(result)
                rows.append((name, verdict, result.commit[:8], since, f"{result.seconds / 60:.1f}"))
            else:
                rows.append((name, self._verdict(None), "", "", ""))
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

    def _verdict(self, result: Result | None) -> str:
        if result is None:
            return "NOT RUN"
        if not result.has_passed:
            return "FAILED"
        return "OUTDATED" if self._changed_files(result.part, result.commit) else "passed"

    def _changed_files(self, name: str, since: str, until: str = "HEAD") -> list[str]:
        return self._git("diff", "--name-only", since, until, *_all_but(unused_by(name))).splitlines()

    def _clean_commit(self, name: str) -> str:
        if changes := self._git("status", "--porcelain", "--untracked-files=all", *_all_but(unused_by(name))):
            raise SystemExit(f"release_check: a result names its commit, so commit these first:\n{changes}")
        return self._git("rev-parse", "HEAD")

    def _git(self, *words: str) -> str:
        return subprocess.run(
            ["git", *words], cwd=self._root, stdout=subprocess.PIPE, text=True, check=True
        ).stdout.rstrip()
