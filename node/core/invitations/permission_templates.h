// The permissions that an invitation gives, and whether a name may have them.
#pragma once

#include <string_view>
#include <vector>

#include "node/core/access/user_directory.h"
#include "node/core/log/catalogue.h"

namespace sedge::node {

// bad_request unless each of them gives a valid permission.
Status check_templates(const std::vector<Permission>& templates);
// Sorted, and without duplicates.
std::vector<Permission> permissions_for(std::string_view user, const std::vector<Permission>& templates);

// not_authorized if the name would reach what another user has through a name of its own. A permission that covers
// every possible name, such as one on "*", does not count.
Status check_reach(std::string_view user, const std::vector<Permission>& templates,
                   const std::vector<Permission>& of_other);
// The same for all users and topics, and bad_request if the name gives no valid permission.
Status check_reach(std::string_view user, const std::vector<Permission>& templates, const UserDirectory& users,
                   const Catalogue& catalogue);

}  // namespace sedge::node
