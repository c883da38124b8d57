#include "client/cli/link/invitation_file.h"

#include "schema/remote/remote_rules.h"
#include "schema/support/text/ascii.h"
#include "schema/z85.h"

namespace sedge::cli {

std::string format_invitation(const InvitationFile& invitation) {
    std::string text =
        "# An invitation to a Sedge hub. Whoever has this file can become a user there.\n"
        "# Use it with: sedge link create hub --invitation FILE --user NAME --push PATTERN\n"
        "invitation = " +
        invitation.name + "\n";
    if (!invitation.site.empty()) {
        text =
            "# A site's ticket to a Sedge hub. Whoever has this file can be that site.\n"
            "# Use it with: sedge site join FILE\n"
            "site = " +
            invitation.site + "\n";
    }
    for (const std::string& each : invitation.up) text += "up = " + each + "\n";
    for (const std::string& each : invitation.down) text += "down = " + each + "\n";
    for (const std::string& each : invitation.remotes) text += "remote = " + each + "\n";
    return text + "mesh_key = " + invitation.mesh_key + "\nsecret_key = " + invitation.secret_key + "\n";
}

Result<InvitationFile> parse_invitation(std::string_view text) {
    InvitationFile invitation;
    for (std::size_t begin = 0; begin < text.size();) {
        const std::string_view whole = text.substr(begin, text.find_first_of("\r\n", begin) - begin);
        begin += whole.size() + 1;
        const std::size_t sign = whole.find('=');
        if (sign == std::string_view::npos) continue;
        const std::string_view name = trimmed(whole.substr(0, sign)), value = trimmed(whole.substr(sign + 1));
        if (name == "invitation") invitation.name = value;
        if (name == "site") invitation.site = value;
        if (name == "up") invitation.up.emplace_back(value);
        if (name == "down") invitation.down.emplace_back(value);
        if (name == "remote") invitation.remotes.emplace_back(value);
        if (name == "mesh_key") invitation.mesh_key = value;
        if (name == "secret_key") invitation.secret_key = value;
    }
    if (key_from_z85(invitation.mesh_key) && key_from_z85(invitation.secret_key)) return invitation;
    return Status{ErrorCode::invalid_config, invitation.name.empty() && invitation.site.empty()
                                                 ? "the file is not one of `sedge invite create` or `sedge site add`"
                                                 : "the file is cut short or damaged; copy it again"};
}

Result<std::vector<std::string>> hub_addresses(Admin& admin, std::vector<std::string> given) {
    if (given.empty()) {
        const auto info = admin.cluster_info();
        if (!info.ok()) return info.status();
        for (const NodeInfo& each : info->nodes) {
            if (each.state != "left" && given.size() < limits::kMaxLinkRemotes) given.push_back(each.address);
        }
    }
    for (std::string& each : given) {
        if (each.starts_with("tcp://")) each.erase(0, each.find("//") + 2);
        if (!is_link_endpoint(each) || given.size() > limits::kMaxLinkRemotes)
            return Status{ErrorCode::bad_request, "give 1 to 8 addresses as --address HOST:PORT; '" +
                                                      std::string(excerpt(each)) + "' cannot be used"};
    }
    return given;
}

}  // namespace sedge::cli
