"""The examples of docs/reference/python.md, run in order against one node."""

import re

from support import ROOT, run_python


def test_the_examples_run(node):
    examples = re.findall(
        r"^```python\n(.*?)^```$", (ROOT / "docs/reference/python.md").read_text(), re.DOTALL | re.MULTILINE
    )
    code, output, errors = run_python("\n".join(examples).replace("127.0.0.1:7701", node.address))
    assert code == 0, errors
    assert output.startswith("1 0\n") and output.endswith("\n71.5\n")
