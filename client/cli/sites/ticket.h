// A site's ticket, and what it means at the hub and at the site (docs/design/sites.md).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/cli/link/invitation_file.h"
#include "client/cli/settings.h"
#include "client/client_keys.h"
#include "schema/site_uplink.h"

namespace sedge::cli {

inline bool is_topic_of_sites(std::string_view topic) { return topic == kUpTopic || topic == kDownTopic; }

// All that the site's user may do at the hub.
std::vector<Permission> site_permissions(const std::string& site);
bool has_ticket(const UserInfo& user);

// Of the name and the filters.
Status check_ticket(const InvitationFile& ticket);
Result<InvitationFile> read_ticket(const std::string& path);
// Requires one that read_ticket() has returned.
ClientKeys keys_of(const InvitationFile& ticket);

// What an uplink must push under these rules. It keeps its present topics, which may still have unsent messages.
std::vector<std::string> topics_to_push(const LinkDefinition& uplink, const std::vector<MqttRule>& rules);
// Of the site's link, given the site's rules. `old` is its present link of that name, if there is one.
Result<Settings> uplink_settings(const InvitationFile& ticket, const std::vector<MqttRule>& rules,
                                 const LinkDefinition* old);

}  // namespace sedge::cli
