// Links as the JSON API returns them and `sedge link --json` prints them. Each result is one line without its end.
#pragma once

#include <string>

#include "schema/invitations.h"
#include "schema/links.h"

namespace sedge {

// The definition, the status, and the status of each topic.
std::string link_json(const LinkInfo& link);
// {"links": [...]}, without the topics.
std::string links_json(const ListLinksResponse& list);
// The definition, `changed`, and `warning` if there is one.
std::string link_change_json(const LinkResponse& change);

// "valid", "used_up" or "expired".
std::string_view invitation_state(const InvitationInfo& invitation, std::uint64_t now_ms);
// As `sedge invite create --allow` takes them.
std::vector<std::string> permission_templates_of(const InvitationInfo& invitation);
std::string permission_text(const Permission& permission);
std::string invitation_json(const InvitationInfo& invitation, std::uint64_t now_ms);
std::string invitations_json(const InvitationsResponse& list);

}  // namespace sedge
