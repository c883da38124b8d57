// The requests about MQTT's rules and messages, and their fields by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"

namespace sedge::codec {

inline constexpr std::array kMqttApis{
    api<AddMqttRuleRequest, MqttRulesResponse>("add_mqtt_rule").since(2),
    api<RemoveMqttRuleRequest, MqttRulesResponse>("remove_mqtt_rule").since(2),
    api<ListMqttRulesRequest, MqttRulesResponse>("list_mqtt_rules").since(2).read_only(),
    api<FindMqttTopicRequest, FindMqttTopicResponse>("find_mqtt_topic").since(2).read_only(),
    api<ReadMqttRetainedRequest, MqttRetainedResponse>("read_mqtt_retained").since(2).read_only(),
    api<ListMqttClientsRequest, MqttClientsResponse>("list_mqtt_clients").since(2).read_only(),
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

template <>
inline constexpr auto kFields<FindMqttTopicRequest> =
    Table{required("mqtt_topic", &FindMqttTopicRequest::mqtt_topic), optional("retain", &FindMqttTopicRequest::retain)};
template <>
inline constexpr auto kFields<FindMqttTopicResponse> =
    Table{required("topic", &FindMqttTopicResponse::topic), required("exists", &FindMqttTopicResponse::exists),
          required("replicas", &FindMqttTopicResponse::replicas)};
template <>
inline constexpr auto kFields<ReadMqttRetainedRequest> =
    Table{required("filter", &ReadMqttRetainedRequest::filter), optional("offset", &ReadMqttRetainedRequest::offset)};
template <>
inline constexpr auto kFields<MqttRetainedChange> =
    Table{required("mqtt_topic", &MqttRetainedChange::mqtt_topic), required("value", &MqttRetainedChange::value),
          required("topic", &MqttRetainedChange::topic), required("timestamp_ms", &MqttRetainedChange::timestamp_ms)};
template <>
inline constexpr auto kFields<MqttRetainedResponse> =
    Table{required("changes", &MqttRetainedResponse::changes), required("next", &MqttRetainedResponse::next),
          optional("more", &MqttRetainedResponse::more)};

template <>
inline constexpr auto kColumns<MqttSubscriptionInfo> = Table{&MqttSubscriptionInfo::filter, &MqttSubscriptionInfo::qos};

template <>
inline constexpr auto kFields<MqttClientInfo> =
    Table{required("id", &MqttClientInfo::id),
          required("state", &MqttClientInfo::state),
          optional("user", &MqttClientInfo::user),
          optional("node", &MqttClientInfo::node),
          optional("expiry_s", &MqttClientInfo::expiry_s),
          optional("has_will", &MqttClientInfo::has_will),
          optional("subscriptions", &MqttClientInfo::subscriptions),
          optional("backlog", &MqttClientInfo::backlog),
          optional("is_backlog_cut", &MqttClientInfo::is_backlog_cut),
          optional("address", &MqttClientInfo::address),
          optional("connected_ms", &MqttClientInfo::connected_ms),
          optional("disconnected_ms", &MqttClientInfo::disconnected_ms),
          optional("disconnect_reason", &MqttClientInfo::disconnect_reason)};

template <>
inline constexpr auto kFields<ListMqttClientsRequest> =
    Table{required("limit", &ListMqttClientsRequest::limit), optional("first", &ListMqttClientsRequest::first)};

template <>
inline constexpr auto kFields<MqttClientsResponse> =
    Table{required("clients", &MqttClientsResponse::clients), optional("more", &MqttClientsResponse::more)};

}  // namespace sedge::codec
