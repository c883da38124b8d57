"""The README's commands, typed word for word in a copy of a checkout, and its figures."""

import os
import re
import subprocess

import pytest

from harness import wait_until
from harness.examples import ROOT, Reader, make_checkout, promised_lines, shell_blocks
from harness.node import PATIENCE_S

README = ROOT / "README.md"


@pytest.fixture
def reader(tmp_path):
    reader = Reader(tmp_path)
    yield reader
    reader.clean_up()


@pytest.fixture
def terminal(reader):
    """The arguments of subprocess.Popen() for a terminal in the reader's checkout."""
    make_checkout(reader.folder)
    environment = reader.environment | {"PATH": f"{reader.folder}/tools:{os.environ['PATH']}"}
    return {"cwd": reader.folder, "env": environment, "stdin": subprocess.DEVNULL}


def test_quick_start(own_network, reader, terminal, tmp_path):
    start_node, _run_tests, *examples = shell_blocks(README)
    assert len(examples) == 3 and all(map(promised_lines, examples))
    log = tmp_path / "node.log"
    with log.open("w") as output:
        node = subprocess.Popen(["bash", "-c", f"exec {start_node}"], stdout=output, stderr=output, **terminal)
    try:
        wait_until(lambda: "\nready node=" in log.read_text() or node.poll() is not None, "the node starts")
        assert node.poll() is None, log.read_text()
        reader.type_in(f"PATH='{terminal['env']['PATH']}'\n")  # this reader has not installed the programs
        for block in examples:
            reader.type_in(block)
        reader.type_in('sedge consume readings -e  # prints "71.5", "open" and "on"\n')
        reader.type_in("curl -fsS http://127.0.0.1:7780/\nsedge cluster health\ntest -f build/data/identity\n")
        node.terminate()
        assert node.wait(PATIENCE_S) == 0
    finally:
        node.kill()
        node.wait()


def test_the_test_command_exists(terminal):
    """That command runs this very test, so the test only asks it for help."""
    _start_node, run_tests, *_ = shell_blocks(README)
    assert "--rest" in subprocess.check_output([*run_tests.split(), "--help"], text=True, **terminal)


def test_first_python_program(own_network, reader):
    page = ROOT / "docs/guide/programs.md"
    program, *_ = re.findall(r"^```python\n(.*?)^```$", page.read_text(), re.DOTALL | re.MULTILINE)
    (reader.folder / "first.py").write_text(program)
    reader.follow([shell_blocks(page)[0], 'python3 first.py  # prints "0"\n'])


def test_each_figure_is_on_the_page_of_measurements():
    section = README.read_text().split("\n## Performance\n")[1].split("\n## ")[0]
    results = "".join(line.split("|")[2] for line in section.splitlines() if line.startswith("|"))
    number = re.compile(r"\d+(?:[.,]\d+)*")
    figures = set(number.findall(results))
    assert figures and figures <= set(number.findall((ROOT / "docs/reference/performance.md").read_text()))
