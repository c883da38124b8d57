// Notices that one of a link's meshes has other topics than before, or may have lost records. Pure.
//
// Its long poll ends just before the link's keep-alive is due, and so takes the place of that.
#pragma once

#include <string>
#include <vector>

#include "node/gateway/links/route.h"

namespace sedge::gateway::link {

class TopicWatch {
  public:
    // It keeps MeshEnd::is_watched up to date.
    TopicWatch(const LinkDefinition& link, const LinkTuning& tuning, MeshEnd& mesh)
        : link_(link), tuning_(tuning), mesh_(mesh), call_(mesh.channel), trouble_(tuning) {}

    // Requires a connection, and must precede the requests that it vouches for. True once after each change.
    bool poll(Moment& moment, const std::vector<std::string>& targets, const std::vector<std::string>& patterns);
    // Between two rounds it keeps what it knows, so that the next round asks only whether anything has changed.
    void on_disconnect(bool is_between_rounds);

  private:
    void on_reply(const Reply& reply);

    const LinkDefinition& link_;
    const LinkTuning& tuning_;
    MeshEnd& mesh_;
    RequestChannel::Call call_;
    Trouble trouble_;
    std::vector<std::string> targets_;  // of the pending request
    std::uint64_t state_ = 0;           // 0: nothing has been read before the pending request
    bool watches_all_ = false, has_changed_ = false;
};

}  // namespace sedge::gateway::link
