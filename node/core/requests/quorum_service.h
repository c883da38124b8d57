// Serves force_quorum: surveys the members, and if no majority of the voters is among them, makes this node the only
// voter of a new generation (consensus/forgetting.h). It also reports what a forced quorum means for this node.
//
// Invariants: nothing changes while a majority of the voters responds; a success is reported only once the new
// generation is durable.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/base/random.h"
#include "node/core/cluster/survivor_survey.h"
#include "node/core/log/catalogue.h"
#include "node/core/peer/responder.h"
#include "node/core/replication/election/unclean_recovery.h"

namespace sedge::node {

class QuorumService final : public Part {
  public:
    QuorumService(const CoreContext& context, Cluster& cluster, Responder& responder, SurvivorSurvey& survey,
                  UncleanRecovery& recovery);

    void on_start(const Startup& /*startup*/) override { generation_ = cluster_.generation(); }
    void on_force_quorum(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                         const ForceQuorumRequest& request);
    // The set of voters has changed. True if a new generation has begun.
    bool on_voters(Now now);
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;

  private:
    enum class Stage : std::uint8_t {
        idle,
        surveying,
        waiting,  // for a new generation: until this node's is durable, or until another survivor's arrives
    };
    struct Waiter {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
    };
    struct Recovery {
        PartitionId partition;
        Epoch epoch;  // that the forced quorum gave it
        std::uint64_t due_ms = 0;
        std::uint32_t attempts = 0;
    };

    Status check(const ForceQuorumRequest& request) const;
    void review_survey(Now now);
    void force(Now now);
    void finish(const Status& status);
    ForceQuorumResponse outcome() const;
    void recover_some(Now now);

    const BrokerOptions& options_;
    const Catalogue& catalogue_;
    Random& random_;
    Cluster& cluster_;
    Responder& responder_;
    SurvivorSurvey& survey_;
    UncleanRecovery& recovery_;
    std::vector<Remark>& remarks_;

    Generation generation_;
    Stage stage_ = Stage::idle;
    std::vector<Waiter> waiters_;
    std::uint64_t deadline_ms_ = 0;  // of the stage `waiting`
    bool is_storing_ = false;        // this node has forced the quorum, and that is not durable yet
    std::set<NodeId> survivors_;     // of the last survey
    std::uint64_t repeats_until_ms_ = 0;
    std::deque<Recovery> to_recover_;  // by their due times
    std::uint64_t next_step_ms_ = 0;
};

}  // namespace sedge::node
