#include "client/group_consumer.h"

#include <catch2/catch.hpp>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/admin.h"
#include "client/net/connection.h"
#include "tests/unit/client/group_members.h"

namespace sedge::group_test {
namespace {

TEST_CASE("a member reads what the group has not read yet", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 2);
    append_to(broker, 0, 5);
    append_to(broker, 1, 5);
    SECTION("from the beginning, if it has committed nothing") {
        Member member(broker);
        member.read(10);
        CHECK(member.positions() == Offsets{{0, 5}, {1, 5}});
    }
    SECTION("or from the end") {
        GroupOptions options;
        options.fresh = StartAt::end();
        Member member(broker, options);
        member.own(2);
        broker.append("t", {"new"});
        member.read(1);
        CHECK(member.values.front() == "new");
    }
    SECTION("from where it has committed") {
        REQUIRE(Group(broker).admin.seek_group("g", {{"t", PartitionIndex{0}, Offset{3}}, {"t", PartitionIndex{1}, Offset{5}}}).ok());
        Member member(broker);
        member.read(2);
        CHECK(member.values == std::vector<std::string>{"0:3", "0:4"});
    }
}

TEST_CASE("a member does not pass over records that took the offsets of lost ones", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    const auto others = append_to(broker, 0, 3);
    CommitOffsetsRequest commit;  // by a member that read two of another log
    commit.group = "g";
    commit.offsets.push_back({"t", PartitionIndex{0}, Offset{2}, Epoch{7}});
    REQUIRE(Connection(to(broker)).call_until(commit, kLongMs).status.ok());
    Group group(broker);
    Member member(broker, commits_at_once());
    std::vector<ConsumerProblem> problems;
    wait_until([&] {
        if (problems.empty()) problems = member.consumer.poll(kPollMs).problems();
        return !problems.empty();
    });
    CHECK(problems.front().status.code == ErrorCode::offset_out_of_range);
    CHECK(problems.front().has_gone_back());
    member.read(3);
    CHECK(member.values == others);
    wait_until([&] { return (void)member.poll(), group.committed()[0] == 3; });
}

TEST_CASE("the place that a member has gone back to is committed before anything is read there", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    append_to(broker, 0, 3);
    CommitOffsetsRequest commit;
    commit.group = "g";
    commit.offsets.push_back({"t", PartitionIndex{0}, Offset{2}, Epoch{7}});
    REQUIRE(Connection(to(broker)).call_until(commit, kLongMs).status.ok());
    Group group(broker);
    Member member(broker, only_commit_commits());
    member.read(3);
    wait_until([&] { return (void)member.poll(), group.committed()[0] == 0; });
    REQUIRE(member.consumer.commit().ok());
    CHECK(group.committed()[0] == 3);
}

TEST_CASE("what was dealt with is committed now and then", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    append_to(broker, 0, 5);
    Group group(broker);
    Member member(broker, commits_at_once());
    member.read(5);
    CHECK(group.committed()[0] == 0);  // perhaps they are still being dealt with
    wait_until([&] { return (void)member.poll(), group.committed()[0] == 5; });
}

TEST_CASE("a member that ends leaves, and what it got last is the next one's", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    const auto first = append_to(broker, 0, 5);
    Group group(broker);
    {
        Member member(broker);
        member.read(5);
        broker.append("t", {"last"});
        member.read(6);
    }
    CHECK(group.members().empty());
    CHECK(group.committed() == Offsets{{0, 5}});
    Member next(broker);
    next.read(1);
    CHECK(next.values.front() == "last");
}

TEST_CASE("a member goes on from what it has committed, though the group has lost that", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    GroupOptions options = only_commit_commits();
    options.fresh = StartAt::end();
    Member member(broker, options);
    member.own(1);
    broker.append("t", {"first"});
    member.read(1);
    REQUIRE(member.consumer.commit().ok());
    broker.forget_groups();
    broker.append("t", {"second"});
    member.read(2);
    CHECK(member.values == std::vector<std::string>{"first", "second"});
    Group group(broker);
    wait_until([&] { return (void)member.poll(), group.committed()[0] == 1; });  // for whoever comes next
}

TEST_CASE("what a member has committed of a topic does not count for another one of that name", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    broker.append("t", {"first"});
    Member member(broker, only_commit_commits());
    member.read(1);
    REQUIRE(member.consumer.commit().ok());
    broker.pass_group_time(kLongerThanSessionMs);  // it is put out, and hears of nothing before it is back
    Group group(broker);
    REQUIRE(group.admin.delete_topic("t").ok());
    REQUIRE(group.admin.create_topic({.name = "t"}).ok());
    broker.append("t", {"other"});
    member.read(2);
    CHECK(member.values == std::vector<std::string>{"first", "other"});
}

TEST_CASE("with commit() alone nothing else is committed but the start", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    append_to(broker, 0, 5);
    Offsets committed{{0, 0}};
    {
        Member member(broker, only_commit_commits());
        member.read(5);
        SECTION("not even when it ends") { (void)member.poll(); }
        SECTION("all that was returned") {
            REQUIRE(member.consumer.commit().ok());
            committed = {{0, 5}};
        }
        SECTION("a part of it") {
            REQUIRE(member.consumer.commit({{"t", PartitionIndex{0}, Offset{2}}}).ok());
            committed = {{0, 2}};
        }
        SECTION("not what is somebody else's") {
            CHECK(member.consumer.commit({{"t", PartitionIndex{1}, Offset{2}}}).code == ErrorCode::not_assigned);
        }
    }
    CHECK(Group(broker).committed() == committed);
}

TEST_CASE("members share the partitions, and each record is dealt with once", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 4);
    std::set<std::string> all;
    for (std::uint32_t partition = 0; partition < 4; ++partition) all.merge(as_set(append_to(broker, partition, 5)));
    Member first(broker);
    first.read(20);
    Member second(broker);
    wait_until([&] {
        (void)first.poll(), (void)second.poll();
        return first.consumer.positions().size() == 2 && second.consumer.positions().size() == 2;
    });
    // It was handed over where the first one had stopped; none of it comes to both from here on.
    const Offsets own = first.positions();
    for (std::uint32_t partition = 0; partition < 4; ++partition) broker.append("t", {"new " + std::to_string(partition)}, partition);
    wait_until([&] { return (void)first.poll(), (void)second.poll(), first.values.size() + second.values.size() == 24; });
    CHECK(second.values.size() == 2);
    for (const std::string& value : second.values) CHECK_FALSE(own.contains(static_cast<std::uint32_t>(value.back() - '0')));
}

