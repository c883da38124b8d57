#include <catch2/catch.hpp>

#include "node/core/startup/check_in.h"
#include "node/core/startup/node_life.h"

using namespace sedge;
using namespace sedge::node;

TEST_CASE("only the next start from the same disk goes on with a node's life", "[node_life]") {
    const NodeLife last{AcceptorId{7}, 5, 100, "tcp://a:1"};
    struct {
        const char* what;
        NodeLife next;
        bool goes_on;
    } const cases[] = {
        {"the next start", {AcceptorId{7}, 6, 101, "tcp://a:1"}, true},
        {"after a start that never came so far", {AcceptorId{7}, 8, 101, "tcp://b:2"}, true},
        {"the same start, asking again", {AcceptorId{7}, 5, 100, "tcp://a:1"}, true},
        {"a copy made before that start", {AcceptorId{7}, 5, 101, "tcp://a:1"}, false},
        {"an older copy", {AcceptorId{7}, 2, 101, "tcp://a:1"}, false},
        {"a disk whose place another one took", {AcceptorId{8}, 9, 101, "tcp://a:1"}, false},
    };
    for (const auto& each : cases) {
        INFO(each.what);
        CHECK(goes_on(last, each.next) == each.goes_on);
    }
}

TEST_CASE("a life is written and read again, and nothing else is one", "[node_life]") {
    const NodeLife life{AcceptorId{7}, 5, UINT64_MAX, "tcp://a:1"};
    Buffer bytes;
    encode_node_life(life, bytes);
    CHECK(decode_node_life(bytes) == life);
    for (std::size_t size = 0; size < bytes.size(); ++size) CHECK(!decode_node_life(ByteView(bytes).first(size)));
    CHECK(node_of_life(life_key(NodeId{UINT64_MAX})) == NodeId{UINT64_MAX});
    for (const char* key : {"life/", "life/x", "life/1x", "topic/1", "life"}) CHECK(!node_of_life(key));
}

TEST_CASE("of each disk the most is remembered, also by the next start", "[node_life]") {
    DiskMarks marks;
    marks.hear(NodeId{1}, {AcceptorId{10}, 5});
    marks.hear(NodeId{1}, {AcceptorId{10}, 4});
    marks.hear(NodeId{2}, {AcceptorId{20}, 9});
    marks.hear(NodeId{3}, {AcceptorId{}, 100});  // an older version says nothing
    CHECK(marks.has_changed());
    const SharedBytes bytes = marks.encode();
    CHECK(!marks.has_changed());
    marks.hear(NodeId{1}, {AcceptorId{10}, 5});
    CHECK(!marks.has_changed());
    DiskMarks again;
    REQUIRE(again.restore(bytes.view()));
    CHECK(again.most(AcceptorId{10}) == 5);
    CHECK(again.most(AcceptorId{20}) == 9);
    CHECK(again.most(AcceptorId{30}) == 0);
    CHECK(again.node_of(AcceptorId{20}) == NodeId{2});
    for (std::size_t size = 0; size < bytes.size(); ++size) CHECK(!DiskMarks().restore(bytes.view().first(size)));
}

TEST_CASE("the first report of an admitted incarnation replaces a disk mark, also after a restart", "[node_life]") {
    DiskMarks marks, restored;
    marks.hear(NodeId{1}, {AcceptorId{7}, 100});
    REQUIRE(restored.restore(marks.encode().view()));
    marks.hear_admitted(NodeId{1}, 42, {AcceptorId{7}, 60});
    marks.hear_admitted(NodeId{1}, 42, {AcceptorId{7}, 50});  // overtaken
    CHECK(marks.most(AcceptorId{7}) == 60);
    REQUIRE(restored.restore(marks.encode().view()));
    CHECK(restored.most(AcceptorId{7}) == 60);
}

TEST_CASE("what is written before a disk is known does not count, over all starts up to the one that is told", "[node_life]") {
    DiskMarks marks;
    marks.ask(20);
    CHECK(marks.own(23) == 20);
    DiskMarks next;
    REQUIRE(next.restore(marks.encode().view()));
    next.ask(25);
    CHECK(next.own(26) == 20);
    next.on_told();
    CHECK(next.own(27) == 20);  // until that is stored
    DiskMarks told;
    REQUIRE(told.restore(next.encode().view()));
    CHECK(told.own(27) == 27);
    next.on_told_stored();
    CHECK(next.own(28) == 28);
}

TEST_CASE("a start has checked in once a majority of voters has answered, and all others had time to", "[node_life]") {
    const VoterSet voters{3, {AcceptorId{1}, AcceptorId{2}, AcceptorId{3}}, {}};
    const std::vector<NodeId> living{NodeId{20}, NodeId{30}};
    CheckIn check_in({AcceptorId{1}, 100}, 1'000);
    CHECK(!check_in.is_complete(9'000, voters, living));
    check_in.on_answer(NodeId{20}, {AcceptorId{2}, 100, {}});
    CHECK(!check_in.is_complete(1'000 + life_limits::kEveryoneMs - 1, voters, living));
    CHECK(check_in.is_complete(1'000 + life_limits::kEveryoneMs, voters, living));
    CHECK(!check_in.is_older());
    check_in.on_answer(NodeId{30}, {AcceptorId{3}, 101, {}});
    CHECK(check_in.is_complete(1'001, voters, living));
    CHECK(check_in.is_older());
    CHECK(check_in.most_heard() == 101);
    const VoterSet changing{4, voters.voters, {AcceptorId{7}, AcceptorId{8}, AcceptorId{9}}};
    CHECK(check_in.is_complete(1'001, changing, living));  // somebody has to take the change back, if they are gone
}

TEST_CASE("the only voter waits for nobody who does not answer", "[node_life]") {
    CheckIn check_in({AcceptorId{1}, 100}, 1'000);
    CHECK(check_in.is_complete(1'000, {1, {AcceptorId{1}}, {}}, {}));
    CHECK(check_in.is_complete(1'000 + life_limits::kEveryoneMs, {1, {AcceptorId{1}}, {}}, {NodeId{2}}));
    CHECK(!check_in.is_complete(1'000'000, {}, {}));  // it does not know who votes
}

TEST_CASE("that a node lives elsewhere holds until its teller says otherwise", "[node_life]") {
    CheckIn check_in({AcceptorId{1}, 100}, 1'000);
    check_in.on_answer(NodeId{2}, {AcceptorId{2}, 0, "tcp://b:1"});
    check_in.on_answer(NodeId{3}, {AcceptorId{3}, 0, {}});
    CHECK(check_in.elsewhere() == "tcp://b:1");
    check_in.on_answer(NodeId{2}, {AcceptorId{2}, 0, {}});
    CHECK(!check_in.elsewhere());
}
