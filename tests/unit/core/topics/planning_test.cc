// The pure planners, on written-out meshes and on seeded random ones.
#include <catch2/catch.hpp>

#include <algorithm>
#include <set>

#include "node/core/balance/load_messages.h"
#include "node/core/base/random.h"
#include "node/core/log/topic/placement.h"
#include "node/core/planning/leader_balance.h"
#include "node/core/planning/node_chooser.h"
#include "node/core/planning/planned_move.h"
#include "node/core/planning/rebalance.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr std::uint64_t kPlanMiB = 1u << 20;
using PlanNames = std::vector<std::string>;

Layout nodes_in(const PlanNames& racks) {
    Layout layout;
    for (const std::string& rack : racks) layout.add_node({"n" + std::to_string(layout.nodes().size()), rack});
    return layout;
}

std::size_t add_part(Layout& layout, Layout::Replicas replicas, std::uint64_t bytes = 0) {
    const PartitionIndex index{static_cast<std::uint32_t>(layout.partitions().size())};
    return layout.add_partition({{{}, index}, std::move(replicas), bytes});
}

Layout::Replicas draw_replicas(Random& random, std::size_t nodes, std::size_t count) {
    Layout::Replicas replicas;
    while (replicas.size() < count) {
        const auto node = static_cast<std::size_t>(random.below(nodes));
        if (std::ranges::count(replicas, node) == 0) replicas.push_back(node);
    }
    return replicas;
}

std::size_t draw_count(Random& random, std::size_t most) { return 1 + static_cast<std::size_t>(random.below(most)); }

