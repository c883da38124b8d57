// The not_authorized errors. None depends on whether the topic or the group exists.
#pragma once

#include <optional>
#include <string_view>

#include "node/core/access/user_directory.h"

namespace sedge::node {

// A permission that a request needs.
struct Need {
    std::optional<Operation> operation;  // absent: any
    ResourceKind resource = ResourceKind::topic;
    std::string_view name;
};

// Names the command that would grant the permission, if there is one.
Status lacks_permission(const UserDirectory& users, const Principal& principal, const Need& need);
// For a user who may read or write only the keys that match `permitted`. `key` is absent for a record without one.
Status lacks_key_permission(std::string_view user, const Need& need, std::optional<ByteView> key,
                            const std::vector<std::string>& permitted);
Status invalid_principal(const Principal& principal);
Status needs_admin(const Principal& principal);
Status needs_admin_for(std::string_view request);
Status lacks_device_list(std::string_view user);

}  // namespace sedge::node
