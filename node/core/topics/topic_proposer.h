// Proposes clients' changes of topic registers to the voters, and owns the proposals until they are decided.
//
// Each proposal ends exactly once: its continuation runs, or its client gets an error.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "node/core/base/part.h"
#include "node/core/cluster/cluster.h"
#include "node/core/cluster/voter_manager.h"
#include "node/core/log/topic/topic_register.h"
#include "node/core/peer/responder.h"

namespace sedge::node {

class TopicProposer final : public Part {
  public:
    // nullopt stands for a register that was never written.
    using Value = std::optional<TopicRegister>;
    struct Proposal {
        std::string_view topic;
        // Returns the new value, or nullopt to keep the current one. It may run several times.
        std::function<Value(const Value& current)> change;
        // Runs once this node has tried to apply the chosen value, and must respond to the client.
        std::function<void(Now, const Value& chosen)> then;
        std::uint32_t new_partitions = 0;
        bool is_move = false;
    };
    struct Totals {
        std::size_t topics = 0, partitions = 0;
    };

    TopicProposer(Responder& responder, Cluster& cluster, const VoterManager& voters)
        : responder_(responder), cluster_(cluster), voters_(voters) {}

    void propose(Now now, const ConnectionId& from, std::uint64_t correlation_id, Proposal proposal);
    // Cancels the proposals that are overdue.
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override { return pending_.empty() ? UINT64_MAX : pending_.front().deadline_ms; }
    // The topics and partitions that the undecided proposals would create.
    Totals being_created() const;

  private:
    struct Pending {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        std::uint64_t deadline_ms = 0;
        std::shared_ptr<bool> is_over;  // decided or cancelled
        std::uint32_t new_partitions = 0;
    };

    void notice_pause(Now now);
    void confirm_retirements(Now now, const Pending& pending, const std::function<void(Now)>& then);

    Responder& responder_;
    Cluster& cluster_;
    const VoterManager& voters_;
    std::deque<Pending> pending_;  // by deadline
    std::uint64_t ran_ms_ = 0;
    // Of this node's pauses: how many there were, and how many it has read the retirements after.
    std::uint64_t pauses_ = 0, confirmed_pauses_ = 0;
};

}  // namespace sedge::node
