"""Every test file lies where a CMakeLists.txt or a script runs it."""

import re
from pathlib import Path

from common import ROOT, Complaints, files

TESTS = ROOT / "tests"
# Folders that a script hands to pytest whole.
RUN_BY_SCRIPT = {"arm": "scripts/test_arm", "install": "scripts/test_packages"}


def words_of(path: Path) -> set[str]:
    return set(re.findall(r"[\w*]+", re.sub(r"#.*", "", path.read_text()))) if path.exists() else set()


def is_python_test_run(path: Path, scripts: str) -> bool:
    if path.parent.name in RUN_BY_SCRIPT:
        return f'tests/{path.parent.name}"' in (ROOT / RUN_BY_SCRIPT[path.parent.name]).read_text()
    names = {"test_*", path.stem, path.stem.removeprefix("test_")}
    folder = TESTS / "cluster" if path.is_relative_to(TESTS / "cluster") else path.parent  # its glob is recursive
    return bool(names & words_of(folder / "CMakeLists.txt")) or str(path.relative_to(ROOT)) in scripts


def is_catch_file_run(path: Path) -> bool:
    if path.parent == TESTS / "contract":
        return bool({path.name.removesuffix("_test.cc"), path.stem} & words_of(path.parent / "CMakeLists.txt"))
    parts = re.findall(r"^sedge_unit_tests\((\w+)", (TESTS / "unit/CMakeLists.txt").read_text(), re.MULTILINE)
    return path.name.endswith("_test.cc") and any(path.is_relative_to(TESTS / "unit" / part) for part in parts)


def main() -> None:
    complaints, checked = Complaints(), 0
    scripts = "".join(path.read_text() for path in (ROOT / "scripts").glob("test*"))
    for path in files(".py", ".cc", ".h", under=("tests",)):
        if path.name.startswith("test_") and path.suffix == ".py":
            is_run = is_python_test_run(path, scripts)
        elif path.suffix != ".py" and re.search(r"^\w*TEST_CASE\w*\(", path.read_text(), re.MULTILINE):
            is_run = is_catch_file_run(path)
        else:
            continue
        checked += 1
        if not is_run:
            complaints.add(path, 1, "nothing runs the tests of this file")
    complaints.exit(f"{checked} test files")


main()
