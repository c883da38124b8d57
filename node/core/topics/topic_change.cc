#include "node/core/topics/topic_change.h"

#include <algorithm>
#include <set>

#include "node/core/log/topic/placement.h"
#include "node/core/log/topic/topic_defaults.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/quantity.h"

namespace sedge::node {
namespace {

Status parse_count(std::string_view key, std::string_view value, std::uint32_t most,
                   std::optional<std::uint32_t>& count) {
    const std::uint64_t number = parse_whole_number(value).value_or(0);
    if (number < 1 || number > most) {
        return {ErrorCode::invalid_config,
                formatted("{}={}: wanted 1 to {}{}", key, excerpt(value), most, key == "replicas" ? ", or auto" : ""),
                key == "replicas" ? ErrorReason::replica_count : ErrorReason::partition_count};
    }
    count = static_cast<std::uint32_t>(number);
    return {};
}

std::string eligible_text(const MeshSnapshot& mesh) {
    return formatted("this mesh has {} that can take replicas (alive, no witness, not drained, disk not full)",
                     counted(mesh.eligible.size(), "node"));
}

Status change_replicas(std::uint32_t replicas, MeshSnapshot& mesh, TopicDescription& topic) {
    const std::string setting = formatted("replicas={}: ", replicas);
    set_replicas(topic, replicas);
    for (PartitionIndex index{0}; index.value < topic.partitions; ++index.value) {
        const std::vector<std::string> current = target_of(topic, index);
        if (current.size() == replicas) continue;
        mesh.in_sync.resize(topic.partitions);
        const auto target = mesh.chooser.resize({topic.id, index}, current, replicas, mesh.in_sync[index.value]);
        if (!target) return {ErrorCode::invalid_config, setting + eligible_text(mesh), ErrorReason::replica_count};
        if (!begin_move(topic, index, *target, 0)) {
            return {ErrorCode::invalid_config,
                    formatted("{}too many nodes hold partition {} at the moment; wait until its move has ended (sedge "
                              "partition moves)",
                              setting, index.value),
                    ErrorReason::replica_count};
        }
    }
    return {};
}

// Then the ring spreads new partitions as well as any choice, and they take no space in the topic's register.
bool ring_fits_mesh(const TopicDescription& topic, const MeshSnapshot& mesh) {
    const std::set<std::string> ring(topic.nodes.begin(), topic.nodes.end());
    return ring_replicas_of(topic) == topic.replicas && std::ranges::equal(ring, mesh.eligible);
}

Status grow_partitions(std::uint32_t partitions, MeshSnapshot& mesh, TopicDescription& topic) {
    const std::string setting = formatted("partitions={}: ", partitions);
    if (partitions < topic.partitions) {
        return {ErrorCode::invalid_config,
                formatted("{}the topic has {} partitions, and their number can only grow", setting, topic.partitions),
                ErrorReason::partition_count};
    }
    if (std::string& grown_from = topic.config.grown_from; partitions > topic.partitions) {
        grown_from = merge_grown_from(grown_from, std::to_string(topic.partitions), partitions);
    }
    const bool follows_ring = ring_fits_mesh(topic, mesh);
    // While a node is down, the new partitions of such a topic begin with fewer replicas.
    const std::size_t replicas =
        has_automatic_replicas(topic)
            ? std::max<std::size_t>(std::min<std::size_t>(topic.replicas, mesh.eligible.size()),
                                    topic.config.required_replicas())
            : topic.replicas;
    while (topic.partitions < partitions) {
        const auto nodes =
            follows_ring ? replicas_of(topic, PartitionIndex{topic.partitions}) : mesh.chooser.place(replicas);
        if (!nodes) {
            return {ErrorCode::invalid_config,
                    formatted("{}each partition needs replicas={}, but {}", setting, replicas, eligible_text(mesh)),
                    ErrorReason::partition_count};
        }
        add_partition(topic, *nodes);
    }
    return {};
}

Status reshape(const TopicChange& change, MeshSnapshot& mesh, TopicDescription& topic) {
    if (change.replicas && *change.replicas < topic.config.required_replicas()) {
        return {
            ErrorCode::invalid_config,
            formatted("replicas={}: the topic has min_insync={}, so it needs at least that many; lower min_insync too",
                      *change.replicas, topic.config.min_insync),
            ErrorReason::replica_count};
    }
    Status status = change.replicas ? change_replicas(*change.replicas, mesh, topic) : Status{};
    if (status.ok() && change.partitions) status = grow_partitions(*change.partitions, mesh, topic);
    return status.ok() ? check_placement_size(topic) : status;
}

Status check_grown_from(const TopicChange& change, const TopicDescription& topic) {
    const auto counts = parse_partition_counts(topic.config.grown_from).value_or(PartitionHistory());
    const bool is_set = std::ranges::any_of(change.settings, [](const auto& each) { return each.first == kGrownFrom; });
    if (!is_set || counts.empty() || counts.back() < topic.partitions) return {};
    return {ErrorCode::invalid_config, formatted("grown_from={}: the topic has {} partition(s), and had fewer before",
                                                 topic.config.grown_from, topic.partitions)};
}

}  // namespace

Result<TopicChange> parse_topic_change(const AlterTopicRequest& request) {
    TopicChange change;
    for (const auto& [key, value] : request.config) {
        Status status;
        if (key == "partitions") {
            status = parse_count(key, value, limits::kMaxPartitionsPerTopic, change.partitions);
        } else if (key == "replicas" && value == kAuto) {
            change.frees_replicas = true;
        } else if (key == "replicas") {
            status = parse_count(key, value, limits::kMaxReplicas, change.replicas);
        } else {
            change.settings.emplace_back(key, value);
        }
        if (!status.ok()) return status;
    }
    return change;
}

Status apply_topic_change(const TopicChange& change, std::optional<MeshSnapshot> mesh, TopicDescription& topic) {
    const std::uint32_t required_before = topic.config.required_replicas();
    const bool was_fixed = topic.config.partitions_fixed;
    if (Status status = apply_settings(change.settings, change.default_retention_ms, topic.config); !status.ok())
        return status;
    if (topic.config.automatic && (change.replicas || change.frees_replicas))
        topic.config.automatic->replicas = change.frees_replicas;
    if (was_fixed && topic.config.partitions_fixed && change.partitions > topic.partitions) {
        return {
            ErrorCode::invalid_config,
            "the topic has partitions_fixed=true, because conditional writes need each key to stay in its partition",
            ErrorReason::partition_count};
    }
    if (mesh)
        if (Status status = reshape(change, *mesh, topic); !status.ok()) return status;
    if (Status status = check_grown_from(change, topic); !status.ok()) return status;
    limit_min_insync(topic);
    return topic.config.required_replicas() > required_before ? check_min_insync(topic.config, fewest_replicas(topic))
                                                              : Status{};
}

Status check_min_insync(const TopicConfig& config, std::size_t replicas) {
    if (config.required_replicas() <= replicas) return {};
    return {ErrorCode::invalid_config, formatted("min_insync={}: the topic has {}, so {} is the most",
                                                 config.min_insync, counted(replicas, "replica"), replicas)};
}

}  // namespace sedge::node
