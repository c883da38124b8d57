// The topics of this node, by name and by id.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "node/core/log/partition.h"
#include "schema/topics/topic_config.h"
#include "node/core/log/topic/topic_placement.h"
#include "schema/bytes.h"
#include "schema/ids.h"

namespace sedge::node {

// What is agreed about a topic; stored in topic_created and topic_altered entries and in checkpoints.
struct TopicDescription {
    TopicId id;
    std::string name;
    std::uint32_t partitions = 0;
    std::uint32_t replicas = 1;
    TopicConfig config;
    std::vector<std::string> nodes{};  // who keeps its records, see placement.h
    TopicPlacement placement{};
    bool operator==(const TopicDescription&) const = default;
};

void encode_topic(const TopicDescription& topic, Buffer& out);
// nullopt if the bytes are no topic description within the limits.
std::optional<TopicDescription> decode_topic(ByteView bytes);

struct Topic {
    TopicDescription description;
    std::vector<std::unique_ptr<Partition>> partitions;
    bool is_local = true;  // this node alone keeps all of it
    bool has_roles = false;  // this node keeps a replica of at least one partition that has a register
    // Whether a majority of the voters has reported its register since this start.
    enum class Confirmation : std::uint8_t { none, requested, done };
    Confirmation confirmation = Confirmation::none;
    bool is_agreed = false;  // it was known to be chosen since this start: whatever else is known later is newer
    bool awaits_ends = false;  // its partitions without a register take no requests here; see end_recall.h
    bool is_ending = false;  // no register holds it any more, and it takes no requests; see stale_topics.h
    std::uint64_t is_new_until_ms = 0;  // monotonic; until then health does not expect leaders and full ISRs
    std::uint64_t is_moving_until_ms = 0;  // likewise for the leaders of its moving partitions

    RetentionPolicy retention() const {
        const TopicConfig& config = description.config;
        const std::uint64_t lag_ms = config.compacts ? config.compaction_lag_ms : 0;
        if (!config.deletes) return {std::nullopt, std::nullopt, lag_ms};
        return {config.retention_ms, config.retention_bytes, lag_ms};
    }
    Partition* partition(PartitionIndex index) {
        return index.value < partitions.size() ? partitions[index.value].get() : nullptr;
    }
};

// "TOPIC/INDEX", as health and the log name a partition.
inline std::string partition_name(const Topic& topic, PartitionIndex index) {
    return topic.description.name + "/" + std::to_string(index.value);
}

class Catalogue {
  public:
    Topic* find(std::string_view name);
    const Topic* find(std::string_view name) const;
    Topic* find(TopicId id);
    const Topic* find(TopicId id) const;
    Partition* find(const PartitionId& id);
    // The topic that has this id, or whose compacted copies may have it; see make_copy_id().
    Topic* find_family(TopicId id);
    // Requires that neither the name nor the id is there yet.
    Topic& add(TopicDescription description);
    // Replaces the topic's description, and adds the partitions that are new. Requires that they do not get fewer.
    void alter(Topic& topic, TopicDescription description);
    void remove(TopicId id);
    void clear();

    std::size_t size() const { return by_name_.size(); }
    std::size_t partitions() const { return partitions_; }
    // Counts topics that came, went, grew or changed their placement.
    std::uint64_t changes() const { return changes_; }
    // In the order of names: the same on every run.
    const std::map<std::string, std::unique_ptr<Topic>, std::less<>>& topics() const { return by_name_; }

  private:
    std::map<std::string, std::unique_ptr<Topic>, std::less<>> by_name_;
    std::unordered_map<TopicId, Topic*, TopicIdHash> by_id_;  // looked up, never iterated
    std::unordered_map<std::uint64_t, Topic*> by_family_;     // likewise
    Topic* last_found_ = nullptr;  // clients ask for one topic many times in a row
    std::size_t partitions_ = 0;
    std::uint64_t changes_ = 0;
};

}  // namespace sedge::node
