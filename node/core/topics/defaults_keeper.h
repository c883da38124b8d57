// Stores what follows from the topics' automatic settings: which settings of a topic from before feature level 5 are
// automatic, and the min_insync of a topic that has got enough replicas in sync.
//
// The living node with the lowest id acts. Safety does not depend on that: each change is a compare-and-set.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/cluster/cluster.h"
#include "node/core/journal/write_queue.h"
#include "node/core/replication/partition_directory.h"

namespace sedge::node {

class DefaultsKeeper final : public Part, public ProblemSource {
  public:
    DefaultsKeeper(const CoreContext& context, Cluster& cluster, const WriteQueue& writes,
                   const PartitionDirectory& directory)
        : options_(context.options),
          lifecycle_(context.lifecycle),
          catalogue_(context.catalogue),
          cluster_(cluster),
          writes_(writes),
          directory_(directory) {}

    // It looks whenever another part is due, and so wakes no idle node.
    void on_tick(Now now) override;
    // gaining_copies
    void add_problems(Now now, std::vector<HealthProblem>& all) const override;

  private:
    bool has_earned_min_insync(const TopicDescription& topic) const;
    bool is_due(const TopicDescription& topic) const;
    void store(Now now, const TopicDescription& topic);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    Cluster& cluster_;
    const WriteQueue& writes_;
    const PartitionDirectory& directory_;

    std::uint64_t next_look_ms_ = 0;
    std::size_t under_way_ = 0;
};

}  // namespace sedge::node
