// The folder that `sedge init` writes, and that --profile names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/status.h"

namespace sedge::cli {

inline constexpr std::string_view kProfileFile = "profile.toml";

struct Profile {
    std::vector<std::string> boxes{};  // names or IP addresses
    std::string address{};             // that the boxes share; empty: none
};

Result<Profile> read_profile(const std::string& folder);
std::string format_profile(const Profile& profile);
// "HOST:7701"
std::string node_address_of(const std::string& box);

}  // namespace sedge::cli
