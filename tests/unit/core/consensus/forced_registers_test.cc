#include "node/core/topics/forced_registers.h"

#include <catch2/catch.hpp>

#include "node/core/log/epoch_jump.h"
#include "node/core/log/topic/placement.h"
#include "node/core/log/topic/topic_register.h"

namespace sedge::node {
namespace {

// The register of t/0 after a forced quorum that only "a" survives. Before it, "b" was alone in the ISR.
PartitionRegister forced_without_b(const TopicDescription& topic, std::uint32_t switched_at) {
    const RegisterKey key = partition_key({topic.id, PartitionIndex{}});
    PartitionRegister known{Epoch{7}, NodeId{2}, 1, false, {{NodeId{2}, LogId{9}}}};
    known.placement = switched_at;
    std::map<RegisterKey, RegisterValue> newest{{topic_key(topic.name), encode_topic_register({false, topic})}};
    encode_partition_register(known, newest[key]);
    const ForcedRegisters forced = forced_registers(newest, {NodeId{1}, {{NodeId{1}, "a"}}}, Catalogue(), 1);
    CHECK(forced.to_recover.size() == 1);
    return decode_partition_register(forced.values.at(key)).value_or(PartitionRegister{});
}

}  // namespace

TEST_CASE("a forced quorum takes back a switch that the topic does not know", "[forced_registers]") {
    const TopicDescription topic{TopicId{{1}}, "t", 1, 2, {}, {"a", "b"}};
    const PartitionRegister forced = forced_without_b(topic, 5);
    CHECK(forced.placement == placement_version(topic, PartitionIndex{}));
    CHECK(forced.epoch.value >= 2 * epoch_window(Epoch{}));
    CHECK(forced.resigned);
}

TEST_CASE("a forced quorum takes back a switch to a node that is lost", "[forced_registers]") {
    TopicDescription topic{TopicId{{1}}, "t", 1, 1, {}, {"a"}};
    REQUIRE(begin_move(topic, PartitionIndex{}, {"b"}, 0));
    const std::uint32_t version = placement_version(topic, PartitionIndex{});
    CHECK(forced_without_b(topic, version).placement < version);
}

}  // namespace sedge::node
