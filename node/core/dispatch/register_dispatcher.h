// Hands each register update to the part that its key concerns.
#pragma once

#include "node/core/access/revocation_keeper.h"
#include "node/core/access/user_applier.h"
#include "node/core/balance/balancer.h"
#include "node/core/cluster/cluster.h"
#include "node/core/invitations/invitations.h"
#include "node/core/links/links.h"
#include "node/core/losses/losses.h"
#include "node/core/plain_sockets/zmq_entries.h"
#include "node/core/replication/replica_manager.h"
#include "node/core/requests/quorum_service.h"
#include "node/core/sites/sites.h"
#include "node/core/startup/epoch_keeper.h"
#include "node/core/startup/startup_fencing.h"
#include "node/core/topics/mqtt_rules.h"
#include "node/core/topics/stale_topics.h"
#include "node/core/topics/topic_applier.h"

namespace sedge::node {

// The parts that keep registers.
struct RegisterReceivers {
    StartupFencing& fencing;
    EpochKeeper& epochs;
    ReplicaManager& replicas;
    TopicApplier& topics;
    UserApplier& users;
    RevocationKeeper& revocations;
    Balancer& balancer;
    StaleTopics& stale;
    QuorumService& quorum;
    Links& links;
    MqttRules& mqtt_rules;
    Invitations& invitations;
    ZmqEntries& plain_sockets;
    Sites& sites;
    Losses& losses;
};

class RegisterDispatcher {
  public:
    RegisterDispatcher(Cluster& cluster, const RegisterReceivers& receivers) : cluster_(cluster), to_(receivers) {}

    // Applies the newest known value of each updated register. An update that cannot be applied now stays queued.
    void apply_updates(Now now);

  private:
    Cluster& cluster_;
    const RegisterReceivers to_;
};

}  // namespace sedge::node
