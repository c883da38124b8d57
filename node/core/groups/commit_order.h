// The order of each sender's offset commits (sender_order.h), while one coordinator lasts.
//
// A member is one sender. A client that commits without being a member is one sender for each partition, because
// several such clients may share a group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "node/core/requests/sender_order.h"
#include "schema/request.h"

namespace sedge::node {

class CommitOrder {
  public:
    // An earlier coordinator may have applied commits until `unknown_until_ms`. Beyond `max_senders`, the senders that
    // have been silent for the longest are forgotten, and treated like that coordinator's.
    explicit CommitOrder(std::uint64_t unknown_until_ms = 0, std::size_t max_senders = SIZE_MAX)
        : unknown_until_ms_(unknown_until_ms), max_senders_(max_senders) {}

    // out_of_order_sequence if a later commit may have superseded this one. `is_first`: the group has no offsets.
    Status check(std::uint64_t now_ms, const RequestStamp& stamp, const CommitOffsetsRequest& request,
                 bool is_first) const;
    void on_applied(std::uint64_t now_ms, const RequestStamp& stamp, const CommitOffsetsRequest& request);
    // Both steps for a heartbeat, since a late one would bring back an old subscription or report. A member's
    // heartbeats have an order of their own.
    Status admit(std::uint64_t now_ms, const RequestStamp& stamp, const ConsumerHeartbeatRequest& request);

  private:
    void forget_older_half();

    std::uint64_t unknown_until_ms_;
    std::size_t max_senders_;
    std::map<std::uint64_t, SenderOrder> senders_;  // by a hash; two senders that share one only reject more
};

}  // namespace sedge::node
