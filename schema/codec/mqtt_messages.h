// The requests about MQTT rules, and their fields by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"

namespace sedge::codec {

inline constexpr std::array kMqttApis{
    api<AddMqttRuleRequest, MqttRulesResponse>("add_mqtt_rule").since(2),
    api<RemoveMqttRuleRequest, MqttRulesResponse>("remove_mqtt_rule").since(2),
    api<ListMqttRulesRequest, MqttRulesResponse>("list_mqtt_rules").since(2).read_only(),
};

// The mesh's register and backups hold rules in this form, too.
template <>
inline constexpr auto kFields<MqttRule> =
    Table{required("filter", &MqttRule::filter), required("topic", &MqttRule::topic)};

template <>
inline constexpr auto kFields<AddMqttRuleRequest> =
    Table{required("filter", &AddMqttRuleRequest::filter), required("topic", &AddMqttRuleRequest::topic)};

template <>
inline constexpr auto kFields<RemoveMqttRuleRequest> = Table{required("filter", &RemoveMqttRuleRequest::filter)};

template <>
inline constexpr auto kFields<MqttRulesResponse> =
    Table{required("rules", &MqttRulesResponse::rules), optional("file_rules", &MqttRulesResponse::file_rules),
          optional("changed", &MqttRulesResponse::changed)};

}  // namespace sedge::codec