// Racks, small disks, dead and full nodes, and partitions from empty to 4 GiB, most of them on the first nodes.
Layout draw_mesh(Random& random) {
    Layout layout;
    const std::size_t nodes = draw_count(random, 9), racks = draw_count(random, 5) - 1;
    for (std::size_t node = 0; node < nodes; ++node) {
        layout.add_node({"n" + std::to_string(node), racks == 0 ? "" : std::to_string(random.below(racks)),
                         random.below(10) != 0, random.below(10) == 0,
                         random.below(4) == 0 ? random.below(20'000) * kPlanMiB : UINT64_MAX});
    }
    const std::size_t old_nodes = draw_count(random, nodes);
    for (std::size_t left = draw_count(random, 60); left > 0; --left) {
        const std::uint64_t bytes =
            random.below(3) == 0 ? 0 : random.below(std::uint64_t{1} << (10 + random.below(23)));
        add_part(layout, draw_replicas(random, old_nodes, draw_count(random, std::min<std::size_t>(old_nodes, 3))),
                 bytes);
    }
    return layout;
}

// The mesh after the plan has been carried out.
Layout carried_out(const Layout& planned) {
    Layout layout;
    for (const Layout::Node& node : planned.nodes()) layout.add_node(node);
    for (const Layout::Part& part : planned.partitions()) layout.add_partition(part);
    return layout;
}

std::size_t copies_in(const Layout& layout) {
    std::size_t copies = 0;
    for (const std::size_t partition : layout.changed()) {
        for (const std::size_t node : layout.partitions()[partition].replicas) {
            if (std::ranges::count(layout.original(partition), node) == 0) ++copies;
        }
    }
    return copies;
}

std::size_t racks_used(const Layout& layout, const Layout::Replicas& replicas) {
    std::set<std::string> racks;
    for (const std::size_t node : replicas) {
        racks.insert(layout.nodes()[node].rack.empty() ? layout.nodes()[node].name : layout.nodes()[node].rack);
    }
    return racks.size();
}

std::vector<std::size_t> per_node(const Layout& layout, std::size_t Layout::Load::* what) {
    std::vector<std::size_t> counts;
    counts.reserve(layout.nodes().size());
    for (std::size_t node = 0; node < layout.nodes().size(); ++node) counts.push_back(layout.load(node).*what);
    return counts;
}

std::size_t spread_of(const std::vector<std::size_t>& counts) {
    return std::ranges::max(counts) - std::ranges::min(counts);
}

// The lowest sum of squares of the nodes' leaders, over every choice of leaders from `partition` on.
std::size_t best_leaders(const Layout& layout, std::size_t partition, std::vector<std::size_t>& leaders) {
    std::size_t best = 0;
    if (partition == layout.partitions().size()) {
        for (const std::size_t count : leaders) best += count * count;
        return best;
    }
    best = SIZE_MAX;
    for (const std::size_t node : layout.partitions()[partition].replicas) {
        ++leaders[node];
        best = std::min(best, best_leaders(layout, partition + 1, leaders));
        --leaders[node];
    }
    return best;
}

void check_partition_of_plan(const Layout& before, const Layout& after, std::size_t partition) {
    const Layout::Part& part = after.partitions()[partition];
    const Layout::Replicas& original = after.original(partition);
    REQUIRE(std::set(part.replicas.begin(), part.replicas.end()).size() == original.size());
    REQUIRE(racks_used(after, part.replicas) >= racks_used(after, original));
    if (!before.is_movable(partition)) {
        REQUIRE(part.replicas == original);
        return;
    }
    const bool is_spread = racks_used(after, part.replicas) == part.replicas.size();
    for (std::size_t node = 0; node < after.nodes().size(); ++node) {
        const bool is_new = std::ranges::count(part.replicas, node) > std::ranges::count(original, node);
        if (is_new) REQUIRE(after.nodes()[node].is_eligible());
        if (!is_spread && after.can_take(node, part.bytes)) REQUIRE(after.shares_rack(node, part.replicas));
    }
}

}  // namespace

TEST_CASE("a rebalance keeps its rules, and a second one plans nothing", "[planning]") {
    std::size_t copies = 0;
    for (std::uint64_t seed = 1; seed <= 400; ++seed) {
        INFO("seed " << seed);
        Random random(seed);
        const Layout before = draw_mesh(random);
        Layout after = before;
        rebalance(after);
        copies += copies_in(after);
        for (std::size_t partition = 0; partition < after.partitions().size(); ++partition)
            check_partition_of_plan(before, after, partition);
        for (std::size_t node = 0; node < after.nodes().size(); ++node) {
            if (after.load(node).bytes > before.load(node).bytes) REQUIRE(after.can_take(node, 0));
        }
        Layout again = carried_out(after);
        rebalance(again);
        REQUIRE(again.changed().empty());
    }
    CHECK(copies > 1'000);
}

TEST_CASE("equal partitions are evened out with the fewest copies possible", "[planning]") {
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        INFO("seed " << seed);
        Random random(seed);
        const std::size_t nodes = 1 + draw_count(random, 7), old_nodes = draw_count(random, nodes);
        const std::size_t replicas = draw_count(random, std::min<std::size_t>(old_nodes, 3));
        const std::size_t partitions = draw_count(random, 40);
        const std::uint64_t bytes = random.below(2) * 100 * kPlanMiB;
        Layout layout = nodes_in(PlanNames(nodes));
        for (std::size_t i = 0; i < partitions; ++i)
            add_part(layout, draw_replicas(random, old_nodes, replicas), bytes);

        // In the best even layout, the fullest nodes keep the replicas that do not divide.
        std::vector<std::size_t> counts = per_node(layout, &Layout::Load::replicas);
        std::ranges::sort(counts, std::greater());
        std::size_t fewest = 0;
        for (std::size_t i = 0; i < nodes; ++i) {
            const std::size_t share = partitions * replicas / nodes + (i < partitions * replicas % nodes ? 1 : 0);
            fewest += counts[i] - std::min(counts[i], share);
        }
        rebalance(layout);
        REQUIRE(spread_of(per_node(layout, &Layout::Load::replicas)) <= 1);
        REQUIRE(copies_in(layout) == fewest);
    }
}

TEST_CASE("leaders end up as even as any reordering could make them", "[planning]") {
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        INFO("seed " << seed);
        Random random(seed);
        const std::size_t nodes = 2 + draw_count(random, 4);
        Layout layout = nodes_in(PlanNames(nodes));
        for (std::size_t left = draw_count(random, 8); left > 0; --left) {
            Layout::Replicas replicas = draw_replicas(random, nodes, draw_count(random, 3));
            std::ranges::sort(replicas);
            add_part(layout, replicas);
        }
        balance_leaders(layout);
        std::vector<std::size_t> none(nodes), found = per_node(layout, &Layout::Load::leaders);
        REQUIRE(best_leaders(layout, layout.partitions().size(), found) == best_leaders(layout, 0, none));
        REQUIRE(copies_in(layout) == 0);
    }
}

TEST_CASE("uneven leaders are fixed by the fewest reorderings, without a copy", "[planning]") {
    Layout layout = nodes_in(PlanNames(3));
    for (int i = 0; i < 6; ++i) add_part(layout, {0, 1, 2}, 50 * kPlanMiB);
    rebalance(layout);
    CHECK(per_node(layout, &Layout::Load::leaders) == std::vector<std::size_t>{2, 2, 2});
    CHECK(layout.changed().size() == 4);
    CHECK(copies_in(layout) == 0);
}

TEST_CASE("bytes count before the number of replicas", "[planning]") {
    Layout layout = nodes_in(PlanNames(2));
    SECTION("two large partitions part, although the numbers were even") {
        for (int i = 0; i < 2; ++i) add_part(layout, {0}, 900 * kPlanMiB);
        for (int i = 0; i < 2; ++i) add_part(layout, {1}, 1'000);
        rebalance(layout);
        CHECK(layout.load(0).bytes == layout.load(1).bytes);
    }
    SECTION("small partitions do not flee from a large one") {
        add_part(layout, {0}, 900 * kPlanMiB);
        for (std::size_t i = 0; i < 40; ++i) add_part(layout, {i % 2}, 1'000);
        rebalance(layout);
        CHECK(layout.changed().empty());
    }
    SECTION("a small difference is not worth a copy") {
        for (std::size_t i = 0; i < 40; ++i) add_part(layout, {i % 2}, (i % 2 == 0 ? 104 : 96) * kPlanMiB);
        rebalance(layout);
        CHECK(layout.changed().empty());
    }
}

TEST_CASE("a small disk gets what it can take, and a full one sheds", "[planning]") {
    Layout layout = nodes_in(PlanNames(1));
    const bool is_full = GENERATE(false, true);
    layout.add_node({"small", "", true, is_full, 1'000 * kPlanMiB});
    for (std::size_t i = 0; i < 40; ++i) add_part(layout, {is_full && i < 10 ? 1u : 0u}, 100 * kPlanMiB);
    rebalance(layout);
    CHECK(layout.load(1).bytes >= 700 * kPlanMiB);
    CHECK(layout.load(1).bytes <= 900 * kPlanMiB);
}

TEST_CASE("a partition in one rack is spread with one copy for each rack", "[planning]") {
    Layout layout = nodes_in({"r1", "r1", "r1", "r2", "r3"});
    add_part(layout, {0, 1, 2});
    rebalance(layout);
    CHECK(layout.partitions()[0].replicas.front() == 0);
    CHECK(racks_used(layout, layout.partitions()[0].replicas) == 3);
    CHECK(copies_in(layout) == 2);
}

TEST_CASE("the chooser spreads new replicas, and drops the least useful ones", "[planning]") {
    Layout layout = nodes_in({"r1", "r1", "r2"});
    layout.add_node({.name = "dead", .is_staying = false});
    NodeChooser chooser(layout);
    CHECK(chooser.place(1) == PlanNames{"n0"});
    CHECK(chooser.place(1) == PlanNames{"n1"});
    CHECK(chooser.place(2) == PlanNames{"n2", "n0"});
    CHECK_FALSE(chooser.place(4));
    CHECK(chooser.resize({}, {"n0"}, 2) == PlanNames{"n0", "n2"});
    CHECK(chooser.resize({}, {"n0", "n1", "n2"}, 2) == PlanNames{"n0", "n2"});
    CHECK(chooser.resize({}, {"dead", "n1", "n2"}, 2) == PlanNames{"n1", "n2"});
    CHECK(chooser.resize({}, {"n0", "n1", "n2"}, 1, {"n1"}) == PlanNames{"n1"});
}

TEST_CASE("the holders of a catalogue are the nodes that keep some partition", "[planning]") {
    const PlanNames names{"a", "b", "c", "d", "e"};
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        Random random(seed);
        TopicDescription topic{{}, "t", static_cast<std::uint32_t>(draw_count(random, 7)), 1, {}, {"a", "b", "c", "d"}};
        topic.replicas = static_cast<std::uint32_t>(draw_count(random, 2));
        NodeNames expected;
        for (PartitionIndex index; index.value < topic.partitions; ++index.value) {
            if (random.below(3) != 0) begin_move(topic, index, {names[draw_count(random, 5) - 1]}, 0);
            if (random.below(3) != 0) finish_move(topic, index, placement_version(topic, index));
            for (const std::string& node : replicas_of(topic, index)) expected.insert(node);
        }
        Catalogue catalogue;
        catalogue.add(topic);
        REQUIRE(holders_of(catalogue) == expected);
    }
}

TEST_CASE("of two plans for one partition only the first applies", "[planning]") {
    TopicDescription topic{{}, "t", 1, 1, {}, {"a"}};
    const PlannedMove first{{}, "t", 0, {"a"}, {"b"}};
    PlannedMove second{{}, "t", 0, {"a"}, {"c"}};
    second.abandons = GENERATE(false, true);
    apply_move(first, topic);
    apply_move(second, topic);
    CHECK(is_applied(first, topic));
    CHECK(replicas_of(topic, {}) == PlanNames{"a", "b"});
}

TEST_CASE("retirements and load reports survive their encoding, and no part of one decodes", "[planning]") {
    Retirements retirements{7};
    retirements.set({"b", Retirement::Stage::leaving, 100, true});
    retirements.set({"a"});
    for (std::uint64_t id = 1; id <= Retirements::kMaxRemoved + 1; ++id) retirements.finish_removal("c", {NodeId{id}});
    CHECK_FALSE(retirements.is_removed(NodeId{1}));
    CHECK(retirements.is_removed(NodeId{2}));
    const Buffer value = encode_retirements(retirements);
    CHECK(decode_retirements(value) == retirements);
    CHECK_FALSE(decode_retirements(ByteView(value).first(value.size() - 1)));

    const LoadReport report{1, 2, 3, true, {"a"}, {{"a", NodeId{9}}}, 4, {{{{}, PartitionIndex{5}}, 6}}};
    Buffer message;
    encode_load_report(report, message);
    CHECK(decode_load_report(message) == report);
    for (std::size_t size = 0; size < message.size(); ++size)
        CHECK_FALSE(decode_load_report(ByteView(message).first(size)));
}
