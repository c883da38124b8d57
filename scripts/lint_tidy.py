"""Runs clang-tidy without a build directory.

The build's compile_commands.json names only unity batches, so this module supplies the flags itself. Most of
clang-tidy's time goes into system headers, so the files of one folder share a translation unit.
"""

import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from itertools import groupby
from pathlib import Path

FILES_PER_BATCH = 12
ENTRY_POINT = re.compile(rb"\bint (?:main|LLVMFuzzerTestOneInput)\(")
LIBRARIES = ("libzmq", "spdlog", "fuse3")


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


def check_batch(root: Path, flags: list[str], batch: list[Path]) -> str:
    """Returns the findings in the files of the batch, or an empty string."""
    with tempfile.NamedTemporaryFile("w", prefix="sedge-tidy-", suffix=".cc") as unit:
        unit.writelines(f'#include "{path}"\n' for path in batch)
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
            return check_batch(root, application if is_application else project, batch)

        return "".join(pool.map(check, batches_of(paths)))
