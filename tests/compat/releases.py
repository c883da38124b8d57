"""The releases of releases.list, and the programs of the last one."""

import functools
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Release:
    version: str
    commit: str
    storage_format: int

    def __str__(self) -> str:
        return self.version

    @property
    def samples(self) -> Path:
        return HERE / f"v{self.storage_format}"

    @property
    def has_older_format(self) -> bool:
        """Whether today's programs write a newer storage format. Each format has a folder of samples."""
        return (HERE / f"v{self.storage_format + 1}").is_dir()

    def unpack(self, folder: Path, *paths: str) -> Path:
        """Writes these paths of its source tree into `folder`."""
        git = ["git", "-C", HERE.parents[1]]
        if subprocess.run([*git, "cat-file", "-e", self.commit], capture_output=True).returncode != 0:
            pytest.skip(f"the git history does not have commit {self.commit}")
        archive = subprocess.run([*git, "archive", self.commit, *paths], stdout=subprocess.PIPE, check=True)
        subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
        return folder

    @functools.cached_property
    def programs(self) -> Path:
        """The folder of its sedged and sedge. The first use on a machine builds them, which takes minutes."""
        command = [HERE.parents[1] / "scripts/build_release", self.version]
        return Path(subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.strip())


_LINES = [line.split() for line in (HERE / "releases.list").read_text().splitlines() if not line.startswith("#")]
RELEASES = [Release(version, commit, int(storage_format)) for version, commit, storage_format in _LINES]
PREVIOUS = RELEASES[-1]  # the only one whose programs the tests run

if __name__ == "__main__":
    print(PREVIOUS, PREVIOUS.programs)
