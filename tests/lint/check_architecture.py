"""The diagrams and tables of docs/design/broker-parts.md match the classes of node/core.

With --write it updates them. The last column of each table is prose, which it keeps.
"""

import re
import sys

from common import ROOT, Complaints, files, name_of
from cpp_classes import classes_in

PAGE = ROOT / "docs/design/broker-parts.md"
OWNERS = {"## The parts of the broker": "Broker::Parts", "## The parts of replication": "ReplicaManager"}
LISTENERS = "## Calls in the other direction"
# Plain data, which the page names in its text. Arrows to them would hide the others.
VALUES = set("BrokerOptions Effects Lifecycle Random Tickets Catalogue PeerNotes".split())
VALUES |= {"CoreContext", "ReplicaListeners", "ReplicaCounters"}
# Every implementer of these must be in its list in broker_parts.h.
LISTS = {"Part": r"in_order\{(.*?)\}", "ProblemSource": r"reporter\.connect\(\s*\{(.*?)\}"}


def folder_of(header):
    """The folder of node/core that holds the header, however deep."""
    return next((each.name for each in header.parents if each.parent.name == "core"), "core")


CLASSES, FOLDERS = {}, {}
for header in files(".h", under=("node",)):
    if name_of(header).startswith("node/core/"):
        for found in classes_in(header.read_text()):
            # A small nested struct may have the name of a part.
            if found.name not in CLASSES or len(found.declarations) > len(CLASSES[found.name].declarations):
                CLASSES[found.name], FOLDERS[found.name] = found, folder_of(header)


def parts_of(owner):
    return [name for name in CLASSES[owner].member_types(references=False) if name in CLASSES and name not in VALUES]


def calls(part, among):
    """The parts that `part` holds a reference to."""
    held = CLASSES[part].member_types(references=True)
    for table in CLASSES[part].member_types(references=False):
        held += CLASSES[table].member_types(references=True) if table.endswith("Receivers") else []
    return [name for name in among if name in held]


def diagram(parts):
    """Leaves out each arrow that a longer path implies."""
    reach, lines = {}, ["```mermaid", "flowchart TD"]
    folders = list(dict.fromkeys(FOLDERS[part] for part in parts))
    for folder in folders if len(folders) > 1 else []:
        members = "; ".join(part for part in parts if FOLDERS[part] == folder)
        lines += [f"  subgraph {folder}/", f"    {members}", "  end"]
    for part in parts:
        direct = calls(part, list(reach))
        implied = {name for each in direct for name in reach[each]}
        reach[part] = implied | set(direct)
        if drawn := [name for name in direct if name not in implied]:
            lines.append(f"  {part} --> {' & '.join(drawn)}")
    return "\n".join([*lines, "```"])


def listener_rows(parts):
    implemented_by = {}
    for part in parts:
        for base in CLASSES[part].bases:
            implemented_by.setdefault(base, []).append(part)
    return {name: [", ".join(classes)] for name, classes in implemented_by.items() if name not in LISTS}


def with_rows(section, rows):
    """The section with these rows in its table. A row begins with a name in backquotes and keeps its last cell."""
    row = r"^\| `(\w+)` \|.*\| (.*) \|\n"
    prose = dict(re.findall(row, section, re.M))
    table = "".join(f"| `{name}` | {' | '.join(cells)} | {prose.get(name, '?')} |\n" for name, cells in rows.items())
    return re.sub(f"(?:{row})+", lambda _: table, section, count=1, flags=re.M)


def updated(section, complaints):
    heading = section.partition("\n")[0]
    if heading == LISTENERS:
        return with_rows(section, listener_rows([part for owner in OWNERS.values() for part in parts_of(owner)]))
    if heading not in OWNERS:
        return section
    parts = parts_of(OWNERS[heading])
    for index, part in enumerate(parts):
        for later in calls(part, parts[index:]):
            complaints.add(PAGE, 1, f"{part} holds {later}, which is constructed after it: use a listener")
    section = re.sub(r"```mermaid.*?```", lambda _: diagram(parts), section, flags=re.S)
    return with_rows(section, {part: [FOLDERS[part] + "/", ", ".join(calls(part, parts)) or "-"] for part in parts})


def check_lists(complaints):
    header = ROOT / "node/core/broker_parts.h"
    text = header.read_text()
    for interface, pattern in LISTS.items():
        listed = re.findall(r"&(\w+)(?!\w|\.)", re.search(pattern, text, re.S)[1])
        for part, member in re.findall(r"^    (\w+) (\w+)[{;]", text, re.M):
            if part in CLASSES and interface in CLASSES[part].bases and listed.count(member) != 1:
                complaints.add(header, 1, f"{member} is a {interface}, so their list must name it once")


def main():
    complaints, text = Complaints(), PAGE.read_text()
    wanted = "".join(updated(section, complaints) for section in re.split(r"^(?=## )", text, flags=re.M))
    if sys.argv[1:] == ["--write"]:
        PAGE.write_text(wanted)
    elif wanted != text:
        complaints.add(PAGE, 1, "does not match the code: run tests/lint/check_architecture.py --write")
    for number, line in enumerate(wanted.splitlines(), 1):
        if line.endswith("| ? |"):
            complaints.add(PAGE, number, "describe this class in place of the question mark")
    check_lists(complaints)
    for heading in [*OWNERS, LISTENERS]:
        if heading + "\n" not in text:
            complaints.add(PAGE, 1, f"the section '{heading}' is missing")
    for folder in sorted(set(FOLDERS.values()) - {"core"}):
        if f"| `node/core/{folder}/` |" not in text:
            complaints.add(PAGE, 1, f"the source layout does not list node/core/{folder}/")
    complaints.exit(f"{sum(len(parts_of(owner)) for owner in OWNERS.values())} parts")


main()
