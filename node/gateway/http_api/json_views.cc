#include "node/gateway/http_api/json_views.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "schema/util/base64.h"
#include "schema/util/utf8.h"
#include "schema/version.h"

namespace sedge::gateway {
namespace {

using Json = nlohmann::ordered_json;

std::string dumped(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }
std::string document(const Json& json) { return dumped(json) + "\n"; }

Json array_of(const auto& items, const auto& view) {
    Json array = Json::array();
    for (const auto& item : items) array.push_back(view(item));
    return array;
}

Json object_of(const std::vector<std::pair<std::string, std::string>>& pairs) {
    Json object = Json::object();
    for (const auto& [key, value] : pairs) object[key] = value;
    return object;
}

Json or_null(const std::optional<std::uint64_t>& number) { return number ? Json(*number) : Json(); }
Json or_null(const std::optional<Offset>& offset) { return offset ? Json(offset->value) : Json(); }
Json or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

Json error_view(const Status& status) { return {{"error", to_string(status.code)}, {"message", status.message}}; }

Json node_view(const NodeInfo& node) {
    Json json{{"node", node.name},       {"address", node.address}, {"state", node.state},
              {"version", node.version}, {"voter", node.voter},     {"labels", object_of(node.labels)}};
    if (!node.retiring.empty()) json["retiring"] = node.retiring;
    return json;
}

Json problem_view(const HealthProblem& problem) {
    return {{"kind", problem.kind}, {"subject", problem.subject}, {"message", problem.message}};
}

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

Json partition_view(const PartitionInfo& partition) {
    Json json{{"partition", partition.partition.value},
              {"leader", or_null(partition.leader.value_or(""))},
              {"epoch", partition.epoch.value},
              {"replicas", partition.replicas},
              {"isr", partition.isr},
              {"start", partition.start.value},
              {"end", partition.end.value},
              {"high_watermark", partition.high_watermark.value},
              {"bytes", partition.bytes}};
    if (partition.stable_end) json["stable_end"] = partition.stable_end->value;
    if (!partition.moving_to.empty()) json["moving_to"] = partition.moving_to;
    return json;
}

// Only its leader knows the size of a partition.
std::optional<std::uint64_t> size_of_topic(const TopicInfo& topic) {
    std::uint64_t bytes = 0;
    for (const PartitionInfo& partition : topic.partitions) {
        if (!partition.leader || topic.config.empty()) return std::nullopt;
        bytes += partition.bytes;
    }
    return bytes;
}

Json topic_view(const TopicInfo& topic) {
    return {{"topic", topic.name},
            {"id", to_string(topic.id)},
            {"config", object_of(topic.config)},
            {"partitions", array_of(topic.partitions, partition_view)},
            {"bytes", or_null(size_of_topic(topic))}};
}

// The field's name and its value.
std::pair<std::string, Json> bytes_field(std::string_view name, const std::optional<ByteView>& bytes) {
    if (!bytes) return {std::string(name), Json()};
    if (is_utf8(*bytes)) return {std::string(name), Json(as_text(*bytes))};
    return {std::string(name) + "_base64", Json(to_base64(*bytes))};
}

void put_bytes(Json& json, std::string_view name, const std::optional<ByteView>& bytes) {
    auto [field, value] = bytes_field(name, bytes);
    json[field] = std::move(value);
}

std::optional<ByteView> header_value(const RecordHeader& header) {
    return header.is_nil ? std::nullopt : std::optional(header.value);
}

Json headers_view(const std::vector<RecordHeader>& headers) {
    Json json = Json::object();
    for (const RecordHeader& header : headers) {
        auto [field, value] = bytes_field(header.name, header_value(header));
        const bool is_repeated = json.contains(field);
        Json& known = json[field];
        if (is_repeated && !known.is_array()) known = Json::array({known});
        if (known.is_array()) {
            known.push_back(std::move(value));
        } else {
            known = std::move(value);
        }
    }
    return json;
}

// An object shows neither the order of repeated names, nor whether "a_base64" is the header "a".
bool needs_header_list(const std::vector<RecordHeader>& headers) {
    return std::ranges::any_of(headers, [&headers](const RecordHeader& each) {
        return each.name.ends_with("_base64") || std::ranges::count(headers, each.name, &RecordHeader::name) > 1;
    });
}

Json member_view(const GroupMemberInfo& member) {
    const auto place_view = [](const auto& each) {
        return Json{{"topic", each.first}, {"partition", each.second.value}};
    };
    Json json{
        {"member", member.member}, {"topics", member.topics}, {"partitions", array_of(member.partitions, place_view)}};
    if (!member.instance.empty()) json["instance"] = member.instance;
    if (member.classic) json["client_id"] = member.classic->client_id;
    return json;
}

void put_classic(Json& json, const std::optional<ClassicGroupInfo>& group) {
    if (!group) return;
    json["classic"] = {{"protocol_type", group->protocol_type},
                       {"protocol", group->protocol},
                       {"state", group->state},
                       {"generation", group->generation}};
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

Json lag_view(const PartitionLag& lag) {
    Json json{{"topic", lag.topic},      {"partition", lag.partition.value}, {"committed", or_null(lag.committed)},
              {"end", or_null(lag.end)}, {"lag", or_null(lag.lag())},        {"member", or_null(lag.member)}};
    if (!lag.metadata.empty()) json["metadata"] = lag.metadata;
    return json;
}

Json user_view(const UserInfo& user) {
    const auto permission_view = [](const Permission& each) {
        return Json{{"operation", to_string(each.operation)},
                    {"resource", to_string(each.resource)},
                    {"pattern", each.pattern}};
    };
    const Quota& quota = user.quota;
    return {
        {"user", user.name},
        {"public_key", or_null(user.public_key)},
        {"has_password", user.has_password},
        {"quota", {{"connections", quota.connections}, {"bytes_in", quota.bytes_in}, {"bytes_out", quota.bytes_out}}},
        {"permissions", array_of(user.permissions, permission_view)}};
}

}  // namespace

HttpResponse error_response(const Status& status, int http_status) {
    return {http_status != 0 ? http_status : http_status_of(status.code), "application/json",
            document(error_view(status))};
}

// --- The mesh ---

std::string session_json(std::string_view node, bool needs_user, const std::optional<std::string>& user, bool is_tls) {
    return document({{"node", node},
                     {"software", kSoftware},
                     {"needs_user", needs_user},
                     {"user", or_null(user.value_or(""))},
                     {"tls", is_tls}});
}

std::string json_of(const ClusterInfoResponse& cluster) {
    std::vector<NodeInfo> nodes = cluster.nodes;
    std::ranges::stable_sort(nodes, {}, &NodeInfo::name);
    return document({{"mesh_id", cluster.mesh_id}, {"nodes", array_of(nodes, node_view)}});
}

std::string voters_json(const ClusterInfoResponse& cluster) {
    std::vector<NodeInfo> voters = cluster.nodes;
    std::erase_if(voters, [](const NodeInfo& node) { return !node.voter; });
    std::ranges::stable_sort(voters, {}, &NodeInfo::name);
    const auto voter_view = [](const NodeInfo& node) { return Json{{"node", node.name}, {"state", node.state}}; };
    return document({{"voter_set", cluster.voter_set},
                     {"votes", cluster.voters},
                     {"voters", array_of(voters, voter_view)},
                     {"next_voters", cluster.next_voters}});
}

std::string json_of(const ClusterHealthResponse& health) {
    Json json{{"healthy", health.healthy}, {"problems", array_of(health.problems, problem_view)}};
    if (!health.notes.empty()) json["notes"] = array_of(health.notes, problem_view);
    return document(json);
}

std::string json_of(const MovesResponse& moves) {
    return document({{"moves", array_of(moves.moves, move_view)},
                     {"count", moves.count},
                     {"bytes_copied", moves.bytes_copied},
                     {"bytes_total", moves.bytes_total}});
}

std::string json_of(const ForceQuorumResponse& quorum) {
    return document({{"voters", quorum.voters}, {"fenced", quorum.fenced}});
}

std::string json_of(const DiagnosticsResponse& diagnostics) {
    return document({{"node", diagnostics.node}, {"files", object_of(diagnostics.files)}});
}

// --- Topics ---

std::string topic_json(const TopicInfo& topic, std::optional<bool> is_created) {
    Json json = topic_view(topic);
    if (is_created) json["created"] = *is_created;
    return document(json);
}

// Topic by topic, because the library's tree of a whole page would take megabytes.
std::string topics_json(std::span<const TopicInfo> topics, bool has_more) {
    std::string out = R"({"topics":[)";
    for (const TopicInfo& topic : topics)
        out.append(&topic == topics.data() ? "" : ",").append(dumped(topic_view(topic)));
    return out.append(R"(],"more":)").append(has_more ? "true" : "false").append("}\n");
}

std::string deleted_topic_json(std::string_view topic) { return document({{"topic", topic}, {"deleted", true}}); }

std::string recovered_json(std::string_view topic, const RecoverTopicResponse& recovered) {
    const auto view = [](const RecoveredPartition& each) {
        return Json{{"partition", each.partition.value},
                    {"node", each.node},
                    {"lost_from", each.lost_from.value},
                    {"lost_to", each.lost_to.value}};
    };
    return document({{"topic", topic}, {"recovered", array_of(recovered.partitions, view)}});
}

std::string compacted_json(std::string_view topic, std::span<const PartitionCompaction> partitions) {
    const auto view = [](const PartitionCompaction& each) {
        Json json{{"partition", each.partition.value}, {"done", each.is_done()}};
        if (!each.progress) return json;
        json["up_to"] = each.progress->up_to.value;
        json["bytes"] = each.progress->bytes;
        if (!each.progress->reason.empty()) json["reason"] = each.progress->reason;
        return json;
    };
    return document({{"topic", topic}, {"partitions", array_of(partitions, view)}});
}

std::string offsets_json(std::string_view topic, const char* field, std::span<const PartitionOffset> offsets) {
    const auto view = [field](const PartitionOffset& each) {
        return Json{{"partition", each.partition.value}, {field, each.offset.value}};
    };
    return document({{"topic", topic}, {"partitions", array_of(offsets, view)}});
}

// --- Records ---

std::string record_json(std::string_view topic, PartitionIndex partition, Offset offset, const RecordView& record,
                        const std::optional<RecordOrigins>& origins) {
    Json json;
    json["topic"] = topic;
    json["partition"] = partition.value;
    json["offset"] = offset.value;
    json["timestamp_ms"] = record.timestamp_ms;
    put_bytes(json, "key", record.key);
    put_bytes(json, "value", record.value);
    json["headers"] = headers_view(record.headers);
    if (needs_header_list(record.headers)) {
        json["header_list"] = array_of(record.headers, [](const RecordHeader& header) {
            Json entry{{"name", header.name}};
            put_bytes(entry, "value", header_value(header));
            return entry;
        });
    }
    if (origins) {
        const RecordOrigin origin = origins->at(offset);
        json["origin"] = {{"mesh", origin.mesh_id},
                          {"topic", origin.topic},
                          {"partition", origin.partition.value},
                          {"offset", origin.offset.value}};
    }
    return dumped(json);
}

std::string records_json(const ReadSummary& summary, std::string_view records) {
    const auto progress_view = [](const ReadProgress& each) {
        Json json{{"partition", each.partition.value},
                  {"next_offset", each.next.value},
                  {"high_watermark", or_null(each.high_watermark)}};
        if (each.stable_end && each.stable_end < each.high_watermark) json["stable_end"] = each.stable_end->value;
        return json;
    };
    const auto skipped_view = [](const SkippedOffsets& each) {
        return Json{{"partition", each.partition.value},
                    {"from", each.from.value},
                    {"to", each.to.value},
                    {"reason", each.reason}};
    };
    Json json{{"topic", summary.topic},
              {"id", to_string(summary.id)},
              {"next", summary.cursor},
              {"partitions", array_of(summary.partitions, progress_view)}};
    if (!summary.skipped.empty()) json["skipped"] = array_of(summary.skipped, skipped_view);
    std::string out = dumped(json);
    out.pop_back();
    return std::move(out.append(R"(,"records":[)").append(records).append("]}\n"));
}

HttpResponse produced_response(std::string_view topic, std::span<const std::optional<ProduceResponse>> places,
                               const Status& failure) {
    const auto view = [](const std::optional<ProduceResponse>& place) {
        if (!place) return Json();
        return Json{{"partition", place->partition.value},
                    {"offset", place->offset.value},
                    {"durable_copies", place->durable_copies}};
    };
    if (failure.ok())
        return {200, "application/json", document({{"topic", topic}, {"records", array_of(places, view)}})};
    if (std::ranges::none_of(places, [](const auto& place) { return place.has_value(); }))
        return error_response(failure);
    // Not 503 or 504, upon which clients and proxies send everything again.
    Json json = error_view(failure);
    json["records"] = array_of(places, view);
    return {409, "application/json", document(json)};
}

// --- Groups ---

std::optional<std::uint64_t> PartitionLag::lag() const {
    if (!committed || !end) return std::nullopt;
    return *end - std::min(*end, *committed);
}

std::string groups_json(std::span<const GroupTotal> groups, bool has_more) {
    const auto view = [](const GroupTotal& each) {
        Json json{{"group", each.summary.group}, {"members", each.summary.members}, {"lag", or_null(each.lag)}};
        put_classic(json, each.summary.classic);
        return json;
    };
    return document({{"groups", array_of(groups, view)}, {"more", has_more}});
}

std::string group_json(std::string_view name, const DescribeGroupResponse& group, std::span<const PartitionLag> lags) {
    Json json{
        {"group", name}, {"members", array_of(group.members, member_view)}, {"partitions", array_of(lags, lag_view)}};
    put_classic(json, group.classic);
    return document(json);
}

std::string committed_json(std::string_view group, std::string_view topic, std::span<const PartitionOffset> offsets,
                           bool is_dry_run) {
    Json json{{"group", group}};
    if (is_dry_run) json["dry_run"] = true;
    json["partitions"] = array_of(offsets, [topic](const PartitionOffset& each) {
        return Json{{"topic", topic}, {"partition", each.partition.value}, {"committed", each.offset.value}};
    });
    return document(json);
}

std::string deleted_group_json(std::string_view group) { return document({{"deleted", group}}); }

// --- Transactions ---

std::string json_of(const ListTransactionsResponse& transactions) {
    return document(
        {{"transactions", array_of(transactions.transactions, transaction_view)}, {"more", transactions.more}});
}

std::string aborted_json(std::string_view transactional_id, const ListTransactionsResponse& aborted) {
    Json json{{"transactional_id", transactional_id}, {"aborted", !aborted.transactions.empty()}};
    if (!aborted.transactions.empty()) json["transaction"] = transaction_view(aborted.transactions.front());
    return document(json);
}

// --- Users ---

std::string json_of(const UserInfo& user) { return document(user_view(user)); }

std::string json_of(const UserResponse& change) {
    Json json = user_view(change.user);
    json["changed"] = change.changed;
    return document(json);
}

std::string json_of(const ListUsersResponse& users) {
    return document({{"users", array_of(users.users, user_view)}, {"more", users.more}});
}

std::string removed_user_json(std::string_view user) { return document({{"user", user}, {"removed", true}}); }

}  // namespace sedge::gateway
