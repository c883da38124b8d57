"""No file outside its owner assigns replication's state.

The owners are the classes of node/core/log/role and ReplicaRole. They have no public data but other owners, so the
compiler holds most of the rule. This check keeps it so, and finds the assignments that would still compile.
"""

import re

from common import Complaints, files, name_of, without_comments

OWNERS = ("node/core/log/role/", "node/core/log/replica_role.")
# The queues of held responses are plain data, and have one user.
QUEUES, QUEUES_USER = "node/core/log/role/held_responses.h", "node/core/replication/leader/delayed_responses.cc"
# The members that an owner may show: each has private state itself, or is a collection of such.
PUBLIC_TYPES = {"Candidacy", "LogComparison", "IntactCopy", "LeaderReplicas", "LeaseRounds", "TransferState"}
PUBLIC_TYPES |= {"MoveWatch", "HeldResponses", "std::map<NodeId, FollowerProgress>"}
PUBLIC_PART = re.compile(r"^class \w+ \{\n  public:\n(.*?)^(?:  private:|\};)", re.S | re.M)
DATA = re.compile(r"^    (?!static |using |enum )(\w[\w:<>, ]*?) (\w+)(?: = [^;()]*)?;", re.M)
ASSIGNMENT = re.compile(r"\b(?:role|leader|follower)(?:\(\))?(?:\.|->)(\w+)(?:\(\)|\[\w+\])?\s*(?:[-+|&]?=(?!=)|\+\+)")
STATE = {"candidacy", "comparison", "intact", "replicas", "followers", "held", "rounds", "transfer", "move"}
STATE |= {"leader", "follower", "stream_order"}


def public_data(header):
    return [match for part in PUBLIC_PART.findall(header) for match in DATA.findall(part)]


def assigns_state(line):
    return any(member in STATE for member in ASSIGNMENT.findall(line))


def main():
    assert public_data("class A {\n  public:\n    int f() const;\n    bool is_on = false;\n};") == [("bool", "is_on")]
    assert assigns_state("partition.role->leader().transfer = {};")
    assert not assigns_state("if (role.leader().move == other) return;")
    complaints, checked = Complaints(), 0
    for path in files(".h", ".cc", under=("node",)):
        name, text = name_of(path), without_comments(path.read_text())
        if not name.startswith("node/core/"):
            continue
        checked += 1
        if name.startswith(OWNERS):
            for kind, member in public_data(text):
                if kind not in PUBLIC_TYPES:
                    complaints.add(path, 1, f"{member} is public: make it private, and name its transitions")
            structs = set(re.findall(r"^struct (\w+)", text, re.M)) - {"LogOffsets"}
            if structs and name != QUEUES:
                complaints.add(path, 1, f"{min(structs)} is a struct: state needs a class with private fields")
            continue
        for number, line in enumerate(text.splitlines(), 1):
            if assigns_state(line):
                complaints.add(path, number, "assigns replication's state: call a method of its owner")
            if re.search(r"\bleader(\(\))?\.held\b", line) and name != QUEUES_USER:
                complaints.add(path, number, "only DelayedResponses uses the held responses")
    complaints.exit(f"{checked} files")


main()
