"""scripts/release_check reports each part, and leaves no long check out."""

import re

import pytest

from release.__main__ import matching, run
from release.parts import ROOT, all_parts

PARTS = {"sim.bad": ["false"], "sim.good": ["echo", "done"], "soak": ["true"]}


def test_a_failed_part_fails_the_check_but_stops_no_other(tmp_path, capsys):
    assert not run(matching(PARTS, ["sim"]), tmp_path)
    rows = [row.split() for row in capsys.readouterr().out.splitlines()]
    assert [(row[0], row[3]) for row in rows] == [("sim.bad", "FAILED:"), ("sim.good", "passed")]
    assert (tmp_path / "sim.good.log").read_text() == "done\n"
    assert run(matching(PARTS, ["s*k"]), tmp_path)


def test_an_unknown_part_is_named():
    with pytest.raises(SystemExit, match="no part 'sim.other'"):
        matching(PARTS, ["soak", "sim.other"])


def test_every_simulator_soak_and_fuzzer_has_a_part():
    def words_after(script):
        return {word for command in all_parts().values() if command[0] == script for word in command[1:]}

    simulators = re.findall(r"add_executable\((sedge-[\w-]*sim) ", (ROOT / "tests/sim/CMakeLists.txt").read_text())
    soaks = re.findall(
        r"\w+", " ".join(re.findall(r"^#   (\w+(?:, \w+)?)  ", (ROOT / "scripts/soak").read_text(), re.M))
    )
    fuzzers = [folder.name for folder in (ROOT / "tests/fuzz/corpus").iterdir()]
    for script, names in (("simulate", simulators), ("soak", soaks), ("fuzz", fuzzers)):
        assert len(names) > 5
        assert set(names) <= words_after(f"scripts/{script}")
    assert all((ROOT / command[0]).is_file() for command in all_parts().values())
