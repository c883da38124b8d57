// The edits of a placement, its encoding, the rules of the switch, and the throttle.
#include "node/core/replication/moves/move_rules.h"

#include <catch2/catch.hpp>

#include "node/core/base/random.h"
#include "node/core/consensus/register_codec.h"
#include "node/core/log/lineage.h"
#include "node/core/log/topic/topic_register.h"
#include "node/core/replication/moves/move_throttle.h"
#include "tests/unit/core/support/three_replicas.h"

using namespace sedge;
using namespace sedge::node;

namespace {

using Holders = std::vector<std::string>;

TopicDescription ring_topic(std::uint32_t partitions, std::uint32_t replicas, Holders ring = {"a", "b", "c"}) {
    return {TopicId{}, "t", partitions, replicas, {}, std::move(ring)};
}

Buffer bytes_of_topic(const TopicDescription& topic) {
    Buffer bytes;
    encode_topic(topic, bytes);
    return bytes;
}

void finish_every_move(TopicDescription& topic) {
    for (PartitionIndex index; index.value < topic.partitions; ++index.value)
        finish_move(topic, index, placement_version(topic, index));
}

}  // namespace

TEST_CASE("a redirected or cancelled move keeps every holder until it ends", "[move_rules]") {
    TopicDescription topic = ring_topic(3, 2);
    REQUIRE(begin_move(topic, {}, {"c", "b"}, 0));
    const std::uint32_t first = placement_version(topic, {});
    REQUIRE(begin_move(topic, {}, {"d"}, 0));
    cancel_move(topic, {});
    finish_move(topic, {}, first);
    CHECK(replicas_of(topic, {}) == Holders{"a", "b", "c", "d"});
    CHECK(target_of(topic, {}) == Holders{"a", "b"});
    finish_every_move(topic);
    CHECK(replicas_of(topic, {}) == Holders{"a", "b"});
    CHECK_FALSE(is_moving(topic, {}));
}

TEST_CASE("a move to where the partition is, or to no valid nodes, changes nothing", "[move_rules]") {
    TopicDescription topic = ring_topic(3, 2);
    CHECK(begin_move(topic, {}, {"a", "b"}, 0));
    CHECK_FALSE(begin_move(topic, {}, {}, 0));
    CHECK_FALSE(begin_move(topic, {}, {"c", "c"}, 0));
    CHECK(topic == ring_topic(3, 2));
    CHECK(bytes_of_topic(topic).front() == std::byte{0x96});  // the six fields that release 0.1 reads
}

TEST_CASE("added partitions and another number of replicas leave the others in place", "[move_rules]") {
    TopicDescription topic = ring_topic(2, 1);
    set_replicas(topic, 3);
    add_partition(topic, {"c"});
    CHECK(topic.placement.exceptions.empty());
    add_partition(topic, {"b", "c"});
    CHECK(replicas_of(topic, PartitionIndex{1}) == Holders{"b"});
    CHECK_FALSE(has_register(topic, PartitionIndex{2}));
    CHECK(has_register(topic, PartitionIndex{3}));
    Catalogue catalogue;
    catalogue.add(topic);
    REQUIRE(begin_move(topic, {}, {"c"}, 0));
    catalogue.alter(*catalogue.find("t"), topic);
    const NodeLoads loads = loads_of(catalogue);
    CHECK(loads.at("a").replicas == 0);
    CHECK(loads.at("b").leaders == 2);
    CHECK(loads.at("c").replicas == 3);
}

TEST_CASE("a placement that fell behind its partition's register moves on from the ISR", "[move_rules]") {
    TopicDescription topic = ring_topic(1, 2);
    repair_placement(topic, {}, 0, {"b"});
    CHECK(topic == ring_topic(1, 2));
    repair_placement(topic, {}, 3, {"c"});
    CHECK(placement_version(topic, {}) == 4);
    CHECK(replicas_of(topic, {}) == Holders{"a", "b", "c"});
    CHECK(target_of(topic, {}) == Holders{"a", "b"});
}