TEST_CASE("a member that was put out joins anew, and goes on from what is committed", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    append_to(broker, 0, 5);
    Group group(broker);
    Member member(broker, only_commit_commits());
    member.read(5);
    REQUIRE(member.consumer.commit({{"t", PartitionIndex{0}, Offset{3}}}).ok());
    const auto before = group.members();
    broker.pass_group_time(kLongerThanSessionMs);
    wait_until([&] { return group.members() != before; });
    SECTION("its commits are refused until it has seen that") {
        CHECK(member.consumer.commit().code == ErrorCode::unknown_member);
        CHECK(group.committed() == Offsets{{0, 3}});
    }
    member.read(7);
    CHECK(member.values[5] == "0:3");
    CHECK(member.consumer.commit().ok());
    CHECK(group.committed() == Offsets{{0, 5}});
}

TEST_CASE("a commit that is refused says so", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    append_to(broker, 0, 5);
    Member member(broker, only_commit_commits());
    member.read(5);
    broker.refusal = ErrorCode::not_assigned;
    broker.refuse_commits = 1;
    CHECK(member.consumer.commit().code == ErrorCode::not_assigned);
    CHECK(member.consumer.commit().ok());
}

TEST_CASE("commits that fail beside the reading are trouble", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    Member member(broker, commits_at_once());
    member.own(1);
    append_to(broker, 0, 5);
    broker.refusal = ErrorCode::record_too_large;  // one that is not sent again
    broker.refuse_commits = 1'000'000;
    wait_until([&] { return (void)member.poll(), member.consumer.trouble().code == ErrorCode::record_too_large; });
    broker.refuse_commits = 0;
    wait_until([&] { return (void)member.poll(), member.consumer.trouble().ok(); });
}

TEST_CASE("a partition of which nobody says where it begins holds up no other", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 2);
    append_to(broker, 0, 5);
    append_to(broker, 1, 5);
    broker.refused_partition = 1;
    Member member(broker);
    member.read(5);
    CHECK(member.consumer.trouble().code != ErrorCode::ok);
    broker.refused_partition = -1;
    member.read(10);
}

