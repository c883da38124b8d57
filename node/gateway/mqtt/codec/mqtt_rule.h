// The ordered rules that map MQTT topics into Sedge topics. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace sedge::gateway::mqtt {

// Takes every message that no rule matches.
inline constexpr std::string_view kDefaultTopic = "mqtt";

struct MqttRule {
    std::string filter;  // a valid topic filter, not shared
    std::string topic;   // a valid name of a Sedge topic, not internal; several rules may name the same

    bool operator==(const MqttRule&) const = default;
};

// The topic of the first rule that matches `name`, or kDefaultTopic. The view refers to `rules`.
std::string_view topic_for(std::span<const MqttRule> rules, std::string_view name);

// The topics that a subscription to `filter` must read, each once, in the order of the rules. It includes every topic
// that topic_for() returns for a name that matches. It omits those behind a rule that covers the filter, so a user who
// subscribes to "plant/1/temperature" needs no permission on kDefaultTopic.
std::vector<std::string_view> topics_for_filter(std::span<const MqttRule> rules, std::string_view filter);

}  // namespace sedge::gateway::mqtt
