#include "client/net/mesh_map.h"

#include <catch2/catch.hpp>

namespace sedge {
namespace {

NodeInfo node_info(const std::string& name, Labels labels = {}, const std::string& state = "alive") {
    return {name, "tcp://" + name + ":7701", state, "", false, std::move(labels)};
}

TopicInfo topic_info(const std::string& name, std::optional<std::string> leader, std::vector<std::string> replicas, std::vector<std::string> isr) {
    TopicInfo info{name, {}, {}, {}};
    info.partitions.push_back({PartitionIndex{0}, std::move(leader), Epoch{1}, std::move(replicas), std::move(isr), {}, {}, {}, 0});
    return info;
}

const MeshMap::Node nobody{"nobody", "", false, {}};
const MeshMap::Node& or_nobody(const MeshMap::Node* node) { return node == nullptr ? nobody : *node; }

}  // namespace

TEST_CASE("the map shows who leads what was wanted", "[mesh_map]") {
    MeshMap map;
    CHECK(map.want("t"));
    CHECK_FALSE(map.want("t"));
    CHECK(map.leader("t", PartitionIndex{0}) == nullptr);
    CHECK_FALSE(map.is_complete());
    map.learn({{node_info("a"), node_info("b"), node_info("c", {}, "dead")}, {topic_info("t", "b", {"a", "b"}, {"b"}), topic_info("other", "a", {"a"}, {"a"})}, {}});
    CHECK(or_nobody(map.leader("t", PartitionIndex{0})).address == "b:7701");
    CHECK(map.leader("t", PartitionIndex{1}) == nullptr);
    CHECK(map.leader("other", PartitionIndex{0}) == nullptr);
    CHECK(map.is_complete());
    CHECK(or_nobody(map.find("c")).is_down);

    SECTION("a partition without a leader") { map.learn({{node_info("a")}, {topic_info("t", std::nullopt, {"a"}, {"a"})}, {}}); }
    SECTION("a topic that the node does not know yet") { map.learn({{node_info("a")}, {}, {"t"}}); }
    CHECK(map.leader("t", PartitionIndex{0}) == nullptr);
    CHECK_FALSE(map.is_complete());
}

TEST_CASE("a topic is missing until the mesh has it", "[mesh_map]") {
    MeshMap map;
    map.want("t");
    CHECK_FALSE(map.is_missing("t"));  // nobody has been asked yet
    map.learn({{node_info("a")}, {}, {"t"}});
    CHECK(map.is_missing("t"));
    map.learn({{node_info("a")}, {topic_info("t", "a", {"a"}, {"a"})}, {}});
    CHECK_FALSE(map.is_missing("t"));
}

TEST_CASE("who hears of less than a majority of voters may be cut off", "[mesh_map]") {
    const auto voter = [](const std::string& name, const std::string& state) {
        NodeInfo info = node_info(name, {}, state);
        info.voter = true;
        return info;
    };
    MeshMap map;
    CHECK(map.sees_majority());
    map.learn({{voter("a", "alive"), voter("b", "suspect"), voter("c", "dead"), node_info("d", {}, "dead")}, {}, {}});
    CHECK(map.sees_majority());
    map.learn({{voter("a", "alive"), voter("b", "dead"), voter("c", "dead"), node_info("d")}, {}, {}});
    CHECK_FALSE(map.sees_majority());
}

TEST_CASE("a leader that is called dead, or that nobody describes, is none", "[mesh_map]") {
    MeshMap map;
    map.want("t");
    map.learn({{node_info("a"), node_info("b", {}, GENERATE("dead", "left"))}, {topic_info("t", "b", {"b"}, {"b"})}, {}});
    CHECK(map.leader("t", PartitionIndex{0}) == nullptr);
    map.learn({{node_info("a")}, {topic_info("t", "b", {"b"}, {"b"})}, {}});
    CHECK(map.leader("t", PartitionIndex{0}) == nullptr);
}

TEST_CASE("the nearest replica shares the most labels, from the first on", "[mesh_map]") {
    MeshMap map;
    map.want("t");
    const std::vector<NodeInfo> nodes{node_info("leader", {{"site", "north"}, {"rack", "1"}}), node_info("b", {{"rack", "2"}, {"site", "south"}}),
                                      node_info("c", {{"site", "south"}, {"rack", "1"}}), node_info("lags", {{"site", "west"}}), node_info("d", {{"site", "east"}}, "dead")};
    map.learn({nodes, {topic_info("t", "leader", {"b", "c", "leader", "lags", "d"}, {"leader", "c", "b", "d"})}, {}});
    const auto nearest = [&](const Labels& labels) { return or_nobody(map.nearest("t", PartitionIndex{0}, labels)).name; };
    CHECK(nearest({{"site", "south"}, {"rack", "1"}}) == "c");
    CHECK(nearest({{"site", "south"}, {"rack", "2"}}) == "b");
    CHECK(nearest({{"site", "south"}, {"rack", "9"}}) == "b");  // the first in the order of placement
    CHECK(nearest({{"site", "north"}, {"rack", "2"}}) == "leader");
    CHECK(nearest({{"site", "nowhere"}, {"rack", "2"}}) == "leader");  // a rack of that name elsewhere is no nearer
    CHECK(nearest({{"site", "west"}}) == "leader");                    // not in sync
    CHECK(nearest({{"site", "east"}}) == "leader");                    // dead
    CHECK(nearest({}) == "leader");
    map.learn({nodes, {topic_info("t", std::nullopt, {"leader", "b", "c"}, {"b", "c"})}, {}});
    CHECK(nearest({{"site", "south"}}) == "b");  // in a failover, too
}

}  // namespace sedge
