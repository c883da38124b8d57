// The TOML file of `sedge export` and `sedge apply` (docs/reference/definitions.md), as sections of settings.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/settings.h"

namespace sedge::cli::definitions {

inline constexpr std::size_t kMaxFileBytes = 16U << 20;

// [KIND.NAME]
struct Section {
    std::string name;
    Settings settings{};
    std::uint32_t line = 0;
};

// All lists keep the file's order.
struct Definitions {
    std::filesystem::path folder{};  // in which relative paths begin
    Settings top{};                  // ticket and password_file
    std::vector<Section> topics{}, users{}, entries{}, links{};
    Settings rules{};         // a topic for each filter
    Settings expectations{};  // a time for each pattern
};

// Checks the file's shape, not the keys of its sections. An error begins with "PATH:LINE: ".
Result<Definitions> parse_definitions(std::string_view bytes, const std::string& path);
std::string format_definitions(const Definitions& definitions);

}  // namespace sedge::cli::definitions
