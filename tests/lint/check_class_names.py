"""No two headers of node/ define a class with the same name in the same namespace.

The linker would silently use one class's inline functions for both.
"""

import re

from common import Complaints, files, name_of, without_comments

DEFINITION = re.compile(r"^(?:class|struct) (\w+)(?: final)?(?: : [^;]*| \{.*)$")


def main():
    complaints, defined_in = Complaints(), {}
    for path in files(".h"):
        if not name_of(path).startswith("node/"):
            continue
        namespace = ""
        for number, line in enumerate(without_comments(path.read_text()).splitlines(), 1):
            namespace = line if line.startswith("namespace sedge") else namespace
            match = DEFINITION.match(line)
            if match and defined_in.setdefault((namespace, match[1]), path) != path:
                complaints.add(path, number, f"{name_of(defined_in[namespace, match[1]])} defines {match[1]}, too")
    complaints.exit(f"{len(defined_in)} classes")


main()
