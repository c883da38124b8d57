// The permissions that an invitation gives, and whether a name may have them.
#pragma once

#include <string_view>
#include <vector>

#include "node/core/access/user_directory.h"
#include "node/core/log/catalogue.h"
#include "schema/links.h"
#include "schema/mqtt_rules.h"

namespace sedge::node {

// bad_request unless each of them gives a valid permission.
Status check_templates(const std::vector<Permission>& templates);
// Sorted, and without duplicates.
std::vector<Permission> permissions_for(std::string_view user, const std::vector<Permission>& templates);

// not_authorized if the name would reach what another user has through a name of its own. A permission that covers
// every possible name, such as one on "*", does not count.
Status check_reach(std::string_view user, const std::vector<Permission>& templates, std::string_view other_user,
                   std::vector<Permission> of_other);
// The same for all users and topics, and bad_request if the name gives no valid permission.
Status check_reach(std::string_view user, const std::vector<Permission>& templates, const UserDirectory& users,
                   const Catalogue& catalogue);

// The same for topics, keys and groups that something else names. `what` ends the error's sentence.
Status check_named(std::string_view user, const std::vector<Permission>& templates,
                   const std::vector<Permission>& named, const char* what);
std::vector<Permission> named_by(const std::vector<MqttRule>& rules);
std::vector<Permission> named_by(const LinkDefinition& link);

}  // namespace sedge::node
