#include "node/core/groups/consumer_group.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <set>

#include "node/core/base/random.h"

namespace sedge::node {
namespace {

TopicId topic_id(std::string_view name) {
    TopicId id;
    id.bytes[0] = static_cast<std::uint8_t>(name.front());
    return id;
}

// Topics of one letter.
struct TestTopics {
    std::map<std::string, std::uint32_t, std::less<>> partitions;

    FindPartitions find() const {
        return [this](std::string_view name) -> std::optional<TopicPartitions> {
            const auto found = partitions.find(name);
            return found == partitions.end() ? std::nullopt : std::optional(TopicPartitions{topic_id(name), found->second});
        };
    }
};

GroupMember reader(std::vector<std::string> topics) {
    GroupMember member;
    member.topics = std::move(topics);
    return member;
}

// Everybody acts on what it was told, until there is nothing new.
void settle(GroupMembers& members, const FindPartitions& find) {
    for (int rounds = 0; rounds < 10; ++rounds) {
        const bool lets_go = std::any_of(members.by_id.begin(), members.by_id.end(), [](const auto& each) { return !each.second.letting_go.empty(); });
        if (!lets_go) return;
        for (auto& [id, member] : members.by_id) member.letting_go.clear();
        share_out(members, find);
    }
    FAIL("the shares never come to rest");
}

void check_owners(const GroupMembers& members) {
    std::set<PartitionId> owned;
    for (const auto& [id, member] : members.by_id) {
        for (const auto& [each, since] : member.assigned) CHECK(owned.insert(each).second);
        for (const auto& [each, since] : member.letting_go) CHECK(owned.insert(each).second);
        CHECK(member.epoch <= members.epoch);
    }
}

}  // namespace

TEST_CASE("a partition goes to another member once its owner has let go of it", "[consumer_group]") {
    const TestTopics topics{{{"t", 4}}};
    GroupMembers members;
    members.by_id["a"] = reader({"t"});
    share_out(members, topics.find());
    CHECK(members.by_id["a"].assigned.size() == 4);
    CHECK(members.by_id["a"].epoch == 1);

    members.by_id["b"] = reader({"t"});
    share_out(members, topics.find());
    CHECK(members.by_id["a"].assigned.size() == 2);
    CHECK(members.by_id["a"].letting_go.size() == 2);
    CHECK(members.by_id["b"].assigned.empty());
    const std::uint64_t epoch = members.by_id["b"].epoch;
    share_out(members, topics.find());
    CHECK(members.by_id["a"].letting_go.size() == 2);
    CHECK(members.by_id["b"].epoch == epoch);

    members.by_id["a"].letting_go.clear();
    share_out(members, topics.find());
    CHECK(members.by_id["a"].assigned.size() == 2);
    CHECK(members.by_id["b"].assigned.size() == 2);
    CHECK(members.by_id["b"].epoch > epoch);

    members.by_id.erase("a");
    share_out(members, topics.find());
    CHECK(members.by_id["b"].assigned.size() == 4);
}

TEST_CASE("members get only what they want to read, in fair shares", "[consumer_group]") {
    const TestTopics topics{{{"t", 6}, {"u", 1}}};
    GroupMembers members;
    members.by_id["a"] = reader({"t"});
    members.by_id["b"] = reader({"t", "u"});
    members.by_id["c"] = reader({"none"});
    share_out(members, topics.find());
    settle(members, topics.find());
    CHECK(members.by_id["a"].assigned.size() + members.by_id["b"].assigned.size() == 7);
    CHECK(members.by_id["b"].assigned.contains({topic_id("u"), PartitionIndex{0}}));
    CHECK(members.by_id["a"].assigned.size() >= 3);
    CHECK(members.by_id["c"].assigned.empty());
    CHECK(members.by_id["c"].epoch > 0);
}

TEST_CASE("whatever members do, no partition has two owners, and in the end all are shared out evenly", "[consumer_group]") {
    for (std::uint64_t seed = 0; seed < 300; ++seed) {
        CAPTURE(seed);
        Random random(seed);
        TestTopics topics{{{"t", 1 + static_cast<std::uint32_t>(random.below(20))}, {"u", 3}}};
        GroupMembers members;
        for (int step = 0; step < 40; ++step) {
            const std::string id(1, static_cast<char>('a' + random.below(6)));
            switch (random.below(5)) {
                case 0: members.by_id.try_emplace(id, reader({"t"})); break;
                case 1: members.by_id.try_emplace(id, reader({"t", "u"})); break;
                case 2: members.by_id.erase(id); break;
                case 3: topics.partitions["t"] = 1 + static_cast<std::uint32_t>(random.below(20)); break;
                default:
                    if (const auto found = members.by_id.find(id); found != members.by_id.end()) found->second.letting_go.clear();
            }
            share_out(members, topics.find());
            check_owners(members);
        }
        settle(members, topics.find());
        check_owners(members);
        std::size_t owned = 0, least = SIZE_MAX, most = 0;
        bool reads_u = false;
        for (const auto& [id, member] : members.by_id) {
            CHECK(member.letting_go.empty());
            owned += member.assigned.size();
            reads_u = reads_u || member.topics.size() == 2;
            const auto of_t = static_cast<std::size_t>(
                std::count_if(member.assigned.begin(), member.assigned.end(), [](const auto& each) { return each.first.topic == topic_id("t"); }));
            if (of_t == 0) continue;
            least = std::min(least, member.assigned.size());
            most = std::max(most, member.assigned.size());
        }
        if (members.by_id.empty()) continue;
        CHECK(owned == topics.partitions["t"] + (reads_u ? 3 : 0));
        if (!reads_u) CHECK(most <= least + 1);
    }
}

}  // namespace sedge::node
