// What is committed, as all nodes together have it: each batch below any node's high watermark is the same everywhere, for ever, and in the
// log of whoever leads. Held against every node as it goes, not only in the end: a later truncation would hide what was wrong meanwhile.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "node/core/broker.h"
#include "tests/sim/mesh/mesh_node.h"

namespace sedge::sim {

class MeshCommitted {
  public:
    // Of a partition that the node keeps. Throws Violation.
    void check(const MeshNode& node, const node::Broker::PartitionView& view);
    // A user has accepted that these records are lost, and a leader has stored so. Whoever still has them gives them up before it leads.
    // The end of what any node was seen to have committed.
    std::uint64_t end_of(const PartitionId& partition) const;
    void given_up(const PartitionId& partition, ByteView lost_batch);

    static bool is_same_batch(ByteView a, ByteView b);

  private:
    struct Batch {
        std::uint64_t end = 0;
        std::uint64_t hash = 0;
        std::optional<Epoch> gap_epoch{};  // if the batch stands for offsets without records
        // A leader sends a gap from before a partition's first move with epoch 0, since it has no history of that time.
        bool operator==(const Batch& other) const {
            const bool is_same_gap = gap_epoch && other.gap_epoch && std::min(*gap_epoch, *other.gap_epoch) == Epoch{};
            return end == other.end && (hash == other.hash || is_same_gap);
        }
    };
    using Batches = std::map<std::uint64_t, Batch>;
    // One log in one start of a process; the next start is looked at from its beginning again.
    struct Seen {
        std::uint64_t start = 0, log = 0;
        std::uint64_t watermark = 0;
        std::uint64_t checked = 0;   // its records below are the committed ones
        std::uint64_t complete = 0;  // as a leader it has what is committed below
    };
    static Batch batch_of(ByteView bytes);
    static bool overlaps_neighbour(const Batches& committed, Batches::const_iterator batch);
    bool is_given_up(const PartitionId& partition, std::uint64_t offset) const;
    void check_watermark(const MeshNode& node, const node::Broker::PartitionView& view, Seen& seen);
    void check_leader(const MeshNode& node, const node::Broker::PartitionView& view, Seen& seen);

    std::map<PartitionId, Batches> committed_;
    std::map<PartitionId, std::map<std::uint64_t, std::uint64_t>> given_up_;  // from, to
    std::map<PartitionId, Epoch> newest_epoch_;
    std::map<std::pair<std::uint64_t, PartitionId>, Seen> seen_;  // by node
};

}  // namespace sedge::sim
