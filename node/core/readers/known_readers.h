// Makes the default retention, and the expiry of tombstones, wait for the known readers (docs/design/defaults.md).
//
// Nothing is tracked while records are young. Once some have had their time, a survey asks where the readers are.
//
// Invariant: a record is cleared only by a survey that began after it had expired, or because the disk is needed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "node/core/base/part.h"
#include "node/core/cluster/cluster.h"
#include "node/core/log/retention/log_holds.h"
#include "node/core/losses/losses.h"
#include "node/core/readers/reader_survey.h"
#include "node/core/topics/space_reclaimer.h"
#include "node/core/topics/topic_describer.h"

namespace sedge::node {

class KnownReaders final : public Part, public ProblemSource, public ReaderHolds {
  public:
    KnownReaders(const CoreContext& context, const Cluster& cluster, const ReaderSurvey::Sources& sources,
                 const TopicDescriber& describer, const LogAppender& appender, const SpaceReclaimer& reclaimer,
                 Losses& losses)
        : options_(context.options),
          lifecycle_(context.lifecycle),
          catalogue_(context.catalogue),
          cluster_(cluster),
          describer_(describer),
          appender_(appender),
          reclaimer_(reclaimer),
          losses_(losses),
          survey_(context, sources) {}

    Clearance clear(Now now, const Topic& topic, const Partition& partition, Purpose purpose, Offset expired,
                    bool is_urgent) override;

    void on_start(const Startup& /*startup*/) override { note_starts(false); }
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;
    // reader_keeps_records
    void add_problems(Now now, std::vector<HealthProblem>& all) const override;

  private:
    struct Hold {
        Offset cleared;
        std::optional<Offset> wanted{};          // for the next survey
        std::optional<Offset> surveyed{};        // by the one that runs
        std::optional<ReaderPosition> reader{};  // that the last survey has found in the way
        std::uint64_t held_since_ms = 0, surveyed_ms = 0, asked_ms = 0;
    };

    std::uint64_t pause_ms(const Hold& hold, bool is_urgent) const;
    void note_starts(bool finds_removed);
    void begin_survey(Now now);
    void on_findings(Now now, const ReaderSurvey::Findings& findings);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    const Cluster& cluster_;
    const TopicDescriber& describer_;
    const LogAppender& appender_;
    const SpaceReclaimer& reclaimer_;
    Losses& losses_;
    ReaderSurvey survey_;

    std::map<std::pair<PartitionId, Purpose>, Hold> holds_;
    bool has_wishes_ = false;
    std::map<PartitionId, Offset> starts_;
    std::uint64_t seen_start_moves_ = 0;
    // Records that went although no survey had cleared them, until one has listed the sessions that lack them.
    std::map<PartitionId, OffsetSpan> removed_, surveyed_removed_;
    std::uint64_t next_removed_ms_ = 0;
};

}  // namespace sedge::node
