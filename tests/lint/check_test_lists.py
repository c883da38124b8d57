"""Each line of tests/quick.list names a test, and scripts/test knows what every test needs built.

Runs in the build's folder of the lints, below the list that sedge_test() writes.
"""

import re
from fnmatch import fnmatchcase
from pathlib import Path

from common import ROOT, Complaints, files

QUICK = ROOT / "tests/quick.list"


def main() -> None:
    complaints = Complaints()
    tests = [line.split()[0] for line in Path("../needs.txt").read_text().splitlines()]
    for number, line in enumerate(QUICK.read_text().splitlines(), 1):
        if line and not line.startswith("#") and not any(fnmatchcase(test, line) for test in tests):
            complaints.add(QUICK, number, f"no test is named {line}")
    for path in files(".txt", under=("tests",)):
        if path.name == "CMakeLists.txt" and path.parent != QUICK.parent:
            for number, line in enumerate(path.read_text().splitlines(), 1):
                if re.match(r"\s*add_test\(", line):
                    complaints.add(path, number, "use sedge_test(), which notes what the test needs built")
    complaints.exit(f"{len(tests)} tests")


main()
