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
inline constexpr std::uint32_t kMaxWatchWaitMs = 3'600'000;
inline constexpr std::size_t kMaxDigestBuckets = 1'024;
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

// "digest_keys": hashes of the last values of a compacted topic, in buckets by their keys. Deleted keys do not count.
struct DigestKeysRequest {
    std::string topic;
    std::vector<std::string> keys{}, within{};  // a key must match a filter of each list that has any
    std::uint32_t buckets = 1;
    std::vector<std::uint64_t> other{};  // another topic's digests, to list the keys of the buckets that differ
};

struct KeyDigest {
    Buffer key{};
    std::uint64_t digest = 0;
};

struct DigestKeysResponse {
    std::vector<std::uint64_t> digests{};  // each is the sum of its keys' digests
    std::uint64_t ends = 0;                // the sum of the partitions' ends that they hold for
    std::vector<std::string> permitted{};  // the keys that the user may read, if not all
    bool has_forgotten = false;            // a key without any record may have been deleted
    std::vector<KeyDigest> listed{};       // in the order of their keys
    bool more = false;                     // the list is cut
};

}  // namespace sedge
