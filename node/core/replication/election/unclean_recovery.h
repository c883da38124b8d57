// Lets a partition go on without any log that was in sync (docs/design/replication.md).
//
// When every disk with all acknowledged records is lost, the partition has no leader and waits, because one of them may
// return. An operator can accept the loss, and then the most complete log goes on. Topics with durability=os accept it
// automatically, once every log of the ISR is known to have been replaced.
//
// The recovering node reads the register, collects the state of every replica's log, and proposes the best log as the
// new ISR. If a member of the old ISR returns meanwhile, it changes the register and the proposal fails. The next
// leader begins beyond every end that a replica or the group coordinator remembers, and records the missing offsets as
// lost, so that none of them names two records.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/base/tickets.h"
#include "node/core/cluster/voter_manager.h"
#include "node/core/log/catalogue.h"
#include "node/core/peer/responder.h"
#include "node/core/replication/election/end_witness.h"
#include "node/core/replication/election/recover_messages.h"
#include "schema/request.h"

namespace sedge::node {

class UncleanRecovery final : public Part, public ProblemSource {
  public:
    UncleanRecovery(const CoreContext& context, Cluster& cluster, const VoterManager& voters, PeerSender& peers,
                    Responder& responder);
    void connect(const EndWitness& witness) { witness_ = &witness; }

    void on_recover_topic(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                          const RecoverTopicRequest& request);
    // Begins an automatic recovery if the followed partition needs and allows one.
    void consider(Now now, const Topic& topic, Partition& partition);
    // Reports the state of a log to the node that requested it. False if the request does not decode.
    bool on_log_question(const PeerEnvelope& envelope);
    void on_log_state(Now now, NodeId from, const LogState& state);
    void on_tick(Now now) override;
    std::uint64_t next_tick_ms() const override;
    void add_problems(Now now, std::vector<HealthProblem>& all) const override;

    // The recoveries that this node has proposed.
    std::uint64_t proposals() const { return proposals_; }

  private:
    struct Recovery {
        std::uint64_t ticket = 0;               // of the client's request; 0: the recovery is automatic
        bool only_damaged = false;              // give up nothing that a dead node may have
        std::optional<PartitionRegister> lost;  // absent until the register has been read
        std::set<NodeId> awaited;
        std::map<NodeId, LogState> logs;
        std::optional<NodeId> witness;  // is asked although its log, if it has one, cannot be chosen
        Offset witnessed_end;
        std::uint64_t decide_ms = UINT64_MAX;  // the deadline for the awaited nodes
        std::uint64_t cancel_ms = UINT64_MAX;  // the deadline of the client's request
        std::shared_ptr<bool> is_over = std::make_shared<bool>(false);
    };
    struct ClientRequest {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        std::size_t unfinished = 0;  // partitions
        RecoverTopicResponse response;
        Status failure;
    };

    Status check(Now now, const Topic* topic, const RecoverTopicRequest& request) const;
    void finish_part_of(std::uint64_t ticket);
    void begin(Now now, const PartitionId& id, std::uint64_t ticket, bool only_damaged);
    void request_logs(Now now, const PartitionId& id, const RegisterValue& value);
    void ask_witness(const PartitionId& id, Recovery& recovery, const Buffer& question);
    LogState state_of(const Partition& partition) const;
    bool is_superseded(const Recovery& recovery, const Replica& replica) const;
    bool is_needed(const Recovery& recovery) const;
    void decide(Now now, const PartitionId& id);
    void propose(Now now, const PartitionId& id, Replica log, Offset begins_at,
                 const std::vector<RecoveredPartition>& recovered);
    void finish(const PartitionId& id, Status failure, const std::vector<RecoveredPartition>& recovered = {});

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    Tickets& tickets_;
    Cluster& cluster_;
    const VoterManager& voters_;
    PeerSender& peers_;
    Responder& responder_;
    const EndWitness* witness_ = nullptr;
    std::map<PartitionId, Recovery> recoveries_;
    std::map<std::uint64_t, ClientRequest> requests_;    // by ticket
    std::map<TopicId, std::uint64_t> reports_until_ms_;  // of the topics that have recovered automatically
    std::uint64_t proposals_ = 0;
};

}  // namespace sedge::node
