// Remembers which incarnation of each node the mesh has admitted, and judges peer messages by it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "node/core/base/part.h"
#include "node/core/startup/disk_history.h"

namespace sedge::node {

class Incarnations final : public ProblemSource {
  public:
    Incarnations(const Cluster& cluster, DiskHistory& disks, std::vector<Remark>& remarks)
        : cluster_(cluster), disks_(disks), remarks_(remarks) {}

    // The node's register names this incarnation. True if it named another one before.
    bool on_admitted(NodeId node, std::uint64_t nonce);
    // True for a late message of an earlier incarnation, and for a message of a process that has been replaced.
    bool is_superseded(const PeerEnvelope& envelope) const;
    // True for a message of a member that runs a release before kOldestFeatureLevel.
    bool reject_if_too_old(const PeerEnvelope& envelope);
    // Remembers the disk mark that the message carries.
    void hear_disk_mark(const PeerEnvelope& envelope);
    // Reports the running members that are too old for the mesh's feature level.
    void add_problems(Now now, std::vector<HealthProblem>& all) const override;

  private:
    const Cluster& cluster_;
    DiskHistory& disks_;
    std::vector<Remark>& remarks_;
    std::map<NodeId, std::uint64_t> nonces_;
    std::set<NodeId> too_old_;
};

}  // namespace sedge::node
