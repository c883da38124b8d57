// Finds where a log that was written without replicas parts from its leader's log.
//
// A node that is restored from before a partition's first move takes itself for the only replica, and may accept
// records until it reaches a peer. Its leader epoch history knows only the last epoch of such a log, but each batch on
// the disk has its own. Two logs that have the same epoch at an offset are equal up to there, so a binary search over
// the batches finds the first record that only this log has.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "node/core/journal/disk_reads.h"
#include "node/core/log/catalogue.h"
#include "node/core/log/lineage.h"

namespace sedge::node {

class ForkSearch final : private ReadOwner {
  public:
    ForkSearch(Catalogue& catalogue, DiskReads& reads) : catalogue_(catalogue), reads_(reads) {}

    // For a partition that has a FollowerRole. Returns the first offset that is not known to be in the leader's log
    // too, or nullopt while the search runs; the caller asks again later.
    std::optional<Offset> find(Partition& partition, const Lineage& leader, Offset leader_end);

  private:
    // The records below `shared` are in both logs. Only those in [low, high) remain to be examined.
    struct Search {
        PartitionId partition;
        Epoch role_epoch;
        Lineage leader;
        Offset shared, low, high;

        Offset middle() const { return low + (high - low) / 2; }
    };

    void go_on(Search search, Partition& partition);
    void on_read(Now now, std::uint64_t read_id, ReadResult& result) override;

    Catalogue& catalogue_;
    DiskReads& reads_;
    std::map<std::uint64_t, Search> searches_;  // by read id
};

}  // namespace sedge::node
