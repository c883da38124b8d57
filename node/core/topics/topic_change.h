// What an alter_topic request does to a topic's description: its settings, its partitions and its replicas. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/core/log/catalogue.h"
#include "node/core/planning/node_chooser.h"
#include "schema/request.h"

namespace sedge::node {

struct TopicChange {
    std::optional<std::uint32_t> partitions{};
    std::optional<std::uint32_t> replicas{};
    std::vector<std::pair<std::string, std::string>> settings{};

    bool frees_replicas = false;  // replicas=auto
    std::uint64_t default_retention_ms = 0;

    bool reshapes() const { return partitions || replicas; }
};

// Takes the keys `partitions` and `replicas` out of the settings, and checks their ranges.
Result<TopicChange> parse_topic_change(const AlterTopicRequest& request);

// What a change of shape needs to know of the mesh. It is a snapshot, so that a register change can keep it.
struct MeshSnapshot {
    NodeChooser chooser;
    std::vector<std::string> eligible;              // the nodes that may take replicas, sorted
    std::vector<std::vector<std::string>> in_sync;  // by partition
};

// Applying a change twice gives the same as applying it once. After a failure `topic` is unspecified.
// `mesh` is required if the change reshapes the topic.
Status apply_topic_change(const TopicChange& change, std::optional<MeshSnapshot> mesh, TopicDescription& topic);

// Also for new topics.
Status check_min_insync(const TopicConfig& config, std::size_t replicas);

}  // namespace sedge::node
