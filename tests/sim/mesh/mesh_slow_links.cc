// The scenarios with slow links. One node fails and returns; no other node may be declared dead or lose a partition.
#include <algorithm>

#include "tests/sim/mesh/mesh_faults.h"
#include "tests/sim/mesh/mesh_network.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kMeshFormedUs = 5'000'000;
constexpr std::uint64_t kOutageUs = 15'000'000;
// After this time the news of a node's failure is no longer on its way to anybody.
constexpr std::uint64_t kStaleNewsUs = 15'000'000;

}  // namespace

void MeshNetwork::begin_slow_links() {
    world_.links.emplace(*world_.scenario.slow_links, world_.nodes.size(), world_.random.fork());
    world_.settings.has_default_timing = true;
    if (world_.scenario.wide_partitions != 0) world_.events.schedule(kMeshFormedUs, [this] { create_wide_topic(); });
    world_.events.schedule(world_.scenario.duration_ms * 1000 / 3, [this] {
        const std::size_t victim = world_.random.index(world_.nodes.size());
        if (world_.calm || !world_.nodes[victim]->running()) return;
        faults_.end(victim, true);
        world_.links->disconnect(victim);
        outage_ = {world_.nodes[victim]->name(), world_.clock.now_us() + kOutageUs + kStaleNewsUs};
        world_.events.schedule(world_.clock.now_us() + kOutageUs, [this, victim] {
            world_.links->disconnect(victim);
            faults_.start(victim);
        });
    });
}

void MeshNetwork::create_wide_topic() {
    world_.topics.push_back({"wide", world_.scenario.wide_partitions, 3, 1, false, true});
    const MeshTopic& wide = world_.topics.back();
    Buffer request;
    encode_request(1, CreateTopicRequest{wide.name, wide.partitions, wide.replicas, {{"min_insync", "1"}}}, request);
    send_to_node(0, "wide-admin", std::move(request));
}

void MeshNetwork::send_over_slow_link(const Link& link, const node::PeerEnvelope& envelope, Frames frames) {
    if (!world_.nodes[link.second]->running()) return;
    std::size_t bytes = 0;
    for (const Buffer& frame : frames) bytes += frame.size();
    const std::uint64_t arrival_us =
        world_.links->arrival_us(world_.clock.now_us(), link.first, link.second, envelope, bytes);
    world_.events.schedule(arrival_us, [this, to = link.second, sent = std::move(frames)]() mutable {
        if (world_.nodes[to]->running()) world_.nodes[to]->on_peer(std::move(sent));
    });
}

// A replica takes over from a running leader only after it has declared that leader dead.
void MeshNetwork::check_deaths(std::size_t index, const node::Effects& effects) {
    for (const node::Remark& remark : effects.remarks) {
        if (remark.event != "node_dead") continue;
        const std::string& name = remark.fields.front().second;
        if (name != outage_.first || world_.clock.now_us() >= outage_.second)
            violated("false change of leader: " + world_.nodes[index]->name() + " declares " + name +
                     " dead, which runs");
        world_.mark("failures detected over slow links");
    }
}

}  // namespace sedge::sim
