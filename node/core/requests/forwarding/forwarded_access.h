// What a node must remember of a request that it has forwarded for a client with limited permissions. The serving node
// does not know the client, so the forwarding node filters the response and notices when a permission is removed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/core/access/authorizer.h"

namespace sedge::node {

class ForwardedAccess {
  public:
    // nullopt if the request does not wait, names no member, and has no response that must be filtered.
    static std::optional<ForwardedAccess> of(const RequestBody& request);

    // not_authorized if the request may no longer wait.
    Status recheck(Authorizer& authorizer, const ConnectionId& client) const;
    // Of a heartbeat: a second one, which makes the coordinator respond to the first at once. Only that response tells
    // which topics the member reads.
    std::optional<RequestBody> wake_up_request() const;
    // The response that the client may see; nullopt if `header` needs no filter.
    std::optional<ResponseBody> filter(Authorizer& authorizer, const ConnectionId& client, ByteView header) const;

  private:
    enum class Kind : std::uint8_t { fetch, heartbeat, join, sync, other_of_member, group_query };

    ForwardedAccess(Kind kind, const RequestBody& request)
        : kind_(kind), request_index_(request.index()), api_(api_name(request)) {}

    Kind kind_;
    std::size_t request_index_;
    std::string_view api_;
    std::string name_;                    // the topic of a fetch, or the group of a member's request
    std::vector<std::string> permitted_;  // of a fetch
    std::string member_;
    std::uint64_t epoch_ = 0;
};

}  // namespace sedge::node
