// `sedge init`: writes all files that the boxes of a secured site need.
#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <ranges>

#include "client/cli/command_builder.h"
#include "client/cli/input_file.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/security/certificates.h"
#include "client/cli/security/commands.h"
#include "client/cli/settings.h"
#include "client/cli/sites/commands.h"
#include "client/cli/sites/profile.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/printable.h"
#include "schema/support/shell_word.h"
#include "schema/support/text/ascii.h"
#include "schema/support/text/json_views.h"

namespace sedge::cli {

extern const char* const kKeepalivedText;  // the build makes it from node/keepalived.conf

namespace {

constexpr const char* kSiteInitNotes =
    "It needs no running node. Keep DIR safe: it has the admin's key. Each box gets only its folder DIR/boxes/HOST. "
    "A second run keeps the keys, adds the boxes that it names, and renews the certificate.";

struct SiteInitArguments {
    std::string folder;
    std::vector<std::string> boxes;
    std::optional<std::string> address;
};

// Its last byte numbers the site among the users of VRRP on its subnet. 0: it is no usable IPv4 address.
unsigned router_id_of(const std::string& address) {
    std::array<std::uint8_t, 4> bytes{};
    return inet_pton(AF_INET, address.c_str(), bytes.data()) == 1 ? std::max<unsigned>(bytes.back(), 1) : 0;
}

Result<Profile> profile_for(const SiteInitArguments& arguments) {
    if (arguments.folder.empty()) return mistake("the folder's name is empty");
    std::error_code ignored;
    const bool is_new = !std::filesystem::exists(std::filesystem::path(arguments.folder) / kProfileFile, ignored);
    Result<Profile> profile = is_new ? Profile{} : read_profile(arguments.folder);
    if (!profile.ok()) return profile;
    for (const std::string& each : arguments.boxes) {
        if (!std::ranges::contains(profile->boxes, each)) profile->boxes.push_back(each);
    }
    profile->address = arguments.address.value_or(profile->address);
    if (profile->boxes.empty() || profile->boxes.size() > limits::kMaxNodes)
        return mistake(formatted("name 1 to {} boxes, as in --box 10.0.0.1 10.0.0.2 10.0.0.3", limits::kMaxNodes));
    for (const std::string& each : profile->boxes) {
        if (!is_certificate_host(each) || each.contains('*') || each == "0.0.0.0" || each == "::")
            return mistake(
                formatted("--box '{}' is not a box's name or IP address; give it without a port", excerpt(each)));
    }
    if (!profile->address.empty() &&
        (router_id_of(profile->address) == 0 || std::ranges::contains(profile->boxes, profile->address)))
        return mistake("--address must be a free IPv4 address on the boxes' subnet, and no box's own");
    return profile;
}

Status write_site_keys(const std::filesystem::path& folder) {
    std::error_code ignored;
    if (std::filesystem::exists(folder / "keys/mesh.key", ignored)) return {};
    // New keys would lock the admin out of a site that runs.
    if (std::filesystem::exists(folder / kProfileFile, ignored))
        return mistake((folder / "keys/mesh.key").string() + " is missing; restore it");
    NewKeyFiles files(folder / "keys");
    for (const std::string name : {"admin", "mesh"}) {
        if (const auto pair = files.write(name); !pair.ok()) return pair.status();
    }
    files.keep();
    return {};
}

// All boxes list all others, so that a box with an empty disk joins, and never founds a second mesh.
std::string box_config(const Profile& profile, const std::string& box) {
    std::string name = box;
    std::ranges::replace(name, ':', '-');
    const char* const everywhere = box.contains(':') ? "[::]" : "0.0.0.0";
    std::string text = formatted(
        "# Written by `sedge init`, which replaces it. Options of your own belong in local.toml, beside the folder "
        "`boxes`.\n"
        "name = \"{}\"\nlisten = \"{}:7701\"\nadvertise = \"{}\"\nmqtt_listen = \"{}:8883\"\n",
        name, everywhere, node_address_of(box), everywhere);
    std::vector<std::string> nodes(profile.boxes.size());
    std::ranges::transform(profile.boxes, nodes.begin(), node_address_of);
    if (nodes.size() > 1)
        text += formatted("join = [\"{}\"]\nbootstrap_expect = {}\n", join(nodes, R"(", ")"), nodes.size());
    return text +
           "mesh_secret = \"mesh.key_secret\"\nadmin_key = [\"admin.key\"]\ntls_cert = \"node.pem\"\ntls_key = "
           "\"node.key\"\n";
}

// An option of `own` replaces the written one.
std::string with_own_options(std::string_view written, const std::string& own) {
    const auto name_in = [](const auto& line) {
        const std::string_view text(line);
        return trimmed(text.substr(0, text.find('=')));
    };
    std::string text;
    for (const auto& line : written | std::views::split('\n')) {
        if (!line.empty() && !std::ranges::contains(own | std::views::split('\n'), name_in(line), name_in))
            text.append_range(line) += '\n';
    }
    return text + own;
}

std::string keepalived_config(const std::string& address) {
    std::string text(kKeepalivedText);
    for (const auto& [sample, own] :
         {std::pair<std::string, std::string>("192.0.2.10", address),
          {"virtual_router_id 77", formatted("virtual_router_id {}", router_id_of(address))}})
        text.replace(text.find(sample), sample.size(), own);
    return text;
}

Status write_box(const std::filesystem::path& folder, const Profile& profile, const std::string& box) {
    constexpr std::size_t kMaxBytes = 1U << 20;
    NewKeyFiles files(folder / "boxes" / box);
    for (const std::filesystem::path each :
         {"keys/mesh.key_secret", "keys/admin.key", "tls/node.pem", "tls/node.key"}) {
        const Result<std::string> text = read_whole_input(folder / each, kMaxBytes);
        if (!text.ok()) return mistake((folder / each).string() + ": " + text.status().message);
        if (Status status = files.stage(each.filename(), *text, 0600); !status.ok()) return status;
    }
    std::error_code ignored;
    const Result<std::string> own = std::filesystem::exists(folder / "local.toml", ignored)
                                        ? read_option_text("local.toml", folder / "local.toml", kMaxBytes)
                                        : std::string();
    Status status =
        own.ok() ? files.stage("sedge.toml", with_own_options(box_config(profile, box), *own), 0644) : own.status();
    if (status.ok() && !profile.address.empty())
        status = files.stage("keepalived.conf", keepalived_config(profile.address), 0644);
    if (profile.address.empty()) std::filesystem::remove(folder / "boxes" / box / "keepalived.conf", ignored);
    return status.ok() ? files.install_staged() : status;
}

// Returns the day on which the certificate expires.
Result<std::string> write_site(const std::filesystem::path& folder, const Profile& profile) {
    if (Status status = write_site_keys(folder); !status.ok()) return status;
    TlsArguments tls{folder / "tls", profile.boxes, {}};
    if (!profile.address.empty()) tls.hosts.push_back(profile.address);
    const auto certificates = write_tls_files(tls);
    if (!certificates.ok()) return certificates.status();
    for (const std::string& each : profile.boxes) {
        if (Status status = write_box(folder, profile, each); !status.ok()) return status;
    }
    NewKeyFiles files(folder);
    Status status = files.stage(std::string(kProfileFile), format_profile(profile), 0644);
    if (status.ok()) status = files.install_staged();
    if (!status.ok()) return status;
    return certificates->back().expires;
}

int site_init(const Context& context, const SiteInitArguments& arguments) {
    const std::filesystem::path folder(arguments.folder);
    const Result<Profile> profile = profile_for(arguments);
    const Result<std::string> expires = profile.ok() ? write_site(folder, *profile) : profile.status();
    if (!expires.ok()) return refuse_usage("init: " + expires.status().message);
    if (profile->boxes.size() == 2) complain("warning: two boxes stop when either fails; use one, or three");
    const std::string authority = folder / "tls/ca.pem";
    json_views::Json boxes = json_views::Json::object();
    std::string text;
    for (const std::string& each : profile->boxes) {
        const std::string path = folder / "boxes" / each;
        boxes[each] = path;
        text += "wrote " + printable(path) + "\n";
    }
    text += formatted(
        "\nCopy each folder to its box, and run the tarball's installer there:\n  sudo ./install FOLDER\n"
        "Then:\n  sedge --profile {} cluster wait\nDevices connect to {}, port 8883, and must trust {}\n"
        "The boxes' certificate is valid until {}. To renew it, run this command and the installer again.\n",
        shell_word(arguments.folder), profile->address.empty() ? join(profile->boxes, " or ") : profile->address,
        printable(authority), *expires);
    if (context.json)
        text = json_views::document(
            {{"boxes", boxes}, {"address", profile->address}, {"ca", authority}, {"expires", *expires}},
            JsonStyle::indented);
    return print(text) ? kDone : kLeftUndone;
}

}  // namespace

void add_init_command(CLI::App& app, Context& context) {
    const auto arguments = std::make_shared<SiteInitArguments>();
    auto* init = add(app, "init", "Write the keys and the configuration of a secured site",
                     "sedge init oslo --box 10.0.0.1 10.0.0.2 10.0.0.3 --address 10.0.0.10", kSiteInitNotes);
    init->add_option("dir", arguments->folder, "The site's folder; it is created if necessary")->required();
    init->add_option("--box", arguments->boxes, "The boxes' fixed addresses or names: one, three or more")
        ->type_name("HOST")
        ->delimiter(',');
    init->add_option("--address", arguments->address,
                     "A free address that the boxes share, for devices that take only one")
        ->type_name("IP");
    run(init, context, arguments, site_init);
}

}  // namespace sedge::cli
