#include "schema/support/text/json_views.h"

#include <algorithm>

#include "schema/support/text/record_json.h"

namespace sedge::json_views {
namespace {

Json move_view(const MoveInfo& move) {
    return {{"topic", move.topic},
            {"partition", move.partition.value},
            {"from", move.from},
            {"to", move.to},
            {"state", move.state},
            {"bytes_copied", move.bytes_copied},
            {"bytes_total", move.bytes_total},
            {"reason", move.reason}};
}

Json partition_view(const PartitionInfo& partition, bool with_offsets) {
    Json json{{"partition", partition.partition.value},
              {"leader", or_null(partition.leader.value_or(""))},
              {"epoch", partition.epoch.value},
              {"replicas", partition.replicas},
              {"isr", partition.isr}};
    if (!partition.moving_to.empty()) json["moving_to"] = partition.moving_to;
    if (!with_offsets) return json;
    json["start"] = partition.start.value;
    json["end"] = partition.end.value;
    json["high_watermark"] = partition.high_watermark.value;
    if (partition.stable_end) json["stable_end"] = partition.stable_end->value;
    json["bytes"] = partition.bytes;
    return json;
}

}  // namespace

std::string dumped(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

std::string document(const Json& json, JsonStyle style) {
    return json.dump(style == JsonStyle::indented ? 2 : -1, ' ', false, Json::error_handler_t::replace) + "\n";
}

Json object_of(const std::vector<std::pair<std::string, std::string>>& pairs) {
    Json object = Json::object();
    for (const auto& [key, value] : pairs) object[key] = value;
    return object;
}

Json moves_view(const MovesResponse& moves) {
    return {{"count", moves.count},
            {"bytes_copied", moves.bytes_copied},
            {"bytes_total", moves.bytes_total},
            {"moves", array_of(moves.moves, move_view)}};
}

Json topic_view(const TopicInfo& topic, bool with_details) {
    Json json{{"topic", topic.name}, {"id", to_string(topic.id)}};
    if (with_details) json["config"] = object_of(topic.config);
    json["partitions"] =
        array_of(topic.partitions, [=](const auto& each) { return partition_view(each, with_details); });
    return json;
}

Json record_view(std::string_view topic, PartitionIndex partition, Offset offset, const RecordView& record) {
    std::string text;
    append_record_json(topic, partition, offset, record, std::nullopt, text);
    return Json::parse(text);
}

Json classic_view(const ClassicGroupInfo& group) {
    return {{"protocol_type", group.protocol_type},
            {"protocol", group.protocol},
            {"state", group.state},
            {"generation", group.generation}};
}

Json permission_view(const Permission& permission) {
    Json json{{"operation", to_string(permission.operation)},
              {"resource", to_string(permission.resource)},
              {"pattern", permission.pattern}};
    if (!permission.key.empty()) json["key"] = permission.key;
    return json;
}

Json problem_view(const HealthProblem& problem) {
    return {{"kind", problem.kind}, {"subject", problem.subject}, {"message", problem.message}};
}

Json transaction_view(const TransactionInfo& transaction) {
    const auto place_view = [](const TransactionPartition& each) {
        return Json{{"topic", each.topic}, {"partition", each.partition.value}};
    };
    return {{"transactional_id", transaction.transactional_id},
            {"state", transaction.state},
            {"producer_id", std::to_string(transaction.producer_id.value)},  // too large for a JSON reader's double
            {"epoch", transaction.epoch},
            {"age_ms", transaction.age_ms},
            {"timeout_ms", transaction.timeout_ms},
            {"partitions", array_of(transaction.partitions, place_view)}};
}

Json user_view(const UserInfo& user) {
    const Quota& quota = user.quota;
    return {
        {"user", user.name},
        {"public_key", or_null(user.public_key)},
        {"has_password", user.has_password},
        {"has_old_credential", user.has_old_credential},
        {"quota", {{"connections", quota.connections}, {"bytes_in", quota.bytes_in}, {"bytes_out", quota.bytes_out}}},
        {"permissions", array_of(user.permissions, permission_view)}};
}

}  // namespace sedge::json_views
