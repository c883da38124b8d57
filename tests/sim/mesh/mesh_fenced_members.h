// Static and classic members of a group in a simulated mesh. They are paused, restarted and run twice, and they go on
// committing until the coordinator stops them. CommitLedger has the checks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/mesh/commit_ledger.h"
#include "tests/sim/mesh/mesh_clients.h"

namespace sedge::sim {

struct FencedGroup {
    CommitLedger ledger;
    std::vector<CommitLedger::Place> places{};  // of all topics
    bool fences_nobody = false;                 // a planted bug: a member's commit passes for its successor's
};

// The part that both kinds share: a member's commits.
class FencedMember : public MeshClient {
  public:
    FencedMember(std::string name, Random random, ClientWorld& world, std::shared_ptr<FencedGroup> group,
                 std::string instance)
        : MeshClient(std::move(name), random, world), group_(std::move(group)), instance_(std::move(instance)) {}

  protected:
    // Commits one of the offsets in `owned_`, with its number as the metadata if `has_metadata`.
    void commit(std::uint64_t now_us, bool is_classic, bool has_metadata);
    void on_committed(std::uint64_t now_us);
    // Call these when a request for the committed offsets is sent, and for each offset in its response.
    void note_asked(std::uint64_t now_us);
    void check_offset(const CommitLedger::Place& place, std::uint64_t offset, const std::string& metadata,
                      std::uint64_t unit) const;
    void retry(std::uint64_t now_us);

    const std::shared_ptr<FencedGroup> group_;
    const std::string instance_;
    std::string id_;
    std::uint64_t epoch_ = 0;     // or generation
    std::uint64_t epoch_us_ = 0;  // when it learned of that
    std::uint64_t asked_us_ = 0;
    CommitLedger::Offsets owned_;

  private:
    CommitLedger::Offsets acknowledged_when_asked_, committing_;
    std::string successor_;  // of the partition in `committing_`, when the commit was sent
};

std::unique_ptr<MeshClient> make_static_member(std::string name, Random random, ClientWorld& world,
                                               std::shared_ptr<FencedGroup> group, std::string instance);
// `instance` may be empty.
std::unique_ptr<MeshClient> make_classic_member(std::string name, Random random, ClientWorld& world,
                                                std::shared_ptr<FencedGroup> group, std::string instance);

// Adds a group's members.
void add_fenced_members(std::vector<std::unique_ptr<MeshClient>>& clients, Random& random, ClientWorld& world,
                        const std::vector<MeshTopic>& topics, bool is_classic, bool fences_nobody);

}  // namespace sedge::sim
