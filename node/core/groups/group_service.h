// Serves the requests about consumer groups and transactions. The leader of the groups' topic coordinates all of them;
// this class admits the requests and reports that reach it, and creates that topic when it is first needed.
#pragma once

#include <cstdint>
#include <vector>

#include "node/core/base/core_context.h"
#include "node/core/base/part.h"
#include "node/core/groups/group_log.h"
#include "node/core/groups/transactions/open_transaction_watch.h"
#include "node/core/requests/produce/produce_service.h"
#include "node/core/topics/topic_manager.h"

namespace sedge::node {

class GroupService final : public ProblemSource {
  public:
    GroupService(const CoreContext& context, Responder& responder, const Cluster& cluster, TopicManager& topics,
                 const ProduceService& produce, GroupLog& log, const PartitionDirectory& directory,
                 const OpenTransactionWatch& watch);

    // Requires a request about groups or transactions which the router has left to this node.
    void on_request(Now now, const ConnectionId& from, const Request& request);
    // A leader's report, which is dropped unless this node can coordinate. Returns the ids that the report asks for.
    std::vector<ProducerName> on_open_transactions(Now now, NodeId from, const std::vector<ReportedTransaction>& open);
    void add_problems(Now now, std::vector<HealthProblem>& all) const override;

  private:
    void respond_without_groups(const ConnectionId& from, const Request& request);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    Catalogue& catalogue_;
    Responder& responder_;
    const Cluster& cluster_;
    TopicManager& topics_;
    const ProduceService& produce_;
    GroupLog& log_;
    const PartitionDirectory& directory_;
    const OpenTransactionWatch& watch_;
};

}  // namespace sedge::node
