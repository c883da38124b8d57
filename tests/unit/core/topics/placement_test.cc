#include "node/core/log/topic/placement.h"

#include <catch2/catch.hpp>

using namespace sedge;
using namespace sedge::node;

namespace {

using Names = std::vector<std::string>;

Member member(std::uint64_t id, std::string name, std::string rack = "") {
    Member out;
    out.id = NodeId{id};
    out.facts.name = std::move(name);
    if (!rack.empty()) out.facts.labels.emplace_back("rack", std::move(rack));
    return out;
}

void add_topic(Catalogue& catalogue, std::uint32_t partitions, std::uint32_t replicas, Names nodes) {
    TopicDescription topic;
    topic.id.bytes[0] = static_cast<std::uint8_t>(catalogue.size());
    topic.name = "t" + std::to_string(catalogue.size());
    topic.partitions = partitions;
    topic.replicas = replicas;
    topic.nodes = std::move(nodes);
    catalogue.add(std::move(topic));
}

}  // namespace

TEST_CASE("a ring names every node once, also one that came back with another disk", "[placement]") {
    const std::vector<Member> members{member(1, "a"), member(2, "b"), member(3, "c"), member(102, "b")};
    CHECK(choose_ring(members, 3, {}) == Names{"a", "b", "c"});
}

TEST_CASE("a topic begins at the nodes with the least to do", "[placement]") {
    const std::vector<Member> members{member(1, "a"), member(2, "b"), member(3, "c")};
    Catalogue catalogue;
    for (const auto& expected : {Names{"a", "b", "c"}, Names{"c", "b", "a"}, Names{"b", "a", "c"}}) {
        const auto ring = choose_ring(members, 2, loads_of(catalogue));
        CHECK(ring == expected);
        add_topic(catalogue, 1, 2, ring);
    }
    SECTION("each leads one, and the next goes to who keeps least") {
        for (const Member& each : members) CHECK(loads_of(catalogue).at(each.facts.name).leaders == 1);
        CHECK(choose_ring(members, 2, loads_of(catalogue)) == Names{"c", "a", "b"});
    }
    SECTION("a large topic counts for more than a small one") {
        add_topic(catalogue, 7, 2, {"a", "b", "c"});  // a leads 3 and keeps 2 more, b leads 2 and keeps 3 more, c leads 2 and keeps 2 more
        CHECK(loads_of(catalogue).at("a").replicas == 2 + 5);
        CHECK(loads_of(catalogue).at("b").replicas == 3 + 5);
        CHECK(loads_of(catalogue).at("c").replicas == 1 + 4);
        CHECK(choose_ring(members, 1, loads_of(catalogue)) == Names{"c", "b", "a"});
    }
}

TEST_CASE("no partition has two replicas in one rack if there are enough racks", "[placement]") {
    SECTION("each node once, where that will do") {
        CHECK(choose_ring({member(1, "a", "1"), member(2, "b", "1"), member(3, "c", "2"), member(4, "d", "3")}, 2, {}) == Names{"a", "c", "b", "d"});
    }
    SECTION("a small rack's node several times") {
        CHECK(choose_ring({member(1, "a", "1"), member(2, "b", "1"), member(3, "c", "2")}, 2, {}) == Names{"a", "c", "b", "c"});
    }
    SECTION("who says nothing is a rack of its own") {
        CHECK(choose_ring({member(1, "a", "1"), member(2, "b"), member(3, "c")}, 2, {}) == Names{"a", "b", "c"});
    }
    SECTION("as far apart as possible where there are too few") {
        const std::vector<Member> members{member(1, "a", "1"), member(2, "b", "1"), member(3, "c", "2"), member(4, "d", "2")};
        CHECK(choose_ring(members, 3, {}) == Names{"a", "c", "b", "d"});
    }
}

TEST_CASE("a node whose disk is full comes last, however little it has to do", "[placement]") {
    Member full = member(1, "a");
    full.facts.labels.emplace_back(kDiskLabel, "full");
    CHECK(choose_ring({full, member(2, "b")}, 1, {}) == Names{"b", "a"});
}

TEST_CASE("a witness holds no data", "[placement]") {
    Member witness = member(2, "b");
    witness.facts.labels.emplace_back("witness", "true");
    CHECK(choose_ring({member(1, "a"), witness}, 1, {}) == Names{"a"});
}

TEST_CASE("neighbours in the ring keep a partition, the first one preferably leads it", "[placement]") {
    TopicDescription topic;
    topic.replicas = 2;
    topic.nodes = {"a", "b", "c"};
    CHECK(replicas_of(topic, PartitionIndex{0}) == std::vector<std::string>{"a", "b"});
    CHECK(replicas_of(topic, PartitionIndex{2}) == std::vector<std::string>{"c", "a"});
    CHECK(keeps(topic, PartitionIndex{2}, "a"));
    CHECK(!keeps(topic, PartitionIndex{2}, "b"));
}
