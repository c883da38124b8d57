// Keeps the members of a group from reading through different filters. A member commits past the records that its
// filter or its permissions hide, so a member that would have taken them never gets them.
//
// Nothing is stored: every heartbeat says what its member sees, so a new coordinator learns it within a moment.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "node/core/groups/group_store.h"
#include "schema/request.h"
#include "schema/request_stamp.h"

namespace sedge::node {

class MemberFilters {
  public:
    // inconsistent_protocol if the request is of a new member, which would see other records than a present one.
    Status admit(const ConsumerGroups& groups, const RequestStamp& stamp, const RequestBody& request);

  private:
    using Views = std::map<std::string, std::uint64_t, std::less<>>;  // by member

    void forget_empty_groups(const ConsumerGroups& groups);

    std::map<std::string, Views, std::less<>> by_group_;
    std::size_t sweep_at_ = 0;
};

}  // namespace sedge::node