TEST_CASE("an old replica that is in sync again after the switch is not dropped", "[move_rules]") {
    TopicDescription topic = ring_topic(1, 1);
    REQUIRE(begin_move(topic, {}, {"b"}, 0));
    repair_placement(topic, {}, 1, {"a"});
    finish_move(topic, {}, 1);
    CHECK(replicas_of(topic, {}) == Holders{"a", "b"});
    CHECK(target_of(topic, {}) == Holders{"b"});
}

TEST_CASE("any sequence of edits survives the encoding", "[move_rules]") {
    Random random(GENERATE(range(1u, 11u)));
    TopicDescription topic = ring_topic(40, 2);
    for (int step = 0; step < 100; ++step) {
        const PartitionIndex index{static_cast<std::uint32_t>(random.below(topic.partitions))};
        Holders nodes;
        for (std::uint64_t i = random.below(4); i < 8; i += 1 + random.below(4))
            nodes.push_back("n" + std::to_string(i));
        switch (random.below(6)) {
            case 0: cancel_move(topic, index); break;
            case 1: finish_move(topic, index, placement_version(topic, index)); break;
            case 2: abandon_partition(topic, index, {nodes.front()}); break;
            case 3: add_partition(topic, {nodes.front(), "a"}); break;
            default: begin_move(topic, index, nodes, random.below(3));
        }
        REQUIRE(decode_topic(bytes_of_topic(topic)) == topic);
    }
    const Buffer bytes = bytes_of_topic(topic);
    CHECK_FALSE(decode_topic(ByteView(bytes).first(static_cast<std::size_t>(random.below(bytes.size())))));
}

TEST_CASE("all partitions of the widest topic can move at once, unless each goes its own way", "[move_rules]") {
    Holders ring;
    for (int i = 0; i < 30; ++i) ring.push_back("node-" + std::to_string(i));
    TopicDescription topic = ring_topic(limits::kMaxPartitionsPerTopic, 3, ring);
    const bool is_scattered = GENERATE(false, true);
    for (std::uint32_t i = 0; i < topic.partitions; ++i) {
        const std::uint32_t second = is_scattered ? i / 30 % 10 : 0, third = is_scattered ? i / 300 % 10 : 0;
        begin_move(topic, PartitionIndex{i}, {ring[(i + 7) % 10], ring[10 + second], ring[20 + third]}, 0);
    }
    REQUIRE(check_placement_size(topic).ok() == !is_scattered);
    if (is_scattered) return;
    finish_every_move(topic);
    CHECK(encode_topic_register({false, topic}).size() < register_limits::kMaxValueBytes / 4);
}

TEST_CASE("the switch waits for the whole target, except for old replicas that are down", "[move_rules]") {
    constexpr HolderState kInSync{true, true}, kBehind{false, true}, kDown{false, false};
    PartitionPlacement move{.holders = {"a", "b", "c", "d"}, .target = {"b", "c", "d"}, .before = 3};
    CHECK(awaited_nodes(move, {kInSync, kInSync, kInSync, kBehind}, 1) == Holders{"d"});
    CHECK(awaited_nodes(move, {kInSync, kInSync, kInSync, kDown}, 1) == Holders{"d"});
    CHECK(awaited_nodes(move, {kInSync, kInSync, kBehind, kInSync}, 1) == Holders{"c"});
    CHECK(awaited_nodes(move, {kDown, kInSync, kInSync, kInSync}, 1).empty());
    CHECK(awaited_nodes(move, {kInSync, kInSync, kDown, kInSync}, 1).empty());
    CHECK(awaited_nodes(move, {kInSync, kInSync, kDown, kInSync}, 3) == Holders{"c"});
    move.target = {"b", "c"};
    CHECK(awaited_nodes(move, {kInSync, kInSync, kDown, kBehind}, 1) == Holders{"c"});
    // A cancel after the switch.
    move = {.holders = {"a", "b", "c", "d"}, .target = {"a", "b"}, .before = 2};
    CHECK(awaited_nodes(move, {kInSync, kDown, kInSync, kInSync}, 1) == Holders{"b"});
}

