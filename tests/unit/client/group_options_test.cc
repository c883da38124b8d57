// A GroupConsumer with patterns, an instance, metadata, a policy for expired records, and transactions.
#include "tests/unit/client/group_members.h"

namespace sedge::group_test {

TEST_CASE("a member reads the topics that match its pattern, also later ones", "[group_consumer]") {
    test::FakeBroker broker;
    for (const char* topic : {"plant.a", "office"}) {
        broker.add_topic(topic, 1);
        broker.append(topic, {topic});
    }
    GroupConsumer consumer(to(broker), "g", {"plant.*"});
    std::vector<std::string> values;
    const auto has_read = [&](std::size_t count) {
        for (const auto& record : consumer.poll(kPollMs)) values.emplace_back(as_text(*record.value));
        return values.size() >= count;
    };
    wait_until([&] { return has_read(1); });
    broker.add_topic("plant.b", 1);
    broker.append("plant.b", {"plant.b"});
    wait_until([&] { return has_read(2); });
    CHECK(values == std::vector<std::string>{"plant.a", "plant.b"});
    CHECK(consumer.trouble().ok());
}

TEST_CASE("a static member stays in the group when it ends, and stops when it is fenced", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    append_to(broker, 0, 2);
    GroupOptions options = only_commit_commits();
    options.instance = "edge";
    options.session_ms = limits::kMaxSessionMs;
    {
        Member first(broker, options);
        first.read(2);
        REQUIRE(first.consumer.commit().ok());
    }
    CHECK(Group(broker).members().size() == 1);
    broker.append("t", {"third"});
    Member second(broker, options);
    second.read(1);
    Member third(broker, options);
    third.read(1);
    CHECK(third.values == second.values);

    CHECK(second.consumer.commit().code == ErrorCode::fenced);
    CHECK(second.next_problem().status.code == ErrorCode::fenced);
    CHECK(second.poll() == 0);
    CHECK(second.positions().empty());
    CHECK(second.consumer.trouble().code == ErrorCode::fenced);
    CHECK(third.consumer.commit().ok());
}

TEST_CASE("the next owner gets the metadata of a commit", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 30);
    {
        Member first(broker, only_commit_commits());
        first.own(30);
        auto positions = first.consumer.positions();
        positions.front().metadata.assign(limits::kMaxCommitMetadataBytes + 1, 'x');
        CHECK(first.consumer.commit(positions).code == ErrorCode::record_too_large);
        for (GroupPosition& each : positions) each.metadata = "file " + std::to_string(each.partition.value);
        REQUIRE(first.consumer.commit(positions).ok());
        CHECK(first.consumer.committed().back().metadata == "file 29");
    }
    Member second(broker);
    second.own(30);
    REQUIRE(second.consumer.committed().size() == 30);
    for (const GroupPosition& each : second.consumer.committed())
        CHECK(each.metadata == "file " + std::to_string(each.partition.value));
}

TEST_CASE("a member follows its policy when retention has passed the group's offset", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 2);
    for (const char* value : {"a", "b", "c", "d"}) broker.append("t", {value});
    REQUIRE(Group(broker).admin.seek_group("g", {{"t", PartitionIndex{0}, Offset{1}}}).ok());
    broker.remove_before("t", Offset{3});
    GroupOptions options = only_commit_commits();
    options.if_expired = GENERATE(IfExpired::start, IfExpired::end, IfExpired::stop);
    Member member(broker, options);
    const ConsumerProblem gap = member.next_problem();
    CHECK(gap.status.code == ErrorCode::offset_out_of_range);
    CHECK(gap.from == Offset{1});
    CHECK(gap.to == Offset{options.if_expired == IfExpired::end ? 4U : 3U});
    CHECK(gap.stopped == (options.if_expired == IfExpired::stop));

    broker.append("t", {"e"});
    broker.append("t", {"other"}, 1);
    std::set<std::string> wanted{"other"};
    if (options.if_expired != IfExpired::stop) wanted.insert("e");
    if (options.if_expired == IfExpired::start) wanted.insert("d");
    member.read(wanted.size());
    CHECK(as_set(member.values) == wanted);
    REQUIRE(member.consumer.commit().ok());
    CHECK(Group(broker).committed() == Offsets{{0, options.if_expired == IfExpired::stop ? 1 : 5}, {1, 1}});
    CHECK(member.consumer.trouble().ok() == (options.if_expired != IfExpired::stop));
}

TEST_CASE("a log that is truncated during a transaction commits nothing that it has read", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 1);
    broker.append("t", {"stays", "too"});
    broker.append("t", {"lost"});
    GroupOptions options;
    options.transactional = true;
    Member member(broker, options);
    member.read(3);
    broker.lose_last_batch("t");
    CHECK(member.next_problem().has_gone_back());
    member.poll();
    CHECK(Group(broker).committed() == Offsets{{0, 0}});
    member.consumer.rewind();
    member.read(5);
}

TEST_CASE("a transactional member keeps its partitions and offsets until the transaction ends", "[group_consumer]") {
    test::FakeBroker broker;
    broker.add_topic("t", 2);
    append_to(broker, 0, 3);
    append_to(broker, 1, 3);
    GroupOptions options = commits_at_once();
    CHECK(GroupConsumer(to(broker), "h", {"t"}, options).offsets_for_transaction().status().code ==
          ErrorCode::invalid_config);
    options.transactional = true;
    Member member(broker, options);
    member.read(6);
    CHECK(member.consumer.commit().code == ErrorCode::invalid_config);
    CHECK_FALSE(member.consumer.must_end_transaction());

    SECTION("an abort returns the records again") {
        member.consumer.rewind();
        member.read(12);
        CHECK(as_set(member.values).size() == 6);
    }
    SECTION("a rebalance waits") {
        Member other(broker);
        wait_until([&] { return member.poll(), other.poll(), member.consumer.must_end_transaction(); });
        member.poll();
        CHECK(member.positions() == Offsets{{0, 3}, {1, 3}});
        CHECK(Group(broker).committed() == Offsets{{0, 0}, {1, 0}});
        const auto offsets = member.consumer.offsets_for_transaction();
        REQUIRE(offsets.ok());
        CHECK(offsets->view().offsets.size() == 2);
        member.consumer.on_transaction_committed(*offsets);
        member.own(1);
        CHECK(member.consumer.offsets_for_transaction()->offsets.empty());
    }
    SECTION("an abort goes back only to the last commit") {
        const auto offsets = member.consumer.offsets_for_transaction();
        broker.append("t", {"next"});
        member.read(7);
        member.consumer.on_transaction_committed(*offsets);
        member.consumer.rewind();
        member.read(8);
        CHECK(member.values.back() == "next");
    }
    SECTION("a member that is put out reads nothing until it has aborted") {
        const std::string name = member.consumer.offsets_for_transaction()->member;
        broker.pass_group_time(kLongerThanSessionMs);
        CHECK(member.next_problem().status.code == ErrorCode::unknown_member);
        CHECK(member.consumer.must_end_transaction());
        CHECK(member.poll() == 0);
        CHECK(member.consumer.offsets_for_transaction()->member == name);
        member.consumer.rewind();
        member.read(12);
    }
}

}  // namespace sedge::group_test
