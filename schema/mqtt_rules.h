// The rules of a mesh that map MQTT topics into its own, and the requests that manage them (PROTOCOL.md, "MQTT rules").
// The requests need protocol version 2.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace sedge {

struct MqttRule {
    std::string filter;  // a valid topic filter, not shared
    std::string topic;   // a valid name of a Sedge topic, not internal; several rules may name the same

    bool operator==(const MqttRule&) const = default;
};

// "add_mqtt_rule". The rule goes before the first one that would hide it, and otherwise last. It replaces a rule with
// the same filter.
struct AddMqttRuleRequest {
    std::string_view filter;
    std::string_view topic;
};

// "remove_mqtt_rule"
struct RemoveMqttRuleRequest {
    std::string_view filter;
};

// "list_mqtt_rules"
struct ListMqttRulesRequest {};

// To all three. The first rule that matches a message counts, and the mesh's rules come before those of the file.
struct MqttRulesResponse {
    std::vector<MqttRule> rules{};
    std::vector<MqttRule> file_rules{};  // of the node that responds
    bool changed = false;
};

}  // namespace sedge
