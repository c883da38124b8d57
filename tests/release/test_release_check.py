"""scripts/release_check resumes, names the commit of each result, and leaves no long check out."""

import re
import subprocess

import pytest

from release.check import RESULTS, ReleaseCheck
from release.parts import ROOT, all_parts

PARTS = {"sim.good": ["true"], "sim.needy": ["test", "-e", "fix"], "soak": ["true"]}


def git(folder, *words):
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com"]
    return subprocess.run(["git", *identity, *words], cwd=folder, check=True, capture_output=True, text=True).stdout


def commit(folder, name, text=""):
    (folder / name).write_text(text)
    git(folder, "add", name)
    git(folder, "commit", "-m", name)
    return git(folder, "rev-parse", "HEAD")[:8]


def rows(check):
    return {name: cells[:3] for name, *cells in map(str.split, check.table().splitlines()[1:])}


@pytest.fixture
def tree(tmp_path):
    git(tmp_path, "init")
    commit(tmp_path, ".gitignore", "build")
    return tmp_path


def test_it_goes_on_with_what_has_not_passed(tree):
    check, first = ReleaseCheck(tree, PARTS), commit(tree, "feature")
    for name in check.matching(["sim"]):
        check.run(name)
    assert rows(check) == {
        "sim.good": ["passed", first, "0"],
        "sim.needy": ["FAILED", first, "0"],
        "soak": ["NOT", "RUN"],
    }

    check, second = ReleaseCheck(tree, PARTS), commit(tree, "fix")
    assert rows(check)["sim.good"] == ["OUTDATED", first, "1"]
    assert check.due() == list(PARTS)
    for name in check.due():
        check.run(name)
    assert rows(check)["sim.needy"] == ["passed", second, "0"]
    assert check.due() == []


@pytest.mark.parametrize(
    "changed, outdated",
    [
        ("node/core/broker.cc", ["sim.mesh", "sim.mqtt", "soak.cut", "tsan"]),
        ("node/io/storage/journal.h", ["sim.mesh", "sim.mqtt", "soak.cut", "tsan"]),
        ("node/gateway/mqtt/engine.cc", ["sim.mqtt", "soak.cut", "tsan"]),
        ("node/io/link/link_port.cc", ["soak.cut", "tsan"]),
        ("tests/unit/io/config_test.cc", ["tsan"]),
        ("docs/guide/console.png", []),
    ],
)
def test_a_change_outdates_only_the_parts_that_run_it(tree, changed, outdated):
    check = ReleaseCheck(tree, dict.fromkeys(["sim.mesh", "sim.mqtt", "soak.cut", "tsan"], ["true"]))
    for name in check.due():
        check.run(name)
    (tree / changed).parent.mkdir(parents=True)
    commit(tree, changed)
    assert check.due() == outdated


@pytest.mark.parametrize(
    "changed, outdated",
    [
        ("tests/fuzz/csv_fuzz.cc", ["fuzz.batch+csv"]),
        ("tests/fuzz/corpus/zmtp/finding", ["fuzz.zmtp"]),
        ("tests/fuzz/fuzz_input.h", ["fuzz.batch+csv", "fuzz.zmtp"]),
    ],
)
def test_a_fuzzer_outdates_no_other(tree, changed, outdated):
    check = ReleaseCheck(tree, dict.fromkeys(["fuzz.batch+csv", "fuzz.zmtp"], ["true"]))
    for name in check.due():
        check.run(name)
    (tree / changed).parent.mkdir(parents=True)
    commit(tree, changed)
    assert check.due() == outdated


def test_another_clone_goes_on_with_the_committed_results(tree, tmp_path_factory):
    tested = commit(tree, "feature")
    ReleaseCheck(tree, PARTS).run("soak")
    git(tree, "add", RESULTS)
    commit(tree, "CHANGELOG.md")
    clone = tmp_path_factory.mktemp("clone")
    git(tree, "clone", ".", clone)
    check = ReleaseCheck(clone, PARTS)
    assert rows(check)["soak"] == ["passed", tested, "0"]
    assert check.due() == ["sim.good", "sim.needy"]


def test_the_rest_of_a_merge_conflict_is_named(tree):
    check = ReleaseCheck(tree, PARTS)
    check.run("soak")
    with (tree / RESULTS).open("a") as results:
        results.write("=======\n")
    with pytest.raises(SystemExit, match="line 2 of .* is no result"):
        check.due()


def test_a_result_of_another_command_or_branch_does_not_count(tree):
    commit(tree, "feature")
    ReleaseCheck(tree, PARTS).run("soak")
    assert "soak" in ReleaseCheck(tree, {"soak": ["true", "--longer"]}).due()
    git(tree, "reset", "--hard", "HEAD~")
    assert "soak" in ReleaseCheck(tree, PARTS).due()


def test_uncommitted_code_gets_no_result(tree):
    check = ReleaseCheck(tree, {"edits": ["touch", "edited"]})
    for _ in ("during the part", "before it"):
        with pytest.raises(SystemExit, match="commit these first"):
            check.run("edits")
        assert check.due() == ["edits"]


def test_an_unknown_part_is_named(tree):
    with pytest.raises(SystemExit, match="no part 'sim.bad'"):
        ReleaseCheck(tree, PARTS).matching(["soak", "sim.bad"])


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
