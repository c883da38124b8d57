// Where the partitions of a run are, as the ledger of registers tells, and what must hold while they move:
//  - a node deletes a log only after the ISR has lost it;
//  - a switch leaves as many copies in sync as the old replicas had, or as the target has nodes;
//  - every log that a switch keeps holds all that is committed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/core/log/topic/placement.h"
#include "tests/sim/mesh/mesh_topics.h"

namespace sedge::sim {

class MeshPlacement {
  public:
    // Throws Violation if the log lacks committed records.
    using LogCheck = std::function<void(const PartitionId&, const node::Replica&)>;

    MeshPlacement(const RegisterLedger& ledger, const MeshTopics& topics) : ledger_(ledger), topics_(topics) {}

    // The newest description that is chosen for sure; nullopt if the topic does not exist.
    std::optional<node::TopicDescription> description(const std::string& topic) const;
    // True if a move of the partition is chosen, or may yet be.
    bool may_be_moving(const PartitionId& partition) const;
    // True if the node is outside the partition's target, in a placement that is chosen or may yet be.
    bool may_drop(const PartitionId& partition, const std::string& node) const;
    // A planted bug: the checks see each switch with one log fewer.
    void drop_a_copy_at_switches() { drops_copy_ = true; }

    // A node stores this description. Only topics that have moved cost any further checks.
    void on_description(const node::TopicDescription& topic);
    // Checks the switches that were chosen since the last call, and returns their number. Throws Violation.
    std::uint64_t check_switches(const LogCheck& check_log);
    // `node` deletes its log of a partition that has moved away. Throws Violation.
    void check_drop(const std::string& node, const PartitionId& partition, std::uint64_t log) const;

  private:
    std::optional<node::PartitionPlacement> move_of_version(const PartitionId& partition, std::uint32_t version) const;
    void check_switch(const PartitionId& partition, const node::PartitionRegister& next,
                      const node::PartitionPlacement& move) const;

    const RegisterLedger& ledger_;
    const MeshTopics& topics_;
    std::map<PartitionId, std::uint32_t> switched_at_;  // of every partition that has begun to move
    std::uint64_t choices_seen_ = 0;
    bool drops_copy_ = false;
};

}  // namespace sedge::sim
