// What one principal may see, as a value that another thread can hold.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/access.h"
#include "schema/user_id.h"

namespace sedge::node {

// True for the topics and transactional ids that hold the groups and the MQTT sessions of all users.
bool is_reserved_name(ResourceKind resource, std::string_view name);
// Without an operation: true if any of the permissions covers the resource, or some keys of it.
bool any_grants(const std::vector<Permission>& permissions, std::optional<Operation> operation, ResourceKind resource,
                std::string_view name);

struct Viewer {
    bool is_unrestricted = false;
    std::string user{};
    std::vector<Permission> permissions{};
    UserId user_id = kUnknownUserId;

    bool may_see(ResourceKind resource, std::string_view name) const {
        return is_unrestricted ||
               (!is_reserved_name(resource, name) && any_grants(permissions, std::nullopt, resource, name));
    }
    // It has not logged in, so it may not even see the nodes.
    bool is_stranger() const { return !is_unrestricted && user.empty(); }
    // Only the pattern "*" matches that name.
    bool may_see_all(ResourceKind resource) const { return may_see(resource, "*"); }
    // It takes a permission that names the topic of MQTT sessions, which grants nothing else.
    bool may_list_devices() const;
};

}  // namespace sedge::node
