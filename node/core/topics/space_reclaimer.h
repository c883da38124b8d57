// Gives disk space back ahead of retention (docs/design/disk.md): drops the oldest records when the disk is full, if
// the operator has chosen that, and ends the open segment after a purge or when a full journal asks for that.
//
// Invariants: only committed records are dropped, only those that the journal names, and never those of an internal
// topic or of one with cleanup=compact. A node drops from its own logs, whether it leads or follows them. Followers
// take a leader's new start offset as they do after retention; a follower's own drop concerns no other replica.
// Nothing is dropped while an unfinished copy of a move takes space; see incoming_copy.h.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/lifecycle.h"
#include "node/core/base/metric.h"
#include "node/core/base/part.h"
#include "node/core/log/log_appender.h"

namespace sedge::node {

class SpaceReclaimer final : public Part, public ProblemSource {
  public:
    SpaceReclaimer(const CoreContext& context, WriteQueue& writes, LogAppender& appender);

    // Records were purged. Their files can go only once a newer segment has begun.
    void on_purged(Now now);
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

    void add_problems(Now now, std::vector<HealthProblem>& all) const override;
    void add_metrics(std::vector<Metric>& out) const;

  private:
    // The latest drop.
    struct Drop {
        std::uint64_t at_ms = 0;
        std::vector<std::string> topics;
    };

    bool lacks_space() const { return options_.drops_oldest_when_full && writes_.segment().needs_space_soon(); }
    void make_space(Now now);
    bool waits_for_copies(Now now) const;
    void drop(Now now, const std::vector<LogPrefix>& oldest);
    void log_drops(Now now);
    void roll_after_purge(Now now);
    bool is_asked_to_roll() const;
    void roll_for_journal(Now now);
    void add_copy_problems(std::vector<HealthProblem>& all) const;
    std::string cause() const;

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    WriteQueue& writes_;
    LogAppender& appender_;
    std::vector<Remark>& remarks_;

    std::shared_ptr<const std::vector<LogPrefix>> seen_oldest_;
    bool was_short_ = false;  // lacks_space() at the last tick
    std::uint64_t next_try_ms_ = 0;
    std::uint64_t give_up_ms_ = 0;  // without progress until then, the node reports a full disk
    bool was_at_budget_ = false;
    Drop last_drop_;
    std::uint64_t dropped_records_ = 0;
    std::uint64_t logged_records_ = 0;
    std::uint64_t next_log_ms_ = 0;

    bool must_roll_ = false;
    std::uint64_t next_roll_ms_ = 0;
    std::optional<std::uint64_t> asked_roll_ms_;  // when the roll that the journal asks for is due
};

}  // namespace sedge::node
