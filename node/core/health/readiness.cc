#include "node/core/health/readiness.h"

#include <set>
#include <string>

#include "node/core/cluster/stranded_nodes.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/topics/mqtt_topics.h"

namespace sedge::node {

std::string_view Readiness::obstacle(Now now) const {
    if (!cluster_.is_alone() &&
        (!lifecycle_.knows_topics() || !cluster_.has_majority(now) || is_stranded(cluster_, options_.node_id)))
        return lifecycle_.may_replicate() && !lifecycle_.knows_topics() ? "the node is starting"
                                                                        : "the node reaches no majority of the voters";
    if (writes_.segment().disk_full() || writes_.is_stalled(now, options_.replica_lag_ms))
        return "the node's disk is full or stalled";
    std::set<std::string> names;
    if (!label_of(cluster_.membership().self(), kMqttLabel).empty()) {
        for (const std::string_view each : {mqtt::kDefaultTopic, kMqttSessionsTopic, kMqttRetainedTopic, kGroupsTopic})
            names.emplace(each);
        for (const MqttRule& each : rules_.all()) names.insert(each.topic);
    }
    for (const AssignedEntry& each : sockets_.assigned()) {
        if (each.definition.input) names.insert(each.definition.topic);
    }
    for (const std::string& name : names) {
        const Topic* topic = catalogue_.find(name);
        if (topic == nullptr) continue;
        for (const auto& partition : topic->partitions) {
            if (const std::string_view found = obstacle_at(*topic, *partition); !found.empty()) return found;
        }
    }
    return {};
}

std::string_view Readiness::obstacle_at(const Topic& topic, const Partition& partition) const {
    const std::optional<NodeId> leader = directory_.leader_of(topic, partition.id.partition);
    if (!leader || !cluster_.is_alive(*leader) ||
        (*leader == options_.node_id && !directory_.leads_here(topic, partition.id.partition)))
        return "a partition for devices has no leader";
    if (cluster_.broken_paths().contains(options_.node_id, *leader))
        return "the node does not reach the leader of a partition for devices";
    if (!cluster_.can_store(*leader)) return "the leader of a partition for devices has a full or stalled disk";
    const auto chosen = directory_.chosen_register(partition.id);
    if (chosen && chosen->isr.size() < topic.description.config.min_insync)
        return "a partition for devices has too few replicas in sync";
    return {};
}

}  // namespace sedge::node
