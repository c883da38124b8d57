"""Runs the example of the package's README with an installed package. scripts/test_python_install calls this."""

import importlib.metadata
import os
import re
import subprocess
import sys
from pathlib import Path

import sedge

sys.path += [str(Path(__file__).resolve().parents[2] / name) for name in ("scripts", "scripts/benchmarks")]
from bench_node import Node

package = Path(sedge.__file__).parent
assert package.is_relative_to(sys.prefix), f"{package} is not the installed package"
assert (package / "py.typed").exists()
assert importlib.metadata.version("sedge-client") == sedge.__version__

readme = importlib.metadata.metadata("sedge-client").get_payload()
example = re.search(r"```python\n(.*?)```", readme, re.DOTALL)[1]
with Node(os.environ["SEDGE_BIN"], sys.argv[1], "--segment-bytes", "16MB", "--data-in-memory", "true") as node:
    program = example.replace("127.0.0.1:7701", node.address).replace("records(timeout=1)", "poll(timeout=120)")
    output = subprocess.run([sys.executable, "-c", program], stdout=subprocess.PIPE, check=True, timeout=300).stdout
assert output == b"1 0\nb'boiler' b'71.5'\n", output
print(f"sedge {sedge.__version__} works")
