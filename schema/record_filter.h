// Which records a reader wants (protocol/keys.md). The node leaves out the others, and their offsets arrive as holes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/status.h"

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxKeyFilters = 16;  // of one fetch, group member or link
inline constexpr std::size_t kMaxKeyFilterBytes = 1'024;
}  // namespace limits

struct RecordFilter {
    // A record's key must match one of these, if there are any. Each is an MQTT topic filter, in which '+' stands for
    // one level and '#' for all further ones, or any other text, which matches only that key.
    std::vector<std::string> keys{};
    // A record's own timestamp must be `from_ms` or later, and before `to_ms`.
    std::uint64_t from_ms = 0;
    std::optional<std::uint64_t> to_ms{};

    bool has_times() const { return from_ms != 0 || to_ms.has_value(); }
    // True if every record passes.
    bool empty() const { return keys.empty() && !has_times(); }
    bool operator==(const RecordFilter&) const = default;
};

// These return bad_request, with the rule that the argument breaks.
Status check_key_filter(std::string_view filter);
Status check_key_filters(const std::vector<std::string>& filters);
Status check_record_filter(const RecordFilter& filter);

// Requires a valid filter. As in MQTT, a wildcard in the first level does not match a key that begins with '$'.
bool key_matches(std::string_view filter, std::string_view key);

}  // namespace sedge
