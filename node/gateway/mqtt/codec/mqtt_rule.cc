#include "node/gateway/mqtt/codec/mqtt_rule.h"

#include <algorithm>

#include "node/gateway/mqtt/codec/topic_names.h"

namespace sedge::gateway::mqtt {

std::string_view topic_for(std::span<const MqttRule> rules, std::string_view name) {
    for (const MqttRule& rule : rules) {
        if (matches(rule.filter, name)) return rule.topic;
    }
    return kDefaultTopic;
}

std::vector<std::string_view> topics_for_filter(std::span<const MqttRule> rules, std::string_view filter) {
    std::vector<std::string_view> topics;
    const auto add = [&topics](std::string_view topic) {
        if (std::find(topics.begin(), topics.end(), topic) == topics.end()) topics.push_back(topic);
    };
    for (const MqttRule& rule : rules) {
        if (!overlaps(rule.filter, filter)) continue;
        add(rule.topic);
        if (covers(rule.filter, filter)) return topics;
    }
    add(kDefaultTopic);
    return topics;
}

}  // namespace sedge::gateway::mqtt
