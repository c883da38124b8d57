// What the names of log files say.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sedge::cli::ship {

// Of an absolute path. The root folder is empty.
inline std::string folder_of(const std::string& path) { return path.substr(0, path.rfind('/')); }
inline std::string name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// What a rotation has added to the name `live`, such as ".1"; absent if `name` is no rotated name of it.
// For app.log: app.log.1, app.log-20250301, app.log.old, app.1.log, app-2025-03-01.log, each also with .old or .bak.
// These and app.log itself may end in .gz.
std::optional<std::string> rotation_suffix(std::string_view live, std::string_view name);
// The 2 of ".2".
std::optional<std::uint64_t> rotation_count(std::string_view suffix);
bool is_backup_suffix(std::string_view suffix);

bool has_wildcards(std::string_view path);
// As the shell does it.
bool matches_pattern(const std::string& pattern, const std::string& name);
// The name of the pattern of which `name` is a rotated name; absent if there is none.
std::optional<std::string> unrotated_name(const std::string& pattern, const std::string& name);
// True if the names differ only in dates and numbers.
bool are_of_one_series(std::string_view one, std::string_view other);

// Compares numbers by their values.
bool sorts_before(std::string_view one, std::string_view other);
// True if the first date or number in which the two differ sorts as time does: 2025-03-01 and 17, not 01-03-2025.
bool sort_by_time(std::string_view one, std::string_view other);

}  // namespace sedge::cli::ship