TEST_CASE("after the switch only the target may join, and a leader with an old placement adds nobody", "[move_rules]") {
    TopicDescription topic = ring_topic(1, 2);
    REQUIRE(begin_move(topic, {}, {"c", "b"}, 0));
    CHECK(standing_of(topic, {}, 0, "a") == Standing::replica);
    CHECK(standing_of(topic, {}, 0, "c") == Standing::newcomer);
    CHECK(standing_of(topic, {}, 1, "a") == Standing::outsider);
    CHECK(standing_of(topic, {}, 1, "b") == Standing::replica);
    CHECK(standing_of(topic, {}, 2, "b") == Standing::outsider);
    CHECK(candidates_of(topic, {}) == Holders{"c", "b", "a"});
}

TEST_CASE("the version of a switch stays in the partition's register", "[move_rules]") {
    const PartitionRegister before{Epoch{4}, kB.node, 9, false, {kA, kB, kC}};
    CHECK_FALSE(switch_replicas(before, {kA, kC}, 3, 2));
    const PartitionRegister after = switch_replicas(before, {kB, kC}, 3, 2).value();
    CHECK_FALSE(switch_replicas(after, {kB}, 3, 1));
    CHECK(take_over(after, kC, 1, [](NodeId) { return true; }).value().placement == 3);
    CHECK(recover(after, after, kC, {}).value().placement == 3);
    CHECK_FALSE(restart_partition(after, kA, 1, {}, 3));
    CHECK(restart_partition(after, kA, 1, {}, 4).value().epoch == Epoch{5});
    Buffer bytes;
    encode_partition_register(after, bytes);
    CHECK(decode_partition_register(bytes) == after);
}

TEST_CASE("a partial copy of a log without replicas is a prefix of it", "[move_rules]") {
    Lineage leader = Lineage::of_unreplicated(Offset{10}, Offset{50}, Epoch{7});
    leader.on_append(Epoch{9}, Offset{50});
    Lineage copy;
    copy.on_append(Epoch{3}, Offset{10});
    CHECK(common_end_with_leader(copy, Offset{20}, leader, Offset{60}) == Offset{20});
    copy.on_append(Epoch{7}, Offset{30});
    CHECK(common_end_with_leader(copy, Offset{40}, leader, Offset{60}) == Offset{40});
    copy.on_append(Epoch{8}, Offset{50});
    CHECK(common_end_with_leader(copy, Offset{55}, leader, Offset{60}) == Offset{50});
}

TEST_CASE("copies of one rate share it, and only a few large ones run at a time", "[move_rules]") {
    constexpr std::uint64_t kRate = 1'000'000, kLarge = 1u << 30, kSeconds = 10;
    const auto copy = [](std::uint32_t index) {
        return MoveThrottle::Copy{NodeId{1}, {TopicId{}, PartitionIndex{index}}};
    };
    MoveThrottle throttle;
    std::uint64_t sent = 0;
    for (std::uint64_t now_ms = 1'000; now_ms <= 1'000 + kSeconds * 1000; now_ms += 100) {
        throttle.begin_review(now_ms);
        for (std::uint32_t i = 0; i < 20; ++i) {
            throttle.renew(copy(i));
            while (const std::size_t bytes = throttle.allowance(now_ms, copy(i), kRate, kLarge)) {
                throttle.on_sent(now_ms, copy(i), kRate, bytes);
                sent += bytes;
            }
        }
    }
    CHECK(sent >= kSeconds * kRate);
    CHECK(sent <= kSeconds * kRate + kRate / 4);
    CHECK(throttle.has_turn(copy(MoveThrottle::kMaxCopies - 1)));
    CHECK_FALSE(throttle.has_turn(copy(MoveThrottle::kMaxCopies)));
    // Copies that stall give way.
    CHECK(throttle.allowance(60'000, copy(MoveThrottle::kMaxCopies), kRate, kLarge) > 0);
}
