// The one entry for messages from other nodes. It checks the envelope and hands the message to the part that its kind
// concerns. A new PeerKind does not compile until this class names it.
#pragma once

#include <cstdint>

#include "node/core/cluster/acceptor_store.h"
#include "node/core/cluster/gossiper.h"
#include "node/core/compaction/compact_service.h"
#include "node/core/dispatch/request_dispatcher.h"
#include "node/core/groups/transactions/transaction_service.h"
#include "node/core/health/log_integrity.h"
#include "node/core/health/monitor.h"
#include "node/core/replication/stream_lane.h"
#include "node/core/startup/incarnations.h"
#include "node/core/startup/join_service.h"
#include "node/core/topics/purge_service.h"

namespace sedge::node {

class PeerDispatcher {
  public:
    struct Counters {
        std::uint64_t undecodable = 0;
        std::uint64_t rejected =
            0;  // of another mesh, for another node, or from a removed node or superseded incarnation
    };

    PeerDispatcher(const BrokerOptions& options, const Lifecycle& lifecycle, PeerNotes& notes, Cluster& cluster,
                   const AcceptorStore& acceptor, Gossiper& gossiper, RecordClock& clock,
                   const Incarnations& incarnations, StartupFencing& fencing, JoinService& joins,
                   UncleanRecovery& recovery, ReplicaManager& replicas, StreamLane& stream, Forwarder& forwarder,
                   LogIntegrity& integrity, Monitor& monitor, RequestDispatcher& requests, Balancer& balancer,
                   SurvivorSurvey& survey, PurgeService& purges, TransactionService& transactions,
                   CompactService& compactions);

    void on_message(Now now, InboundMessage& message);
    // A message from a leader's stream port.
    void on_publication(Now now, InboundMessage& message);
    const Counters& counters() const { return counters_; }

  private:
    // The methods that handle a message return false if it does not decode.
    bool on_envelope(Now now, const PeerEnvelope& envelope, InboundMessage& message);
    bool dispatch(Now now, const PeerEnvelope& envelope, InboundMessage& message);
    bool on_register_message(Now now, const PeerEnvelope& envelope);
    bool on_clock(Now now, const PeerEnvelope& envelope);
    bool on_forward_request(Now now, const PeerEnvelope& envelope, InboundMessage& message);
    bool on_repair_request(const PeerEnvelope& envelope);
    bool on_repair_reply(Now now, const PeerEnvelope& envelope, InboundMessage& message);
    bool on_log_ends(Now now, const PeerEnvelope& envelope);

    // True, after counting the message, if a later incarnation has replaced its sender.
    bool reject_if_superseded(const PeerEnvelope& envelope);
    bool are_both_admitted(const PeerEnvelope& envelope) const;

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    PeerNotes& notes_;
    Cluster& cluster_;
    const AcceptorStore& acceptor_;
    Gossiper& gossiper_;
    RecordClock& clock_;
    const Incarnations& incarnations_;
    StartupFencing& fencing_;
    JoinService& joins_;
    UncleanRecovery& recovery_;
    ReplicaManager& replicas_;
    StreamLane& stream_;
    Forwarder& forwarder_;
    LogIntegrity& integrity_;
    Monitor& monitor_;
    RequestDispatcher& requests_;
    Balancer& balancer_;
    SurvivorSurvey& survey_;
    PurgeService& purges_;
    TransactionService& transactions_;
    CompactService& compactions_;

    Counters counters_;
};

}  // namespace sedge::node
