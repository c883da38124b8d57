// Serves note_positions: keeps how far another mesh's link has pulled as the offsets of a group, so that retention
// waits for it like for any other. The link's user needs no permission for that group, whose name the node chooses.
// A request without offsets asks what is noted.
#pragma once

#include <cstddef>
#include <cstdint>

#include "node/core/access/user_directory.h"
#include "node/core/base/core_context.h"
#include "node/core/peer/own_requests.h"
#include "node/core/peer/responder.h"

namespace sedge::node {

class PullPositionsService {
  public:
    PullPositionsService(const CoreContext& context, Responder& responder, const UserDirectory& users,
                         OwnRequests& requests)
        : lifecycle_(context.lifecycle),
          catalogue_(context.catalogue),
          responder_(responder),
          users_(users),
          requests_(requests) {}

    void on_request(const ConnectionId& from, std::uint64_t correlation_id, const NotePositionsRequest& request);

  private:
    Result<std::string> group_of(const ConnectionId& from, const NotePositionsRequest& request) const;

    bool lacks_groups() const { return lifecycle_.knows_all_topics() && catalogue_.find(kGroupsTopic) == nullptr; }

    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    Responder& responder_;
    const UserDirectory& users_;
    OwnRequests& requests_;
    std::size_t running_ = 0;
};

}  // namespace sedge::node
