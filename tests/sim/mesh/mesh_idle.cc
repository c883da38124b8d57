// What must hold once all clients are gone: the nodes stop sending anything that grows with the number of partitions,
// and they stop only when every replica knows what its leader knows.
#include <map>

#include "tests/sim/mesh/mesh_checks.h"
#include "tests/sim/mesh/mesh_world.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kQuietWithinUs = 60'000'000;
constexpr std::uint64_t kQuietForUs = 1'200'000;  // longer than the interval of any periodic message

}  // namespace

void MeshChecks::observe_idle_traffic(node::PeerKind kind) {
    using enum node::PeerKind;
    if (kind == replica_heartbeat) world_.mark("heartbeats for quiet partitions");
    if (kind == heartbeat_mismatch) world_.mark("quiet partitions woken by a mismatch");
    if (kind == replica_heartbeat || kind == register_summary) {
        world_.may_go_quiet = true;
    }
    if (kind == follow || kind == chunks || kind == progress || kind == register_digest) {
        world_.last_per_partition_us = world_.clock.now_us();
    }
}

void MeshWorld::check_idle_mesh() {
    if (!world_.may_go_quiet) return;  // a single node
    world_.clients.clear();
    const std::uint64_t deadline_us = world_.clock.now_us() + kQuietWithinUs;
    while (world_.clock.now_us() < world_.last_per_partition_us + kQuietForUs) {
        if (world_.clock.now_us() >= deadline_us)
            violated("an idle mesh keeps sending for each partition" + checks_.view_of_all());
        run_until(world_.last_per_partition_us + kQuietForUs);
    }
    world_.mark("idle meshes gone quiet");
    for (const auto& each : world_.nodes) require(each->running(), "a node of an idle mesh has stopped");
    std::map<PartitionId, node::Broker::PartitionView> led;
    for (const auto& each : world_.nodes) {
        for (const auto& view : each->broker().partitions()) {
            if (view.leads) led.emplace(view.id, view);
        }
    }
    for (const auto& each : world_.nodes) {
        for (const auto& view : each->broker().partitions()) {
            const auto leader = led.find(view.id);
            if (leader == led.end() || !view.is_kept) continue;
            if (view.high_watermark != leader->second.high_watermark || view.start < leader->second.start) {
                violated(view.topic + " went quiet before " + each->name() + " knew its offsets" +
                         checks_.view_of_all());
            }
        }
    }
}

}  // namespace sedge::sim
