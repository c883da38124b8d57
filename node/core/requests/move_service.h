// Serves move_partition, cancel_moves and list_moves. The first two only change a topic's register; the partitions'
// leaders do the rest (replication/moves/move_driver.h), and report their progress for the third.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/core/access/authorizer.h"
#include "node/core/replication/moves/move_driver.h"
#include "node/core/requests/forwarding/forwarder.h"
#include "node/core/requests/forwarding/request_router.h"
#include "node/core/topics/topic_proposer.h"

namespace sedge::node {

class MoveService final : private QueryListener {
  public:
    MoveService(const Catalogue& catalogue, Responder& responder, const Cluster& cluster, TopicProposer& proposer,
                const MoveDriver& driver, Forwarder& forwarder, const RequestRouter& router,
                const Authorizer& authorizer);

    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                    const MovePartitionRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const CancelMovesRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const ListMovesRequest& request);

  private:
    // A request changes one topic after the other.
    struct Cancellation {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        std::optional<PartitionIndex> partition;
        std::vector<std::string> topics;  // the next one last
        MovesResponse response{};
    };
    struct Listing {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        std::size_t awaited_leaders = 0;
        MovesResponse response;
        std::uint64_t unlisted_copied = 0, unlisted_total = 0;
    };

    Status check_move(const Topic* topic, const MovePartitionRequest& request) const;
    Status check_target(const TopicDescription& topic, PartitionIndex partition,
                        const std::vector<std::string>& to) const;
    void cancel_next(Now now, const std::shared_ptr<Cancellation>& cancellation);
    MovesResponse led_moves(Now now) const;
    static void merge(Listing& listing, const MovesResponse& reported);
    void on_query_response(std::uint64_t query, NodeId node, ByteView response) override;
    void finish(Listing& listing);

    const Catalogue& catalogue_;
    Responder& responder_;
    const Cluster& cluster_;
    TopicProposer& proposer_;
    const MoveDriver& driver_;
    Forwarder& forwarder_;
    const RequestRouter& router_;
    const Authorizer& authorizer_;
    std::map<std::uint64_t, Listing> listings_;  // by query
};

}  // namespace sedge::node