TEST_CASE("a mesh that goes away and comes back costs a member no record", "[group_consumer]") {
    const std::uint64_t away_ms = GENERATE(std::uint64_t{0}, kLongerThanSessionMs);
    test::FakeBroker broker;
    broker.add_topic("t", 2);
    Member member(broker, commits_at_once());
    member.own(2);
    std::set<std::string> all;
    for (int round = 0; round < 3; ++round) {
        for (std::uint32_t partition = 0; partition < 2; ++partition) {
            const std::string value = std::to_string(partition) + " in round " + std::to_string(round);
            broker.append("t", {value}, partition);
            all.insert(value);
        }
        (void)member.poll();
        broker.stop();
        (void)member.poll();
        broker.pass_group_time(away_ms);
        broker.start();
        wait_until([&] { return (void)member.poll(), as_set(member.values) == all; });
    }
}

// `fresh` counts once for a group: a member that is put out before its first commit must not skip what came meanwhile.
TEST_CASE("where a group has begun is kept, also if it was at the end", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    append_to(broker, 0, 5);
    GroupOptions options = only_commit_commits();
    options.fresh = StartAt::end();
    {
        Member member(broker, options);
        member.own(1);
    }
    broker.append("t", {"between"});
    Member next(broker, options);
    next.own(1);
    broker.append("t", {"after"});
    next.read(2);
    CHECK(next.values.front() == "between");
}

TEST_CASE("no more is committed than poll() has returned", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    append_to(broker, 0, 5);
    Member member(broker, only_commit_commits());
    member.read(5);
    CHECK(member.consumer.commit({{"t", PartitionIndex{0}, Offset{1'000}}}).ok());
    CHECK(Group(broker).committed() == Offsets{{0, 5}});
}

TEST_CASE("a member leaves a node that is cut off from the mesh", "[group_consumer]") {
    test::FakeBroker given;
    test::FakeBroker other("other", given);
    given.add_topic("t", 1);
    Member member(given, only_commit_commits());
    append_to(given, 0, 5);
    member.read(5);
    given.is_cut_off = true;
    CHECK(member.consumer.commit().ok());
}

TEST_CASE("a topic that does not exist is trouble, and is read once it was made", "[group_consumer]") {
    test::FakeBroker broker;
    Member member(broker);
    wait_until([&] { return (void)member.poll(), member.consumer.trouble().code == ErrorCode::unknown_topic; });
    broker.add_topic("t", 1);
    append_to(broker, 0, 5);
    member.read(5);
}

TEST_CASE("an application that hangs loses its partitions, until it polls again", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    append_to(broker, 0, 5);
    Group group(broker);
    GroupOptions options = only_commit_commits();
    options.session_ms = limits::kMinSessionMs;  // so that it looks often
    options.max_poll_interval_ms = 100;
    Member member(broker, options);
    member.read(5);
    wait_until([&] { return group.members().empty(); });
    CHECK(member.consumer.commit().code == ErrorCode::unknown_member);
    member.read(10);
}

TEST_CASE("a paused member gets no records, commits in the background and hands partitions over", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 2);
    append_to(broker, 0, 5);
    Group group(broker);
    Member member(broker, only_commit_commits());
    member.read(5);
    member.consumer.pause();
    append_to(broker, 0, 5);
    append_to(broker, 1, 5);
    REQUIRE(member.consumer.commit_async({{"t", PartitionIndex{0}, Offset{3}}}).ok());
    wait_until([&] { return group.committed()[0] == 3; });
    Member second(broker, only_commit_commits());
    member.own(1);
    CHECK(member.values.size() == 5);
    member.consumer.resume();
    member.read(10);
}

TEST_CASE("an application hears of partitions that go while it may still commit", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 2);
    append_to(broker, 0, 5);
    append_to(broker, 1, 5);
    std::vector<GroupPosition> taken;
    bool is_committed = false;
    GroupOptions options = only_commit_commits();
    std::optional<Member> first;
    options.on_taken = [&](const std::vector<GroupPosition>& partitions, bool still_own) {
        taken = partitions;
        is_committed = still_own && first->consumer.commit(partitions).ok();
    };
    first.emplace(broker, options);
    first->read(10);
    SECTION("to another member") {
        Member second(broker);
        wait_until([&] { return (void)first->poll(), (void)second.poll(), !second.consumer.positions().empty(); });
        REQUIRE(taken.size() == 1);
        CHECK(taken.front().next == Offset{5});
        CHECK(is_committed);
        CHECK(second.positions() == Offsets{{taken.front().partition.value, 5}});
    }
    SECTION("or that it may not, when they have gone") {
        broker.pass_group_time(kLongerThanSessionMs);
        first->read(20);
        CHECK(taken.size() == 2);
        CHECK_FALSE(is_committed);
    }
}

}  // namespace
}  // namespace sedge::group_test
