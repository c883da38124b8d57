// A node's own labels, beside the most labels that its configuration may have.
#include <catch2/catch.hpp>

#include "node/core/cluster/cluster.h"

using namespace sedge::node;

TEST_CASE("a node with 29 labels and damage still advertises a full disk", "[own_labels]") {
    BrokerOptions options;
    options.node_id = NodeId{1};
    options.segment_bytes /= 2;
    for (int i = 0; i < 29; ++i) options.labels.emplace_back("key" + std::to_string(i), "value");
    const Lifecycle lifecycle;
    Cluster cluster(options, lifecycle);
    cluster.start({}, {}, false);
    const auto advertises = [&](std::string_view key) { return !label_of(cluster.membership().self(), key).empty(); };

    cluster.set_own_label(kDamageLabel, "t/0:5");
    REQUIRE(advertises(kDamageLabel));
    cluster.set_own_disk_problem("full");
    CHECK(advertises(kDiskLabel));
    CHECK(advertises(kFeatureLevelLabel));
    CHECK(advertises(kSegmentLabel));
    CHECK(advertises("key28"));
    CHECK(cluster.membership().self().facts.labels.size() == gossip_limits::kMaxLabels);

    // Replication sets the label at every review. While it does not fit, that must not cause gossip.
    const std::uint64_t incarnation = cluster.membership().self().incarnation;
    cluster.set_own_label(kDamageLabel, "t/0:5");
    CHECK(cluster.membership().self().incarnation == incarnation);

    cluster.set_own_disk_problem("");
    cluster.set_own_label(kDamageLabel, "t/0:5");
    CHECK(advertises(kDamageLabel));
}
