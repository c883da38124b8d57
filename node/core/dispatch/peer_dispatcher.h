// The one entry for messages from other nodes. It checks the envelope and hands the message to the part that its kind
// concerns. A new PeerKind does not compile until this class names it.
#pragma once

#include <cstdint>

#include "node/core/base/core_context.h"
#include "node/core/cluster/acceptor_store.h"
#include "node/core/cluster/gossiper.h"
#include "node/core/compaction/compact_service.h"
#include "node/core/dispatch/request_dispatcher.h"
#include "node/core/groups/transactions/transaction_service.h"
#include "node/core/health/log_integrity.h"
#include "node/core/health/monitor.h"
#include "node/core/replication/stream/stream_lane.h"
#include "node/core/startup/incarnations.h"
#include "node/core/startup/join_service.h"
#include "node/core/topics/end_recall.h"
#include "node/core/topics/purge_service.h"

namespace sedge::node {

// The parts that take other nodes' messages.
struct PeerReceivers {
    const AcceptorStore& acceptor;
    Gossiper& gossiper;
    RecordClock& clock;
    JoinService& joins;
    UncleanRecovery& recovery;
    ReplicaManager& replicas;
    StreamLane& stream;
    Forwarder& forwarder;
    LogIntegrity& integrity;
    Monitor& monitor;
    RequestDispatcher& requests;
    Balancer& balancer;
    SurvivorSurvey& survey;
    TopicListing& listing;
    PurgeService& purges;
    TransactionService& transactions;
    CompactService& compactions;
    EndRecall& end_recall;
};

class PeerDispatcher {
  public:
    struct Counters {
        std::uint64_t undecodable = 0;
        std::uint64_t rejected =
            0;  // of another mesh, for another node, or from a removed node or superseded incarnation
    };

    PeerDispatcher(const CoreContext& context, PeerNotes& notes, Cluster& cluster, Incarnations& incarnations,
                   StartupFencing& fencing, const PeerReceivers& receivers)
        : options_(context.options),
          lifecycle_(context.lifecycle),
          notes_(notes),
          cluster_(cluster),
          incarnations_(incarnations),
          fencing_(fencing),
          to_(receivers) {}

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
    Incarnations& incarnations_;
    StartupFencing& fencing_;
    const PeerReceivers to_;
    Counters counters_;
};

}  // namespace sedge::node
