// Finds the losses that show in this node's state, and reports them to the list: records that a log has given up, gaps
// in the cursors of copies, groups that are behind a log's start, and partitions whose only disk is gone.
//
// It compares states and follows no events. So it does not matter what has removed the records, or on which node, and
// after a crash or a failover the next node finds the same.
#pragma once

#include <cstdint>
#include <optional>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/groups/group_log.h"
#include "node/core/health/monitor.h"
#include "node/core/losses/losses.h"
#include "node/core/startup/startup_fencing.h"

namespace sedge::node {

class LossWatch final : public Part {
  public:
    LossWatch(const CoreContext& context, Cluster& cluster, const WriteQueue& writes, const StartupFencing& fencing,
              const GroupLog& groups, Monitor& monitor, Losses& losses)
        : options_(context.options),
          lifecycle_(context.lifecycle),
          catalogue_(context.catalogue),
          cluster_(cluster),
          writes_(writes),
          fencing_(fencing),
          groups_(groups),
          monitor_(monitor),
          losses_(losses) {}

    // It looks whenever another part is due, after writes, and at once when a log's start has moved.
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override {
        if (monitor_.has_erased_gaps()) return 0;
        if (!lifecycle_.knows_all_topics()) return UINT64_MAX;
        if (monitor_.start_moves() != seen_start_moves_) return 0;
        return writes_.batch_number() == seen_batch_ ? UINT64_MAX : next_look_ms_;
    }

  private:
    void report_replaced_disk(Now now);
    void report_given_up(Now now, const Topic& topic, const Partition& partition);
    void report_groups(Now now);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    Cluster& cluster_;
    const WriteQueue& writes_;
    const StartupFencing& fencing_;
    const GroupLog& groups_;
    Monitor& monitor_;
    Losses& losses_;

    std::uint64_t next_look_ms_ = 0, seen_batch_ = 0, seen_start_moves_ = 0;
    bool has_checked_disk_ = false;
    std::optional<std::uint64_t> seen_starts_;  // their sum, when the groups were last compared with them
};

}  // namespace sedge::node
