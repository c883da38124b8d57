"""The last result of each part. The file has a line for each, so git can merge the runs of several machines."""

import json
from dataclasses import asdict, dataclass
from pathlib import Path


@dataclass(frozen=True)
class Result:
    part: str
    has_passed: bool
    commit: str
    seconds: int
    command: list[str]


class Results:
    def __init__(self, path: Path) -> None:
        self._path = path

    def find(self, part: str, command: list[str]) -> Result | None:
        """None unless this very command has run to its end."""
        result = self._read().get(part)
        return result if result and result.command == command else None

    def store(self, result: Result) -> None:
        results = self._read() | {result.part: result}
        self._path.parent.mkdir(parents=True, exist_ok=True)
        self._path.write_text("".join(json.dumps(asdict(results[part])) + "\n" for part in sorted(results)))

    def _read(self) -> dict[str, Result]:
        results = {}
        for number, line in enumerate(self._path.read_text().splitlines() if self._path.exists() else [], 1):
            try:
                result = Result(**json.loads(line))
            except (ValueError, TypeError):
                raise SystemExit(f"release_check: line {number} of {self._path} is no result; delete it") from None
            results[result.part] = result
        return results
