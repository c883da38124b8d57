// The size of a commit_offsets request. Internal to libsedge.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "schema/limits.h"

namespace sedge {

// With the longest metadata they still fit into one of the coordinator's records.
inline constexpr std::size_t kOffsetsWithMetadataPerCommit = 24;

// Each offset repeats its topic's name, so with a long name the request header fills up before the limit on the count.
inline std::size_t most_offsets_per_commit(std::string_view topic) {
    constexpr std::size_t kOverheadBytes = 32;
    const std::size_t entry_bytes = std::min(topic.size(), limits::kMaxTopicNameBytes) + kOverheadBytes;
    return std::min(limits::kMaxCommittedAtOnce, limits::kMaxHeaderBytes / entry_bytes);
}

}  // namespace sedge
