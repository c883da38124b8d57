// Notices that a receiving mesh may have lost records, so that idle copies read their cursors again. Pure.
//
// Its long poll ends just before the link's keep-alive is due, and so takes the place of that.
#pragma once

#include <string>
#include <vector>

#include "node/gateway/link/route.h"

namespace sedge::gateway::link {

class ReceiverWatch {
  public:
    explicit ReceiverWatch(const LinkRoute& route)
        : route_(route), call_(route.receiver.channel), trouble_(route.tuning) {}

    void set_targets(std::vector<std::string> targets);
    // Requires a connection, and must precede the reads of cursors. True once after each change.
    bool poll(Moment& moment);
    void on_disconnect();

  private:
    void on_reply(const Reply& reply);

    const LinkRoute& route_;
    RequestChannel::Call call_;
    Trouble trouble_;
    std::vector<std::string> targets_;
    std::uint64_t state_ = 0;  // 0: no cursor has been read before the pending request
    bool has_changed_ = false, is_unknown_ = false;
};

}  // namespace sedge::gateway::link
