"""The list of files that scripts/lint skips names exactly the files of the released commit."""

import subprocess

from common import ROOT, Complaints

RELEASED_COMMIT = "28110cf"
LIST = ROOT / "tests/lint/released_files.list"


def main():
    complaints, listed = Complaints(), {}
    for number, line in enumerate(LIST.read_text().splitlines(), 1):
        if line.startswith("#"):
            continue
        old, _, new = line.partition(" -> ")
        if old in listed:
            complaints.add(LIST, number, f"{old} is listed twice")
        if new and ((ROOT / old).exists() or not (ROOT / new).exists()):
            complaints.add(LIST, number, f"{old} has not moved to {new}")
        listed[old] = number
    tree = subprocess.run(
        ["git", "ls-tree", "-r", "--name-only", RELEASED_COMMIT], cwd=ROOT, capture_output=True, text=True
    )
    if tree.returncode != 0:
        print(f"SKIPPED the comparison with commit {RELEASED_COMMIT}: this checkout does not have it")
    else:
        released = set(tree.stdout.splitlines())
        for name in sorted(released ^ listed.keys()):
            complaints.add(LIST, listed.get(name, 1), f"{name} is {'missing' if name in released else 'a new file'}")
    complaints.exit(f"{len(listed)} files")


main()
