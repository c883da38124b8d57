// What must hold once all clients are gone: the nodes stop sending anything that grows with the number of partitions,
// and they stop only when every replica knows what its leader knows.
#include <map>

#include "tests/sim/mesh/mesh_world.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kQuietWithinUs = 60'000'000;
constexpr std::uint64_t kQuietForUs = 1'200'000;  // longer than the interval of any periodic message

}  // namespace

void MeshWorld::observe_idle_traffic(node::PeerKind kind) {
    using enum node::PeerKind;
    if (kind == replica_heartbeat) mark("heartbeats for quiet partitions");
    if (kind == heartbeat_mismatch) mark("quiet partitions woken by a mismatch");
    if (kind == replica_heartbeat || kind == register_summary) {
        check_feature_level("a summary of feature level 2 is sent");
        may_go_quiet_ = true;
    }
    if (kind == follow || kind == chunks || kind == progress || kind == register_digest) {
        last_per_partition_us_ = clock_.now_us();
    }
}

void MeshWorld::check_idle_mesh() {
    if (!may_go_quiet_) return;  // a single node, or feature level 1
    clients_.clear();
    const std::uint64_t deadline_us = clock_.now_us() + kQuietWithinUs;
    while (clock_.now_us() < last_per_partition_us_ + kQuietForUs) {
        if (clock_.now_us() >= deadline_us) violated("an idle mesh keeps sending for each partition" + view_of_all());
        run_until(last_per_partition_us_ + kQuietForUs);
    }
    mark("idle meshes gone quiet");
    for (const auto& each : nodes_) require(each->running(), "a node of an idle mesh has stopped");
    std::map<PartitionId, node::Broker::PartitionView> led;
    for (const auto& each : nodes_) {
        for (const auto& view : each->broker().partitions()) {
            if (view.leads) led.emplace(view.id, view);
        }
    }
    for (const auto& each : nodes_) {
        for (const auto& view : each->broker().partitions()) {
            const auto leader = led.find(view.id);
            if (leader == led.end() || !view.is_kept) continue;
            if (view.high_watermark != leader->second.high_watermark || view.start < leader->second.start) {
                violated(view.topic + " went quiet before " + each->name() + " knew its offsets" + view_of_all());
            }
        }
    }
}

}  // namespace sedge::sim
