// Checks the nodes themselves, at every step:
//  - No log gets a commit marker before some disk has the decision.
//  - A log's stable end never falls, and a leader that knows its high watermark has every earlier leader's stable end.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "node/core/groups/transactions/transaction_state.h"
#include "tests/sim/mesh/mesh_node.h"
#include "tests/sim/mesh/mesh_topics.h"

namespace sedge::sim {

// The methods throw Violation.
class TransactionObserver {
  public:
    explicit TransactionObserver(const MeshTopics& topics) : topics_(topics) {}

    void on_written(const node::JournalEntry& entry) const;
    void on_stored(const node::JournalEntry& entry);
    void after_turn(const MeshNode& node);
    // The commits that an entry of the groups' log holds.
    std::vector<node::Completion> commits_in(const node::JournalEntry& entry) const;

  private:
    struct Seen {
        std::tuple<std::uint64_t, std::uint64_t, std::uint16_t> log{};  // the process, the log's id and its life
        Offset stable_end{};
    };
    struct Highest {
        Epoch epoch{};
        Offset stable_end{};
    };

    const MeshTopics& topics_;
    std::set<std::pair<node::ProducerEpoch, std::uint32_t>> decided_;  // with the marker's number
    std::map<std::pair<std::uint64_t, PartitionId>, Seen> seen_;       // by node
    std::map<PartitionId, Highest> highest_;
};

}  // namespace sedge::sim
