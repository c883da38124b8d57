"""The program behind scripts/lint: selects the new files and passes each to the linters for its language."""

import argparse
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from lint_tidy import run_clang_tidy

ROOT = Path(__file__).resolve().parents[2]
RELEASED_FILES = ROOT / "tests/lint/released_files.list"
RUFF, MYPY = (str(ROOT / ".venv/bin" / name) for name in ("ruff", "mypy"))
FOLDERS = (".ci", "client", "docs", "node", "schema", "scripts", "tests")

# Takes absolute paths. Returns the findings, or an empty string.
Linter = Callable[[list[Path]], str]


def exempt_files() -> set[Path]:
    lines = RELEASED_FILES.read_text().splitlines()
    return {ROOT / line.split(" -> ")[-1] for line in lines if not line.startswith("#")}


def files_below(folder: Path) -> list[Path]:
    return [path for path in folder.rglob("*") if path.is_file() and "node_modules" not in path.parts]


def is_shell_script(path: Path) -> bool:
    with path.open("rb") as file:
        first_line = file.readline(100).rstrip()
    return path.suffix == ".sh" or (first_line.startswith(b"#!") and first_line.endswith(b"sh"))


def command(*words: str) -> Linter:
    def run(paths: list[Path]) -> str:
        done = subprocess.run([*words, *paths], cwd=ROOT, capture_output=True, text=True, errors="replace")
        if done.returncode == 0:
            return ""
        return done.stdout + done.stderr or f"{words[0]} exited with {done.returncode}\n"

    return run


def changed_since(commit: str, paths: list[Path]) -> list[Path]:
    """All of them if the checks have changed, or if this clone lacks the commit."""
    done = subprocess.run(["git", "diff", "--name-only", commit, "--"], cwd=ROOT, capture_output=True, text=True)
    changed = {ROOT / name for name in done.stdout.splitlines()}
    return paths if done.returncode != 0 or ROOT / ".clang-tidy" in changed else sorted(changed.intersection(paths))


def plan(paths: list[Path], options: argparse.Namespace) -> list[tuple[str, Linter, list[Path]]]:
    """Returns (name, linter, files) for each linter that has work to do."""
    cpp = [path for path in paths if path.suffix in (".h", ".cc")]
    c = [path for path in paths if path.suffix == ".c"]
    python = [path for path in paths if path.suffix == ".py"]
    python_source = [path for path in python if not path.is_relative_to(ROOT / "tests")]
    untidied = changed_since(options.tidy_since, cpp) if options.tidy_since else cpp
    clang_format = ["clang-format-22", f"--style=file:{ROOT / '.clang-format'}"]
    # With --fix, ruff formats first, because its check reports long lines that formatting would shorten.
    steps = [
        ("clang-format", command(*clang_format, *(["-i"] if options.fix else ["--dry-run", "-Werror"])), cpp + c),
        ("ruff format", command(RUFF, "format", *([] if options.fix else ["--diff"])), python),
        ("ruff check", command(RUFF, "check", "--output-format=concise", *(["--fix"] if options.fix else [])), python),
        ("mypy", command(MYPY, "--config-file=.mypy.ini"), python_source),
        ("shellcheck", command("shellcheck", "--format=gcc"), list(filter(is_shell_script, paths))),
        ("clang-tidy", lambda files: run_clang_tidy(ROOT, files, options.jobs), [] if options.no_tidy else untidied),
    ]
    return [step for step in steps if step[2]]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="scripts/lint",
        description="Runs clang-format, clang-tidy, ruff, mypy and shellcheck on the project's files, "
        f"except those listed in {RELEASED_FILES.relative_to(ROOT)}.",
    )
    parser.add_argument("files", nargs="*", type=Path, metavar="FILE", help="files or folders (default: all)")
    parser.add_argument("--fix", action="store_true", help="let clang-format and ruff rewrite the files")
    parser.add_argument("--no-tidy", action="store_true", help="skip clang-tidy, the slowest linter")
    parser.add_argument("--tidy-since", metavar="COMMIT", help="give clang-tidy only the files that differ from it")
    parser.add_argument("--jobs", type=int, default=1, help="clang-tidy processes (default: one for each core)")
    options = parser.parse_intermixed_args()
    for path in options.files:
        if not path.exists():
            parser.error(f"no such file: {path}")
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    return options


def main() -> int:
    options = parse_arguments()
    named = [path.resolve() for path in options.files] or [ROOT / name for name in FOLDERS if (ROOT / name).exists()]
    paths = {file for path in named for file in (files_below(path) if path.is_dir() else [path])}
    exempt = exempt_files()
    for path in sorted(exempt.intersection(named)):
        print(f"{path.relative_to(ROOT)}: skipped, because the released commit has this file")
    steps = plan(sorted(paths - exempt), options)
    failed = 0
    for name, linter, files in steps:
        began = time.monotonic()
        findings = linter(files)
        failed += bool(findings)
        print(findings.replace(f"{ROOT}/", ""), end="")
        verdict = "FAILED" if findings else "ok"
        print(f"{name}: {verdict} ({len(files)} checked in {time.monotonic() - began:.0f} s)", flush=True)
    print(f"{len(steps) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
