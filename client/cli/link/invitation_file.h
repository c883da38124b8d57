// The file with which a site gets into a hub: an invitation, or a ticket.
// Its lines are "NAME = VALUE", and '#' begins a comment line.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/admin.h"
#include "schema/status.h"

namespace sedge::cli {

struct InvitationFile {
    std::string name;
    std::vector<std::string> remotes;
    std::string mesh_key;    // Z85
    std::string secret_key;  // Z85
    // Of a ticket, whose key is that of the user `site`. The filters do not have the site's name.
    std::string site{};
    std::vector<std::string> up{}, down{};
};

std::string format_invitation(const InvitationFile& invitation);
// No error repeats the text.
Result<InvitationFile> parse_invitation(std::string_view text);

// The addresses for such a file: `given`, or else those of the nodes.
Result<std::vector<std::string>> hub_addresses(Admin& admin, std::vector<std::string> given);

}  // namespace sedge::cli
