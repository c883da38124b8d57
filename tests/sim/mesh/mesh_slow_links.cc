// The scenarios with slow links. One node fails and returns; no other node may be declared dead or lose a partition.
#include <algorithm>

#include "tests/sim/mesh/mesh_world.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kMeshFormedUs = 5'000'000;
constexpr std::uint64_t kOutageUs = 15'000'000;
// After this time the news of a node's failure is no longer on its way to anybody.
constexpr std::uint64_t kStaleNewsUs = 15'000'000;

}  // namespace

void MeshWorld::begin_slow_links() {
    links_.emplace(*scenario_.slow_links, nodes_.size(), random_.fork());
    settings_.has_default_timing = true;
    if (scenario_.wide_partitions != 0) events_.schedule(kMeshFormedUs, [this] { create_wide_topic(); });
    events_.schedule(scenario_.duration_ms * 1000 / 3, [this] {
        const std::size_t victim = random_.below(nodes_.size());
        if (calm_ || !nodes_[victim]->running()) return;
        end(victim, true);
        links_->disconnect(victim);
        outage_ = {nodes_[victim]->name(), clock_.now_us() + kOutageUs + kStaleNewsUs};
        events_.schedule(clock_.now_us() + kOutageUs, [this, victim] {
            links_->disconnect(victim);
            start(victim);
        });
    });
}

void MeshWorld::create_wide_topic() {
    topics_.push_back({"wide", scenario_.wide_partitions, 3, 1, false, true});
    const MeshTopic& wide = topics_.back();
    Buffer request;
    encode_request(1, CreateTopicRequest{wide.name, wide.partitions, wide.replicas, {{"min_insync", "1"}}}, request);
    send_to_node(0, "wide-admin", std::move(request));
}

void MeshWorld::send_over_slow_link(const Link& link, const node::PeerEnvelope& envelope, Frames frames) {
    if (!nodes_[link.second]->running()) return;
    std::size_t bytes = 0;
    for (const Buffer& frame : frames) bytes += frame.size();
    const std::uint64_t arrival_us = links_->arrival_us(clock_.now_us(), link.first, link.second, envelope, bytes);
    events_.schedule(arrival_us, [this, to = link.second, sent = std::move(frames)]() mutable {
        if (nodes_[to]->running()) nodes_[to]->on_peer(std::move(sent));
    });
}

// A replica takes over from a running leader only after it has declared that leader dead.
void MeshWorld::check_deaths(std::size_t index, const node::Effects& effects) {
    for (const node::Remark& remark : effects.remarks) {
        if (remark.event != "node_dead") continue;
        const std::string& name = remark.fields.front().second;
        if (name != outage_.first || clock_.now_us() >= outage_.second)
            violated("false change of leader: " + nodes_[index]->name() + " declares " + name + " dead, which runs");
        mark("failures detected over slow links");
    }
}

}  // namespace sedge::sim
