"""Runs clang-tidy without a build directory.

The build's compile_commands.json names only unity batches, so this module supplies the flags itself. Most of
clang-tidy's time goes into system headers, so the files of one folder share a translation unit. A unit that
has passed is remembered by its whole text, headers included, as a compiler cache would do.
"""

import hashlib
import os
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import cache
from itertools import groupby
from pathlib import Path

FILES_PER_BATCH = 12
ENTRY_POINT = re.compile(rb"\bint (?:main|LLVMFuzzerTestOneInput)\(")
LIBRARIES = ("libzmq", "spdlog", "fuse3")
PASSED_UNITS = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "sedge/clang-tidy"


def project_flags(root: Path) -> list[str]:
    libraries = subprocess.run(["pkg-config", "--cflags", *LIBRARIES], check=True, stdout=subprocess.PIPE, text=True)
    return ["-std=c++20", f"-I{root}", *libraries.stdout.split()]


def application_flags(root: Path, include_dir: str) -> list[str]:
    """For programs that include <sedge/sedge.h>. Writes the public headers to `include_dir`."""
    stage_headers = root / "client/package/stage_headers.cmake"
    subprocess.run(["cmake", f"-DSEDGE_INCLUDE_DIR={include_dir}", "-P", stage_headers], check=True)
    return ["-std=c++20", "-isystem", include_dir, "-isystem", f"{include_dir}/sedge/unprefixed"]


def batches_of(paths: list[Path]) -> list[list[Path]]:
    programs = [path for path in paths if ENTRY_POINT.search(path.read_bytes())]
    batches = [[path] for path in programs]
    others = set(paths) - set(programs)
    for _, group in groupby(sorted(others, key=lambda path: (path.parent, path.name)), key=lambda path: path.parent):
        files = list(group)
        batches += [files[first : first + FILES_PER_BATCH] for first in range(0, len(files), FILES_PER_BATCH)]
    return batches


def unit_of(batch: list[Path]) -> str:
    return "".join(f'#include "{path}"\n' for path in batch)


@cache
def tool_identity(root: Path) -> bytes:
    version = subprocess.run(["clang-tidy", "--version"], check=True, stdout=subprocess.PIPE).stdout
    return version + (root / ".clang-tidy").read_bytes() + Path(__file__).read_bytes()


def mark_of_pass(root: Path, flags: list[str], unit: str) -> Path | None:
    """The file that exists if a unit with the same text has passed. None if the unit does not preprocess."""
    command = ["clang++", "-E", "-P", "-frewrite-includes", "-x", "c++", "-", *flags]
    expanded = subprocess.run(command, input=unit.encode(), capture_output=True)
    if expanded.returncode != 0:
        return None
    text = expanded.stdout.replace(bytes(root), b"")
    return PASSED_UNITS / hashlib.sha256(tool_identity(root) + text).hexdigest()


def check_batch_unless_passed(root: Path, flags: list[str], batch: list[Path]) -> str:
    mark = mark_of_pass(root, flags, unit_of(batch))
    if mark is not None and mark.exists():
        return ""
    findings = check_batch(root, flags, batch)
    if mark is not None and not findings:
        with suppress(OSError):
            mark.parent.mkdir(parents=True, exist_ok=True)
            mark.touch()
    return findings


def check_batch(root: Path, flags: list[str], batch: list[Path]) -> str:
    """Returns the findings in the files of the batch, or an empty string."""
    with tempfile.NamedTemporaryFile("w", prefix="sedge-tidy-", suffix=".cc") as unit:
        unit.write(unit_of(batch))
        unit.flush()
        only_batch = "^(" + "|".join(re.escape(str(path)) for path in batch) + ")$"
        options = ["--quiet", f"--config-file={root / '.clang-tidy'}", f"--header-filter={only_batch}"]
        done = subprocess.run(["clang-tidy", *options, unit.name, "--", *flags], capture_output=True, text=True)
    if done.returncode == 0:
        return ""
    if len(batch) > 1 and "clang-diagnostic-error" in done.stdout:
        # Two files may define the same name in their anonymous namespaces.
        middle = len(batch) // 2
        return check_batch(root, flags, batch[:middle]) + check_batch(root, flags, batch[middle:])
    return done.stdout or done.stderr or f"clang-tidy exited with {done.returncode}\n"


def run_clang_tidy(root: Path, paths: list[Path], jobs: int) -> str:
    """Returns the findings in the given absolute paths, or an empty string."""
    with tempfile.TemporaryDirectory() as include_dir, ThreadPoolExecutor(jobs) as pool:
        project, application = project_flags(root), application_flags(root, include_dir)

        def check(batch: list[Path]) -> str:
            is_application = b"\n#include <sedge/" in b"\n" + batch[0].read_bytes()
            return check_batch_unless_passed(root, application if is_application else project, batch)

        return "".join(pool.map(check, batches_of(paths)))
