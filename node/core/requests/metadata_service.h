// Serves the read-only requests about this node, the mesh and its topics.
//
// Only a partition's leader knows its offsets. So describe_topic queries the other leaders, and this class owns the
// request until each has responded or timed out.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "node/core/access/authorizer.h"
#include "node/core/base/core_context.h"
#include "node/core/base/lifecycle.h"
#include "node/core/requests/forwarding/forwarder.h"
#include "node/core/requests/forwarding/request_router.h"
#include "node/core/startup/startup_fencing.h"
#include "node/core/topics/topic_describer.h"
#include "node/core/topics/voter_lookups.h"

namespace sedge::node {

class MetadataService final : private QueryListener {
  public:
    MetadataService(const CoreContext& context, Responder& responder, const Cluster& cluster, VoterLookups& voters,
                    const StartupFencing& fencing, const PartitionDirectory& directory, const TopicDescriber& describer,
                    Forwarder& forwarder, const RequestRouter& router, const Authorizer& authorizer);

    void on_hello(const ConnectionId& from, std::uint64_t correlation_id);
    void on_metadata(const ConnectionId& from, std::uint64_t correlation_id, const MetadataRequest& request);
    void on_cluster_info(const ConnectionId& from, std::uint64_t correlation_id);
    void on_describe_topic(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                           const DescribeTopicRequest& request);

  private:
    // A log as its leader reports it.
    struct LeaderLog {
        PartitionIndex partition;
        Offset start, end, high_watermark;
        std::uint64_t bytes = 0;
        std::optional<Offset> stable_end{};
    };
    struct PendingDescription {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        TopicId topic;
        std::size_t awaited_leaders = 0;
        std::vector<LeaderLog> logs;
        bool with_ancestors = false;
    };

    std::vector<NodeInfo> nodes(const ConnectionId& client) const;
    bool list_topics(const ConnectionId& client, std::optional<std::string_view> after,
                     std::set<std::string_view>& names) const;
    void describe(Now now, const ConnectionId& from, std::uint64_t correlation_id, const DescribeTopicRequest& request);
    std::vector<NodeId> remote_leaders(const Topic& topic) const;
    void on_query_response(std::uint64_t query, NodeId node, ByteView response) override;
    void finish(const PendingDescription& description);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    Responder& responder_;
    const Cluster& cluster_;
    VoterLookups& voters_;
    const StartupFencing& fencing_;
    const PartitionDirectory& directory_;
    const TopicDescriber& describer_;
    Forwarder& forwarder_;
    const RequestRouter& router_;
    const Authorizer& authorizer_;

    std::map<std::uint64_t, PendingDescription> pending_;  // by query
};

}  // namespace sedge::node
