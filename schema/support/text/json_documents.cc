#include "schema/support/text/json_documents.h"

#include "schema/support/text/json_views.h"
#include "schema/support/text/record_json.h"

namespace sedge {
namespace {

using namespace json_views;

std::vector<NodeInfo> nodes_by_name(std::vector<NodeInfo> nodes) {
    std::ranges::stable_sort(nodes, {}, &NodeInfo::name);
    return nodes;
}

Json node_view(const NodeInfo& node) {
    Json json{{"node", node.name},       {"address", node.address}, {"state", node.state},
              {"version", node.version}, {"voter", node.voter},     {"labels", object_of(node.labels)}};
    if (!node.retiring.empty()) json["retiring"] = node.retiring;
    return json;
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

Json lag_view(const PartitionLag& lag) {
    Json json{{"topic", lag.topic},      {"partition", lag.partition.value}, {"committed", or_null(lag.committed)},
              {"end", or_null(lag.end)}, {"lag", or_null(lag.lag())},        {"member", or_null(lag.member)}};
    if (!lag.metadata.empty()) json["metadata"] = lag.metadata;
    return json;
}

}  // namespace

std::string cluster_json(const ClusterInfoResponse& cluster, JsonStyle style, std::uint64_t moves) {
    Json json{{"mesh_id", cluster.mesh_id}};
    if (moves != 0) json["moves"] = moves;
    json["nodes"] = array_of(nodes_by_name(cluster.nodes), node_view);
    return document(json, style);
}

std::string voters_json(const ClusterInfoResponse& cluster, JsonStyle style) {
    std::vector<NodeInfo> voters = nodes_by_name(cluster.nodes);
    std::erase_if(voters, [](const NodeInfo& node) { return !node.voter; });
    const auto voter_view = [](const NodeInfo& node) { return Json{{"node", node.name}, {"state", node.state}}; };
    return document({{"voter_set", cluster.voter_set},
                     {"votes", cluster.voters},
                     {"voters", array_of(voters, voter_view)},
                     {"next_voters", cluster.next_voters}},
                    style);
}

std::string health_json(const ClusterHealthResponse& health, JsonStyle style) {
    Json json{{"healthy", health.healthy}, {"problems", array_of(health.problems, problem_view)}};
    if (!health.notes.empty()) json["notes"] = array_of(health.notes, problem_view);
    return document(json, style);
}

std::string deleted_topic_json(std::string_view topic, JsonStyle style) {
    return document({{"topic", topic}, {"deleted", true}}, style);
}

std::string recovered_json(std::string_view topic, std::span<const RecoveredPartition> partitions, JsonStyle style) {
    const auto view = [](const RecoveredPartition& each) {
        return Json{{"partition", each.partition.value},
                    {"node", each.node},
                    {"lost_from", each.lost_from.value},
                    {"lost_to", each.lost_to.value}};
    };
    return document({{"topic", topic}, {"recovered", array_of(partitions, view)}}, style);
}

std::string group_json(std::string_view name, const DescribeGroupResponse& group, std::span<const PartitionLag> lags,
                       JsonStyle style) {
    Json json{{"group", name}};
    if (group.classic) json["classic"] = classic_view(*group.classic);
    json["members"] = array_of(group.members, member_view);
    json["partitions"] = array_of(lags, lag_view);
    return document(json, style);
}

std::string committed_json(std::string_view group, std::span<const CommittedOffset> offsets, bool is_dry_run,
                           JsonStyle style) {
    Json json{{"group", group}};
    if (is_dry_run) json["dry_run"] = true;
    json["partitions"] = array_of(offsets, [](const CommittedOffset& each) {
        return Json{{"topic", each.topic}, {"partition", each.partition.value}, {"committed", each.offset.value}};
    });
    return document(json, style);
}

std::string deleted_group_json(std::string_view group, JsonStyle style) {
    return document({{"deleted", group}}, style);
}

std::string aborted_json(std::string_view transactional_id, const TransactionInfo* aborted, JsonStyle style) {
    Json json{{"transactional_id", transactional_id}, {"aborted", aborted != nullptr}};
    if (aborted != nullptr) json["transaction"] = transaction_view(*aborted);
    return document(json, style);
}

std::string revocation_json(const Revocation& revocation, JsonStyle style) {
    return document({{"user", revocation.user}, {"revoked", true}, {"until_ms", revocation.until_ms}}, style);
}

std::string removed_user_json(std::string_view user, JsonStyle style) {
    return document({{"user", user}, {"removed", true}}, style);
}

std::string record_json(std::string_view topic, PartitionIndex partition, Offset offset, const RecordView& record,
                        const std::optional<RecordOrigin>& origin) {
    std::string text;
    append_record_json(topic, partition, offset, record, origin, text);
    return text;
}

}  // namespace sedge
