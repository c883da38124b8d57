"""The main path of the static programs, which the tarball and the container image hold."""

import subprocess

from harness import Sedge
from harness.node import BIN, PATIENCE_S

STATIC = BIN.parent / "static/bin"


def test_records_pass_through_the_static_programs(new_node):
    node = new_node()
    node.program = STATIC / "sedged"
    node.start()

    def sedge(*words, stdin=""):
        command = [STATIC / "sedge", *Sedge(node).command(*words)[1:]]
        return subprocess.check_output(command, input=stdin, text=True, timeout=PATIENCE_S)

    sedge("topic", "create", "t")
    sedge("produce", "t", "-z", "zstd", stdin="first\n")
    sedge(
        "produce",
        "t",
        "--input",
        "csv",
        "--time-column",
        "at",
        "--time-zone",
        "Europe/Oslo",
        stdin="at\n2025-07-01 12:00\n",
    )
    assert sedge("consume", "t", "-g", "readers", "-o", "beginning", "-n", "1") == "first\n"
    assert sedge("consume", "t", "-o", "1", "-e", "-f", "%T") == "1751364000000"
    assert node.stop() == 0
