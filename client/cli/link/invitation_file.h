// The file with which a site enrols at a hub. Its lines are "NAME = VALUE", and '#' begins a comment line.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/status.h"

namespace sedge::cli {

struct InvitationFile {
    std::string name;
    std::vector<std::string> remotes;
    std::string mesh_key;    // Z85
    std::string secret_key;  // Z85
};

std::string format_invitation(const InvitationFile& invitation);
// No error repeats the text.
Result<InvitationFile> parse_invitation(std::string_view text);

}  // namespace sedge::cli
