// Nodes, their network and the passing faults of a world in which the mesh is split on purpose; see forced_quorum.h
// and restored_sole.h.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/core/peer/peer_envelope.h"
#include "schema/request.h"
#include "schema/response.h"
#include "tests/sim/event_queue.h"
#include "tests/sim/mesh/mesh_node.h"
#include "tests/sim/violation.h"
#include "tests/sim/virtual_clock.h"

namespace sedge::sim {

Status status_in(const Response& response);
// Adds the values of the log's records in [from, end).
void add_values(const MeshLog& log, Offset from, Offset end, std::set<std::string>& values);

class SplitMesh {
  public:
    // Gets nullptr if no response has come in time.
    using OnResponse = std::function<void(const Response*)>;
    using OnEffects = std::function<void(std::size_t node, const node::Effects&)>;
    using Cuts = std::set<std::pair<std::size_t, std::size_t>>;  // from, to

    // All but the first `running` nodes are held down.
    SplitMesh(const MeshOptions& options, Random random, std::size_t nodes, const OnEffects& on_effects,
              std::size_t running = SIZE_MAX);

    std::size_t size() const { return nodes_.size(); }
    MeshNode& node(std::size_t index) { return *nodes_[index]; }
    // As the node's newest message has reported it.
    node::Generation generation_of(std::size_t index) const { return generations_[index]; }
    std::uint64_t now_us() const { return clock_.now_us(); }
    std::uint64_t fingerprint() const { return fingerprint_.value(); }
    void note(const std::string& what) const;

    // --- Time ---
    void later(std::uint64_t delay_us, EventQueue::Action action);
    void pass(std::uint64_t duration_us);
    // False if the condition does not come true in time.
    bool until(std::uint64_t within_us, const std::function<bool()>& condition);

    // --- Clients ---
    void request(std::size_t index, const RequestBody& body, ByteView payload, OnResponse then);
    // Lets time pass until the response is there. The error is timed_out if none comes.
    Response call(std::size_t index, const RequestBody& body);

    // --- Faults ---
    // Nodes reach each other only within a group. All begin in group 0.
    void set_group(std::size_t index, std::size_t group) { groups_[index] = group; }
    void set_cuts(Cuts cuts) { cuts_ = std::move(cuts); }
    // A node that is held down does not restart.
    void hold_down(std::size_t index, bool is_held);
    void restart(std::size_t index);
    // Crashes, pauses, slow and full disks, and lost messages.
    void set_faults(bool are_on);

  private:
    void start(std::size_t index);
    void end(std::size_t index, bool power_cut);
    void send_to_peer(std::size_t from, std::size_t to, Frames frames);
    void plant_bug(std::size_t to, node::PeerEnvelope envelope, Buffer& header) const;
    void deliver_response(const Buffer& header);
    void inject_faults();
    void step();

    const MeshOptions options_;
    Random random_;
    VirtualClock clock_;
    EventQueue events_;
    Fingerprint fingerprint_;
    MeshSettings settings_;
    std::vector<std::unique_ptr<MeshNode>> nodes_;
    std::vector<std::size_t> groups_;
    Cuts cuts_;
    std::vector<node::Generation> generations_;
    std::set<std::size_t> held_down_;
    bool has_faults_ = false;
    std::uint64_t loss_per_mille_ = 0;
    std::map<std::uint64_t, std::pair<std::size_t, OnResponse>> pending_;  // with the index of the request's type
    std::uint64_t last_id_ = 0;
};

// Runs a world that has run(), which throws Violation, and result().
template <class World>
MeshResult run_world(const MeshOptions& options) {
    World world(options);
    std::string violation;
    try {
        world.run();
    } catch (const Violation& found) {
        violation = found.what;
    }
    MeshResult result = world.result();
    result.ok = violation.empty();
    result.violation = std::move(violation);
    return result;
}

}  // namespace sedge::sim
