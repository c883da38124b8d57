#include "client/cli/backup/patterns.h"

#include <fnmatch.h>

#include <algorithm>

#include "client/cli/output/complaint.h"

namespace sedge::cli::backup {

bool matches_any(const std::vector<std::string>& patterns, const std::string& name) {
    const auto matches = [&](const std::string& pattern) { return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0; };
    return patterns.empty() || std::ranges::any_of(patterns, matches);
}

Status check_patterns(const std::vector<std::string>& patterns, const std::vector<std::string>& names,
                      std::string_view where) {
    for (const std::string& pattern : patterns) {
        if (std::ranges::any_of(names, [&](const std::string& name) { return matches_any({pattern}, name); })) continue;
        return {ErrorCode::unknown_topic,
                "no topic in " + std::string(where) + " matches '" + pattern + "'" + did_you_mean(pattern, names)};
    }
    return {};
}

}  // namespace sedge::cli::backup
