// Asks the mesh to add to a link's memory, until it has. The link goes on meanwhile. Pure.
#pragma once

#include "node/gateway/link/route.h"

namespace sedge::gateway::link {

class LinkNotes {
  public:
    LinkNotes(const LinkDefinition& link, const LinkTuning& tuning, RequestChannel& local)
        : link_(link), tuning_(tuning), call_(local) {}

    bool may_note(Moment& moment) const { return !call_.is_pending() && moment.has_reached(due_ms_); }
    // Requires may_note(). The link's definition shows the result.
    void note(LinkMemory memory) {
        call_.start(NoteLinkRequest{link_.name, link_.id, std::move(memory)}, [this](const Reply& reply) {
            // The mesh has an older node, or no space.
            const bool lasts = reply.status().code == ErrorCode::invalid_config;
            due_ms_ = reply.now_ms + (lasts                      ? tuning_.audit_ms
                                      : reply.error() != nullptr ? tuning_.max_retry_ms
                                                                 : tuning_.survey_ms);
        });
    }

  private:
    const LinkDefinition& link_;
    const LinkTuning& tuning_;
    RequestChannel::Call call_;
    std::uint64_t due_ms_ = 0;
};

}  // namespace sedge::gateway::link
