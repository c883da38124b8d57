// What a list of permissions grants on the keys of a topic. The core and the gateways decide alike with these.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/access.h"

namespace sedge {

// True if the permission is about this operation and this resource, for all keys or for some. Without an operation,
// any will do.
inline bool concerns(const Permission& granted, std::optional<Operation> operation, ResourceKind resource,
                     std::string_view name) {
    return granted.resource == resource &&
           (!operation || granted.operation == *operation || granted.operation == Operation::manage) &&
           pattern_matches(granted.pattern, name);
}

// The permissions of a user and those of every user, with the user's name in place of kUserPlaceholder. Sorted.
std::vector<Permission> effective_permissions(std::string_view user, std::vector<Permission> own,
                                              const std::vector<Permission>& of_everyone);

// The key filter with the user's name in place of kUserPlaceholder.
std::string key_filter_for(std::string_view user, std::string_view filter);

}  // namespace sedge
