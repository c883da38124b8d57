#include "node/core/cluster/cluster.h"

#include <catch2/catch.hpp>

namespace sedge::node {
namespace {

Member member_named_b(NodeId id, MemberState state, std::uint32_t incarnation) {
    Member member;
    member.id = id;
    member.state = state;
    member.incarnation = incarnation;
    member.facts.name = "b";
    member.facts.peer_address = "tcp://b:7702";
    return member;
}

bool counts_as_replaced(MemberState own, MemberState namesake) {
    const BrokerOptions options;
    const Lifecycle lifecycle;
    Cluster cluster(options, lifecycle);
    cluster.start({1'000, 1'000}, {member_named_b(NodeId{2}, namesake, 9), member_named_b(NodeId{3}, own, 1)}, false);
    REQUIRE(cluster.member(NodeId{3}) != nullptr);
    return cluster.is_replaced_by_namesake(NodeId{3});
}

}  // namespace

// Otherwise a restarted replica would lead without waiting for that node's log.
TEST_CASE("a node does not count as replaced because its predecessor is remembered as living", "[cluster]") {
    CHECK_FALSE(counts_as_replaced(MemberState::alive, MemberState::alive));
    CHECK_FALSE(counts_as_replaced(MemberState::suspect, MemberState::suspect));
}

}  // namespace sedge::node
