"""The examples of the last release work with today's library, Python package and programs."""

import os
import re
import sys
from pathlib import Path

import pytest

from application import BUILD, CXX, ROOT, pkg_config, run
from harness.node import BIN
from releases import PREVIOUS


@pytest.fixture(scope="module")
def prefix(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("prefix")
    run("cmake", "--install", BUILD, "--component", "client", "--prefix", folder)
    return folder


def build(source: Path, program: Path, prefix: Path) -> None:
    run(CXX, "-std=c++20", "-w", source, *pkg_config(prefix, "--cflags", "--libs"), "-o", program)


def test_the_manuals_examples_build(prefix: Path, tmp_path: Path) -> None:
    """A block of C++ is a whole program, or the body of its main()."""
    PREVIOUS.unpack(tmp_path, "*.md")
    text = "".join(page.read_text() for page in [tmp_path / "README.md", *tmp_path.glob("docs/**/library.md")])
    blocks = re.findall(r"^```cpp\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)
    assert blocks
    source = "#include <sedge/sedge.h>\n#include <iostream>\nint main() {}\n"
    for number, block in enumerate(blocks):
        program = block if "int main(" in block else f"int main() {{\n{block}}}\n"
        source += program.replace("int main(", f"int example_{number}(")
    (tmp_path / "manual.cc").write_text(source)
    build(tmp_path / "manual.cc", tmp_path / "manual", prefix)


def test_the_example_programs_pass_the_tests_of_their_release(prefix: Path, tmp_path: Path) -> None:
    PREVIOUS.unpack(tmp_path, "client/examples", "scripts", "tests/cluster", "tests/examples", "tests/python_package")
    (tmp_path / "client/python").symlink_to(ROOT / "client/python")
    programs = tmp_path / "bin"
    (programs / "examples").mkdir(parents=True)
    for name in ("sedge", "sedged"):
        (programs / name).symlink_to(BIN / name)
    for source in tmp_path.glob("client/examples/cpp/*.cc"):
        build(source, programs / "examples" / source.stem, prefix)
    (tmp_path / "pytest.ini").touch()  # today's settings must not apply
    options = ["-q", "-p", "no:cacheprovider", f"--basetemp={tmp_path / 'scratch'}", "--ignore=test_languages.py"]
    environment = {**os.environ, "SEDGE_BIN": str(programs)}
    output = run(sys.executable, "-B", "-m", "pytest", *options, cwd=tmp_path / "tests/examples", env=environment)
    assert "skipped" not in output
