#include "client/cli/output/json_output.h"

#include <nlohmann/json.hpp>

#include "schema/util/base64.h"
#include "schema/util/utf8.h"

namespace sedge::cli {
namespace {

using Json = nlohmann::ordered_json;

// `name`: the text; or `name`_base64 if it is none; null if it is absent.
void put_bytes(Json& json, const std::string& name, const std::optional<ByteView>& bytes) {
    if (!bytes)
        json[name] = nullptr;
    else if (is_utf8(*bytes))
        json[name] = as_text(*bytes);
    else
        json[name + "_base64"] = to_base64(*bytes);
}

// Names come from nodes, which are not trusted to send UTF-8.
std::string dump(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"; }
std::string document(const Json& json) { return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n"; }

Json partition_json(const PartitionInfo& partition, bool with_offsets) {
    Json json;
    json["partition"] = partition.partition.value;
    json["leader"] = partition.leader ? Json(*partition.leader) : Json(nullptr);
    json["epoch"] = partition.epoch.value;
    json["replicas"] = partition.replicas;
    json["isr"] = partition.isr;
    if (!partition.moving_to.empty()) json["moving_to"] = partition.moving_to;
    if (!with_offsets) return json;
    json["start"] = partition.start.value;
    json["end"] = partition.end.value;
    json["high_watermark"] = partition.high_watermark.value;
    if (partition.stable_end) json["stable_end"] = partition.stable_end->value;
    json["bytes"] = partition.bytes;
    return json;
}

Json pairs_json(const std::vector<std::pair<std::string, std::string>>& pairs) {
    auto json = Json::object();
    for (const auto& [key, value] : pairs) json[key] = value;
    return json;
}

Json topic_json(const TopicInfo& topic, bool with_details) {
    Json json;
    json["topic"] = topic.name;
    json["id"] = to_string(topic.id);
    if (with_details) json["config"] = pairs_json(topic.config);
    json["partitions"] = Json::array();
    for (const auto& partition : topic.partitions) json["partitions"].push_back(partition_json(partition, with_details));
    return json;
}

std::optional<ByteView> value_of_header(const RecordHeader& header) { return header.is_nil ? std::nullopt : std::optional(header.value); }

// A name may come twice: then it has a list of values.
void add_header(Json& headers, const RecordHeader& header) {
    Json one;
    put_bytes(one, std::string(header.name), value_of_header(header));
    const std::string& name = one.begin().key();
    const bool is_new = !headers.contains(name);
    Json& known = headers[name];
    if (is_new)
        known = one.begin().value();
    else if (known.is_array())
        known.push_back(one.begin().value());
    else
        known = Json::array({known, one.begin().value()});
}

// An object of headers cannot show the order of repeated names, nor tell a binary header "a" from a text header "a_base64".
bool needs_header_list(const std::vector<RecordHeader>& headers) {
    for (auto header = headers.begin(); header != headers.end(); ++header) {
        const auto has_same_name = [&](const RecordHeader& other) { return other.name == header->name; };
        if (header->name.ends_with("_base64") || std::any_of(headers.begin(), header, has_same_name)) return true;
    }
    return false;
}

Json total_json(const std::optional<std::uint64_t>& total) { return total ? Json(*total) : Json(nullptr); }

}  // namespace

std::string json_of(const std::vector<TopicInfo>& topics, const Totals& bytes) {
    Json json;
    json["topics"] = Json::array();
    for (std::size_t i = 0; i < topics.size(); ++i) {
        json["topics"].push_back(topic_json(topics[i], false));
        json["topics"].back()["bytes"] = total_json(bytes[i]);
    }
    return document(json);
}

std::string json_of(const std::vector<GroupSummary>& groups, const Totals& lags) {
    Json json;
    json["groups"] = Json::array();
    for (std::size_t i = 0; i < groups.size(); ++i) {
        json["groups"].push_back({{"group", groups[i].group}, {"members", groups[i].members}, {"lag", total_json(lags[i])}});
        if (groups[i].classic) json["groups"].back()["classic"] = true;
    }
    return document(json);
}

std::string json_of(std::string_view group, const DescribeGroupResponse& description, const std::vector<GroupLag>& lags) {
    Json json;
    json["group"] = group;
    if (const auto& classic = description.classic)
        json["classic"] = {{"protocol_type", classic->protocol_type}, {"protocol", classic->protocol}, {"state", classic->state}, {"generation", classic->generation}};
    json["members"] = Json::array();
    for (const auto& member : description.members) {
        Json entry{{"member", member.member}, {"topics", member.topics}, {"partitions", Json::array()}};
        for (const auto& [topic, partition] : member.partitions)
            entry["partitions"].push_back(Json{{"topic", topic}, {"partition", partition.value}});
        if (!member.instance.empty()) entry["instance"] = member.instance;
        if (member.classic) entry["client_id"] = member.classic->client_id;
        json["members"].push_back(std::move(entry));
    }
    json["partitions"] = Json::array();
    for (const GroupLag& each : lags) {
        Json partition;
        partition["topic"] = each.topic;
        partition["partition"] = each.partition.value;
        partition["committed"] = each.committed ? Json(each.committed->value) : Json(nullptr);
        partition["end"] = each.end ? Json(each.end->value) : Json(nullptr);
        partition["lag"] = each.lag() ? Json(*each.lag()) : Json(nullptr);
        partition["member"] = each.member.empty() ? Json(nullptr) : Json(each.member);
        if (!each.metadata.empty()) partition["metadata"] = each.metadata;
        json["partitions"].push_back(std::move(partition));
    }
    return document(json);
}

std::string json_of_seek(std::string_view group, const std::vector<CommittedOffset>& offsets, bool is_dry_run) {
    Json json;
    json["group"] = group;
    if (is_dry_run) json["dry_run"] = true;
    json["partitions"] = Json::array();
    for (const auto& each : offsets)
        json["partitions"].push_back({{"topic", each.topic}, {"partition", each.partition.value}, {"committed", each.offset.value}});
    return document(json);
}

std::string json_of_deleted_group(std::string_view group) { return document({{"deleted", group}}); }

std::string json_of(const TopicInfo& topic, std::optional<bool> is_created) {
    Json json = topic_json(topic, true);
    if (is_created) json["created"] = *is_created;
    return document(json);
}

std::string json_of(const ClusterInfoResponse& cluster, std::uint64_t moves) {
    Json json;
    json["mesh_id"] = cluster.mesh_id;
    if (moves != 0) json["moves"] = moves;
    json["nodes"] = Json::array();
    for (const auto& node : cluster.nodes) {
        Json entry;
        entry["node"] = node.name;
        entry["address"] = node.address;
        entry["state"] = node.state;
        entry["version"] = node.version;
        entry["voter"] = node.voter;
        entry["labels"] = pairs_json(node.labels);
        if (!node.retiring.empty()) entry["retiring"] = node.retiring;
        json["nodes"].push_back(std::move(entry));
    }
    return document(json);
}

std::string json_of(const ForceQuorumResponse& forced, const std::vector<HealthProblem>& remains) {
    Json json{{"voters", forced.voters}, {"fenced", forced.fenced}, {"problems", Json::array()}};
    for (const auto& each : remains) json["problems"].push_back(Json{{"kind", each.kind}, {"subject", each.subject}, {"message", each.message}});
    return document(json);
}

std::string json_of_voters(const ClusterInfoResponse& cluster) {
    Json json;
    json["voter_set"] = cluster.voter_set;
    json["votes"] = cluster.voters;
    json["voters"] = Json::array();
    for (const auto& node : cluster.nodes)
        if (node.voter) json["voters"].push_back(Json{{"node", node.name}, {"state", node.state}});
    json["next_voters"] = cluster.next_voters;
    return document(json);
}

std::string json_of(const ClusterHealthResponse& health) {
    Json json;
    json["healthy"] = health.healthy;
    json["problems"] = Json::array();
    for (const auto& problem : health.problems)
        json["problems"].push_back(Json{{"kind", problem.kind}, {"subject", problem.subject}, {"message", problem.message}});
    // Without notes the document stays exactly as release 0.1 printed it.
    for (const auto& note : health.notes) json["notes"].push_back(Json{{"kind", note.kind}, {"subject", note.subject}, {"message", note.message}});
    return document(json);
}

std::string json_of_deleted(std::string_view topic) { return document(Json{{"topic", topic}, {"deleted", true}}); }

std::string json_of_recovered(std::string_view topic, const std::vector<RecoveredPartition>& partitions) {
    Json json{{"topic", topic}, {"recovered", Json::array()}};
    for (const auto& each : partitions)
        json["recovered"].push_back(Json{{"partition", each.partition.value}, {"node", each.node}, {"lost_from", each.lost_from.value},
                                         {"lost_to", each.lost_to.value}});
    return document(json);
}

void append_json(const ConsumerRecord& record, std::string& out) {
    Json json;
    json["topic"] = record.topic;
    json["partition"] = record.partition.value;
    json["offset"] = record.offset.value;
    json["timestamp_ms"] = record.timestamp_ms;
    put_bytes(json, "key", record.key);
    put_bytes(json, "value", record.value);
    auto headers = Json::object();
    for (const auto& header : record.headers) add_header(headers, header);
    json["headers"] = std::move(headers);
    if (needs_header_list(record.headers)) {
        for (const auto& header : record.headers) {
            Json entry{{"name", header.name}};
            put_bytes(entry, "value", value_of_header(header));
            json["header_list"].push_back(std::move(entry));
        }
    }
    if (const auto origin = record.origin()) {
        json["origin"] = {{"mesh", origin->mesh_id}, {"topic", origin->topic}, {"partition", origin->partition.value},
                          {"offset", origin->offset.value}};
    }
    out += dump(json);
}

void append_json(const Delivery& delivery, std::string& out) {
    Json json;
    json["line"] = delivery.tag;
    json["topic"] = delivery.topic;
    json["partition"] = delivery.partition.value;
    json["offset"] = delivery.offset.value;
    json["durable_copies"] = delivery.durable_copies;
    out += dump(json);
}

}  // namespace sedge::cli
