// The requests by which a quiet link checks its two sides (protocol version 2, protocol/copying.md). They and their
// responses are alternatives of RequestBody and ResponseBody.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/bytes.h"

namespace sedge {

namespace limits {
inline constexpr std::size_t kMaxWatchedTopics = 32;
inline constexpr std::uint32_t kMaxWatchWaitMs = 600'000;
}  // namespace limits

// "watch_topics": responds when the topics' state differs from `state`, or after `max_wait_ms`. The state changes
// whenever a topic may have lost records: it is deleted, or a partition gets another leader or epoch.
struct WatchTopicsRequest {
    std::vector<std::string> topics{};  // empty: all that the user may see
    std::uint64_t state = 0;            // no topics have the state 0
    std::uint32_t max_wait_ms = 0;
};

struct WatchTopicsResponse {
    std::uint64_t state = 0;
};

}  // namespace sedge
