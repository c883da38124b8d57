#include "client/cli/sites/profile.h"

#include "client/cli/input_file.h"
#include "client/cli/settings.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/text/toml_library.h"
#include "schema/support/text/toml_text.h"

namespace sedge::cli {

Result<Profile> read_profile(const std::string& folder) {
    constexpr std::size_t kMaxBytes = 1U << 20;
    const std::string path = formatted("{}/{}", folder, kProfileFile);
    const Result<std::string> bytes = read_whole_input(path, kMaxBytes);
    if (!bytes.ok())
        return mistake(
            formatted("'{}' is no folder of `sedge init`: {}: {}", folder, kProfileFile, bytes.status().message));
    const Result<std::string_view> text = checked_toml(*bytes, path);
    if (!text.ok()) return text.status();
    const auto parsed = toml::parse(*text);
    if (!parsed)
        return mistake(formatted("{}:{}: not valid TOML: {}", path, parsed.error().source().begin.line,
                                 parsed.error().description()));
    Profile profile{.address = parsed["address"].value_or(std::string())};
    if (const toml::array* boxes = parsed["boxes"].as_array()) {
        for (const toml::node& each : *boxes) profile.boxes.push_back(each.value_or(std::string()));
    }
    if (profile.boxes.empty()) return mistake(path + R"( needs a line such as boxes = ["10.0.0.1"])");
    return profile;
}

// A host needs no escaping.
std::string format_profile(const Profile& profile) {
    return formatted(
        "# For `sedge --profile` and `sedge init`. After a change here, run `sedge init` again.\nboxes = "
        "[\"{}\"]\naddress = \"{}\"\n",
        join(profile.boxes, R"(", ")"), profile.address);
}

std::string node_address_of(const std::string& box) { return (box.contains(':') ? "[" + box + "]" : box) + ":7701"; }

}  // namespace sedge::cli
