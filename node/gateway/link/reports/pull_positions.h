// Tells a far mesh how far a link has pulled its topics, so that retention there waits for the link. Pure.
//
// A position that is noted late only keeps records for longer. So positions that have risen wait, for ever longer,
// and a quiet line stays quiet. A new partition, or a position that has fallen, is noted at once.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "node/gateway/link/partition/partition_copy.h"
#include "node/gateway/link/route.h"

namespace sedge::gateway::link {

class PullPositions {
  public:
    explicit PullPositions(const LinkRoute& route) : route_(route), call_(route.source.channel) {}

    // Requires a connection.
    void poll(Moment& moment, const PartitionCopies& copies);
    void on_disconnect() { call_.cancel(); }
    // The far side is another mesh than before.
    void forget() {
        noted_.clear();
        has_noted_patterns_ = false;
    }

  private:
    using Positions = std::map<std::pair<TopicId, PartitionIndex>, Offset>;

    void on_reply(const Reply& reply, const Positions& sent);

    const LinkRoute& route_;
    RequestChannel::Call call_;
    Positions noted_;
    bool has_noted_patterns_ = false;
    std::uint64_t retry_ms_ = 0, retry_pause_ms_ = 0;
    std::uint64_t due_ms_ = 0, pause_ms_ = 0;
};

}  // namespace sedge::gateway::link
