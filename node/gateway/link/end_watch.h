// Learns at once of the first unsent record of a pushed partition that the link cannot read now. Pure.
//
// Descriptions come only each second. A topic that is deleted in between would take its records away unreported.
#pragma once

#include "node/gateway/link/partition_copy.h"

namespace sedge::gateway::link {

class EndWatch {
  public:
    explicit EndWatch(const LinkRoute& route) : route_(route), call_(route.source.channel) {}

    void poll(Moment& moment, const PartitionCopies& copies, bool is_connected);

  private:
    void on_reply(const PartitionCopies& watched, const Reply& reply);

    const LinkRoute& route_;
    RequestChannel::Call call_;
    std::uint64_t next_ms_ = 0;
};

}  // namespace sedge::gateway::link
