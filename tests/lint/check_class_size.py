"""No class of the product or the simulators has more than 50 methods, or a constructor with more than 10 parameters.

No class of the product has more than 25 data members, except those in MORE_DATA_MEMBERS.

No class of the core has a friend.
"""

import re

from common import Complaints, files, name_of
from cpp_classes import classes_in

MAX_METHODS = 50
MAX_DATA_MEMBERS = 25
# These have more, and may only shrink.
MORE_DATA_MEMBERS = {
    "Compactor": 28,
    "EventLoop": 42,
    "GroupConsumer::Impl": 32,
    "LmdbJournal": 38,
    "MappedTopic": 34,
    "Node": 38,
    "ReplicaManager": 31,
    "Router": 29,
    "SessionWriter": 32,
    "SpaceReclaimer": 28,
    "StartupFencing": 30,
}
MAX_PARAMETERS = 10
SAMPLE = """
class Sample final : public Base {
  public:
    Sample(int a, Options b = {}) : a_{a}, b_(b) {}
    Sample(const Sample&) = delete;
    bool operator==(const Sample& other) const;
    int get() const { return helper(1'000) + other("}"); }  // not(this)
    template <class T>
    std::optional<T> find(T key);
  private:
    struct Nested { void inner(); };
    using Callback = void (*)(int);
    std::function<void(int)> callback_;
    int a_ = make(3, b_), b_;
};
"""


def most_parameters(cpp_class):
    lists = [re.match(rf"(?:explicit )?{cpp_class.name}\(([^)]*)", text) for text in cpp_class.methods()]
    return max((re.sub(r"<[^<>]*>", "", each[1]).count(",") + 1 for each in lists if each), default=0)


def main():
    assert most_parameters(classes_in(SAMPLE)[0]) == 2
    assert [(each.name, len(each.methods())) for each in classes_in(SAMPLE)] == [("Sample", 4), ("Nested", 1)]
    assert classes_in(SAMPLE)[0].data_members() == ["callback_", "a_", "b_"]
    complaints, checked = Complaints(), 0
    for path in files(".h", ".cc", under=("schema", "node", "client", "tests/sim")):
        for each in classes_in(path.read_text()):
            checked += 1
            if (count := len(each.methods())) > MAX_METHODS:
                complaints.add(path, each.line, f"{each.name} has {count} methods, more than {MAX_METHODS}: split it")
            most = MORE_DATA_MEMBERS.get(each.name, MAX_DATA_MEMBERS)
            if (count := len(each.data_members())) > most and not name_of(path).startswith("tests/"):
                complaints.add(path, each.line, f"{each.name} has {count} data members, more than {most}")
            if (count := most_parameters(each)) > MAX_PARAMETERS:
                complaints.add(path, each.line, f"{each.name} takes {count} parameters, more than {MAX_PARAMETERS}")
            has_friend = any(text.startswith(("friend class", "friend struct")) for text in each.declarations)
            if has_friend and name_of(path).startswith("node/core/"):
                complaints.add(path, each.line, f"{each.name} has a friend: give it a method instead")
    complaints.exit(f"{checked} classes")


main()
