"""The last result of each part, kept in a folder beside the parts' logs."""

import json
from dataclasses import asdict, dataclass
from pathlib import Path


@dataclass(frozen=True)
class Result:
    command: list[str]
    commit: str
    has_passed: bool
    seconds: float


class Results:
    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def log_of(self, part: str) -> Path:
        self._folder.mkdir(parents=True, exist_ok=True)
        return self._folder / f"{part}.log"

    def find(self, part: str, command: list[str]) -> Result | None:
        """None unless this very command has run to its end."""
        try:
            result = Result(**json.loads(self._path_of(part).read_text()))
        except (OSError, ValueError, TypeError):
            return None
        return result if result.command == command else None

    def forget(self, part: str) -> None:
        self._path_of(part).unlink(missing_ok=True)

    def store(self, part: str, result: Result) -> None:
        self._path_of(part).write_text(json.dumps(asdict(result)))

    def _path_of(self, part: str) -> Path:
        return self._folder / f"{part}.json"
