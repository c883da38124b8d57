// What a topic can be told, as users write it ("retention=7d") and as the core uses it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/keys/partition_counts.h"
#include "schema/limits.h"
#include "schema/status.h"
#include "schema/topics/automatic_settings.h"
#include "schema/topics/linger.h"
#include "schema/topics/topic_ancestors.h"

namespace sedge {
struct TopicSetting;
}

namespace sedge::node {

struct TopicConfig {
    std::uint32_t min_insync = 1;
    std::optional<std::uint64_t> retention_ms = 7ull * 24 * 3600 * 1000;  // nullopt: for ever
    std::optional<std::uint64_t> retention_bytes;                         // per partition; nullopt: no bound
    bool sync = true;                                                     // durability=fsync; false: os
    std::uint64_t max_batch_bytes = limits::kDefaultBatchBytes;
    bool deletes = true;                                                  // cleanup has delete: retention applies
    bool compacts = false;                                                // cleanup has compact
    bool stamps_time = false;                                             // timestamps=append: the leader sets the records' time
    std::uint64_t tombstone_retention_ms = 24ull * 3600 * 1000;
    std::uint64_t compaction_lag_ms = 0;                                  // younger records are not compacted
    std::optional<std::uint64_t> max_compaction_lag_ms{};                 // a record gets its pass within this time
    TopicAncestors ancestors{};                                           // restored_from
    bool partitions_fixed = false;                                        // no key can move to another partition
    bool stamps_writer = false;                                           // stamp_writer
    bool linked_both_ways = false;                                        // the nodes set it, see link_cycles.h
    std::string grown_from{kNeverGrown};                                  // the nodes set it, see partition_counts.h
    std::uint32_t linger_ms = 0;
    std::optional<AutomaticSettings> automatic{};                         // absent until feature level 5, see topic_defaults.h

    bool is_automatic(bool AutomaticSettings::*setting) const { return automatic && (*automatic).*setting; }
    // The fewest replicas that a partition may be given. An automatic min_insync falls with them.
    std::uint32_t required_replicas() const { return is_automatic(&AutomaticSettings::min_insync) ? 1 : min_insync; }
    // The limit of a batch of several records.
    std::size_t batch_bytes() const { return static_cast<std::size_t>(std::min<std::uint64_t>(max_batch_bytes, limits::kMaxBatchBytes)); }
    // That of a lone record's message, if the nodes can hold it. 0: it counts as a batch like any other.
    std::uint64_t message_bytes() const {
        if (is_automatic(&AutomaticSettings::max_batch_bytes)) return limits::kMaxMessageBytes;
        return max_batch_bytes > limits::kMaxBatchBytes ? max_batch_bytes : 0;
    }
    // True if concurrent writes of a key in linked meshes are settled, see key_settler.h.
    bool converges() const { return compacts && linked_both_ways; }
    SyncPolicy sync_policy() const { return {linger_ms, !sync}; }
    bool operator==(const TopicConfig&) const = default;
};

// Sets one key. invalid_config that names the key and says what would be right.
Status set_config(TopicConfig& config, std::string_view key, std::string_view value);

// Every key with its value, as set_config() takes them; sorted by key. A key is left out while it has its
// TopicSetting::unlisted_value and does not apply.
std::vector<std::pair<std::string, std::string>> config_pairs(const TopicConfig& config);

}  // namespace sedge::node
