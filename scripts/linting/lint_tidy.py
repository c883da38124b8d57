"""Runs clang-tidy without a build directory.

The build's compile_commands.json names only unity batches, so this module supplies the flags itself. Most of
clang-tidy's time goes into system headers, so many files of one part of the tree share a translation unit. A unit
that has passed is remembered by its whole text, headers included, as a compiler cache would do.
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

FILES_PER_BATCH = 64  # then it takes no further folder
ENTRY_POINTS = ("main", "LLVMFuzzerTestOneInput")
LIBRARIES = ("libzmq", "spdlog", "fuse3")
GCC_LIBRARY = f"--gcc-install-dir={os.environ['GCC_INSTALL_DIR']}"
PASSED_UNITS = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "sedge/clang-tidy"


def project_flags(root: Path) -> list[str]:
    libraries = subprocess.run(["pkg-config", "--cflags", *LIBRARIES], check=True, stdout=subprocess.PIPE, text=True)
    return ["-std=c++23", GCC_LIBRARY, f"-I{root}", *libraries.stdout.split()]


def application_flags(root: Path, include_dir: str) -> list[str]:
    """For programs that include <sedge/sedge.h>. Writes the public headers to `include_dir`."""
    stage_headers = root / "client/package/stage_headers.cmake"
    subprocess.run(["cmake", f"-DSEDGE_INCLUDE_DIR={include_dir}", "-P", stage_headers], check=True)
    return ["-std=c++20", GCC_LIBRARY, "-isystem", include_dir]


def is_application(path: Path) -> bool:
    return b"\n#include <sedge/" in b"\n" + path.read_bytes()


def batches_of(root: Path, paths: list[Path]) -> list[list[Path]]:
    """A batch holds whole folders, so that a new file rarely moves others out of a unit that has passed."""

    def part_of(path: Path) -> tuple[str, ...]:
        folders = path.relative_to(root).parent.parts
        return folders[: 2 if folders[0] in ("node", "tests") else 1]

    batches = [[path] for path in paths if is_application(path)]
    others = sorted((path for path in paths if [path] not in batches), key=lambda path: (path.parent, path))
    open_batches: dict[tuple[str, ...], list[Path]] = {}
    for _, folder in groupby(others, key=lambda path: path.parent):
        files = list(folder)
        part = part_of(files[0])
        if part not in open_batches or len(open_batches[part]) >= FILES_PER_BATCH:
            open_batches[part] = []
            batches.append(open_batches[part])
        open_batches[part] += files
    return batches


def unit_of(batch: list[Path]) -> str:
    """Each file's entry point gets a name of its own."""
    if len(batch) == 1:
        return f'#include "{batch[0]}"\n'
    return "".join(
        "".join(f"#undef {name}\n#define {name} {name}_{number}\n" for name in ENTRY_POINTS) + f'#include "{path}"\n'
        for number, path in enumerate(batch)
    )


def compatible_parts(flags: list[str], batch: list[Path]) -> list[list[Path]]:
    """Splits the batch into parts that compile. Two files may define the same name in their anonymous namespaces."""
    if len(batch) == 1:
        return [batch]
    unit = unit_of(batch)
    command = ["clang++-22", "-fsyntax-only", "-w", "-ferror-limit=0", "-x", "c++", "-", *flags]
    done = subprocess.run(command, input=unit, capture_output=True, text=True, errors="replace")
    if done.returncode == 0:
        return [batch]
    lines = unit.splitlines()
    blamed = {lines[int(number) - 1] for number in re.findall(r"included from <stdin>:(\d+)", done.stderr)}
    rest = [path for path in batch if f'#include "{path}"' in blamed]
    if len(rest) in (0, len(batch)):
        rest = batch[len(batch) // 2 :]
    return compatible_parts(flags, [path for path in batch if path not in rest]) + compatible_parts(flags, rest)


@cache
def tool_identity(root: Path) -> bytes:
    version = subprocess.run(["clang-tidy-22", "--version"], check=True, stdout=subprocess.PIPE).stdout
    return version + (root / ".clang-tidy").read_bytes() + Path(__file__).read_bytes()


def mark_of_pass(root: Path, flags: list[str], unit: str) -> Path | None:
    """The file that exists if a unit with the same text has passed. None if the unit does not preprocess."""
    command = ["clang++-22", "-E", "-P", "-frewrite-includes", "-x", "c++", "-", *flags]
    expanded = subprocess.run(command, input=unit.encode(), capture_output=True)
    if expanded.returncode != 0:
        return None
    text = expanded.stdout.replace(bytes(root), b"")
    return PASSED_UNITS / hashlib.sha256(tool_identity(root) + text).hexdigest()


def check_batch_unless_passed(root: Path, flags: list[str], batch: list[Path]) -> str:
    mark = mark_of_pass(root, flags, unit_of(batch))
    if mark is not None and mark.exists():
        return ""
    findings = "".join(check_batch(root, flags, part) for part in compatible_parts(flags, batch))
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
        done = subprocess.run(["clang-tidy-22", *options, unit.name, "--", *flags], capture_output=True, text=True)
    if done.returncode == 0:
        return ""
    return done.stdout or done.stderr or f"clang-tidy exited with {done.returncode}\n"


def run_clang_tidy(root: Path, paths: list[Path], jobs: int) -> str:
    """Returns the findings in the given absolute paths, or an empty string."""
    with tempfile.TemporaryDirectory() as include_dir, ThreadPoolExecutor(jobs) as pool:
        project, application = project_flags(root), application_flags(root, include_dir)

        def check(batch: list[Path]) -> str:
            return check_batch_unless_passed(root, application if is_application(batch[0]) else project, batch)

        return "".join(pool.map(check, batches_of(root, paths)))
