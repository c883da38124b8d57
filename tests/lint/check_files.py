"""Every file: short enough to read, plain to diff, and naming nothing of the machine that it was written on."""

import re

from common import Complaints, files

MAX_LINES = 600
CODE = (".h", ".cc", ".py", ".cmake", ".txt", ".sh", "")
# An absolute path lies in a directory that is the same on every Debian system, or is a route of an HTTP API.
SYSTEM = {"bin", "dev", "etc", "lib", "mnt", "proc", "run", "srv", "sys", "usr", "var"}
ROUTES = {"mqtt", "api", "cluster", "connectors", "console", "groups", "links", "losses", "messages", "nodes", "sites", "topics", "transactions", "users", "zmq"}
ABSOLUTE = re.compile(r"""(?:^|[\s=(])["'`]?/([A-Za-z][\w.-]*)/[\w.%]""")
# Paths in a container or a test's own system, and texts that only look like paths.
MADE_UP = re.compile(
    r"/(?:(?:tmp/)?(?:sedge|packages)|home/(?:operator1|Ann@corp)|no/such|archive/lines|from/file|new/data|json/0|cli/main)\b"
)
PACKAGE_HOST = re.compile(r"https?://[\w.-]*(?:mirror|artifact|registry|proxy)[\w.-]*")


def names_one_machine(line):
    roots = (path[1] for path in ABSOLUTE.finditer(line) if not MADE_UP.match(line, path.start(1) - 1))
    return any(root not in SYSTEM | ROUTES for root in roots) or PACKAGE_HOST.search(line)


def main():
    complaints, checked = Complaints(), 0
    for path in files(under=None):
        checked += 1
        try:
            text = path.read_text()
        except UnicodeDecodeError:
            continue  # data, such as a fuzz corpus
        lines = text.splitlines()
        if path.suffix in CODE and len(lines) > MAX_LINES and path.name != "LICENSE":
            complaints.add(path, len(lines), f"more than {MAX_LINES} lines: a file has one subject")
        for number, line in enumerate(lines, 1):
            if path.name != ".gitignore" and names_one_machine(line):
                complaints.add(path, number, "names a path or host of one machine")
            if line.startswith(("<<<<<<< ", ">>>>>>> ")):
                complaints.add(path, number, "an unresolved merge")
            if "\t" in line and path.suffix in (".h", ".cc", ".py"):
                complaints.add(path, number, "a tab")
    complaints.exit(f"{checked} files")


main()
