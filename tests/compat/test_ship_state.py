"""`sedge ship` goes on from the state files in ship/.

Each was written by a ship that began with `--from end` after the line "skipped", and followed one rotation.
"""

import shutil
from pathlib import Path

import pytest

from harness import Sedge

LOG = "/proc/self/cwd/app.log"  # an absolute path that suits every machine


@pytest.mark.parametrize("version", [1, 2])
def test_a_new_topic_gets_the_lines_that_the_state_knows(new_node, tmp_path, monkeypatch, version):
    shutil.copy(Path(__file__).parent / f"ship/version-{version}.state", tmp_path / "state")
    monkeypatch.chdir(tmp_path)
    Path("app.log.1").write_text("skipped\nrotated\n")
    Path("app.log").write_text("current\nadded\n")
    sedge = Sedge(new_node().start())
    sedge.run("topic", "create", "logs")
    sedge.run("ship", "logs", LOG, "--state", "state", "-e")
    assert sedge.lines("consume", "logs", "-e") == ["rotated", "current", "added"]
