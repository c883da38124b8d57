#include "schema/support/text/link_json.h"

#include <algorithm>

#include "schema/support/text/json_views.h"

namespace sedge {
namespace {

using namespace json_views;

Json time_or_null(std::uint64_t wall_ms) { return wall_ms == 0 ? Json() : Json(wall_ms); }

Json stall_view(const std::optional<LinkStall>& stall) {
    if (!stall) return {};
    return {{"reason", stall->reason}, {"message", stall->message}, {"since_ms", time_or_null(stall->since_ms)}};
}

Json gaps_view(const LinkGaps& gaps) { return {{"records", gaps.records}, {"last_ms", time_or_null(gaps.last_ms)}}; }

Json remote_view(const RemoteOptions& remote) {
    return {{"user", or_null(remote.user)},
            {"client_id", or_null(remote.client_id)},
            {"mechanism", or_null(remote.mechanism)},
            {"mqtt_version", or_null(remote.mqtt_version)},
            {"profile", or_null(remote.profile)},
            {"message_rate", remote.message_rate == 0 ? Json() : Json(remote.message_rate)},
            {"dead_letter", or_null(remote.dead_letter)},
            {"proxy", or_null(remote.proxy)},
            {"proxy_user", or_null(remote.proxy_user)}};
}

Json definition_view(const LinkDefinition& link) {
    Json priorities = Json::array();
    for (const TopicPriority& each : link.topic_priorities)
        priorities.push_back({{"pattern", each.pattern}, {"priority", each.priority}});
    return {{"link", link.name},
            {"remotes", link.remotes},
            {"push", link.push},
            {"pull", link.pull},
            {"keys", link.keys},
            {"as", or_null(link.as)},
            {"pull_as", or_null(link.pull_as)},
            {"key_prefix", or_null(link.key_prefix)},
            {"rate_limit", link.rate == 0 ? Json() : Json(link.rate)},
            {"priority", link.priority},
            {"topic_priorities", std::move(priorities)},
            {"keep_until_sent", link.keep_until_sent},
            {"compression", link.compression},
            {"from_end", link.from_end},
            {"from_ms", time_or_null(link.from_ms)},
            {"keep_alive_ms", time_or_null(link.keep_alive_ms)},
            {"every_ms", time_or_null(link.every_ms)},
            {"paused", link.paused},
            {"remote_mesh_key", or_null(link.remote_mesh_key)},
            {"public_key", or_null(link.public_key)},
            {"remote_options", remote_view(link.remote)},
            {"created_ms", time_or_null(link.created_ms)}};
}

Json summary_view(const LinkInfo& info) {
    const LinkStatus& status = info.status;
    Json json = definition_view(info.link);
    json.update({{"node", or_null(info.node)},
                 {"state", to_string(status.state)},
                 {"stall", stall_view(status.stall)},
                 {"remote_mesh", or_null(status.remote_mesh)},
                 {"last_contact_ms", time_or_null(status.last_contact_ms)},
                 {"lag_records", status.lag_records},
                 {"lag_bytes", status.lag_bytes},
                 {"rate", status.rate},
                 {"catch_up_ms", or_null(status.catch_up_ms)},
                 {"next_round_in_ms", or_null(status.next_round_in_ms)},
                 {"copied_records", status.copied_records},
                 {"copied_bytes", status.copied_bytes},
                 {"wire_bytes", status.wire_bytes},
                 {"monthly_wire_bytes", status.monthly_wire_bytes},
                 {"delivery", or_null(link_delivery(info))},
                 {"dead_letters", status.dead_letters},
                 {"gaps", gaps_view(status.gaps)}});
    return json;
}

Json linked_topic_view(const LinkTopicStatus& topic) {
    Json partitions = Json::array();
    for (const LinkPartitionStatus& each : topic.partitions)
        partitions.push_back({{"partition", each.partition.value}, {"sent", each.sent.value}, {"end", each.end.value}});
    return {{"topic", topic.topic},
            {"target", topic.target},
            {"direction", topic.is_pull ? "pull" : "push"},
            {"lag_records", topic.lag_records},
            {"lag_bytes", topic.lag_bytes},
            {"gaps", gaps_view(topic.gaps)},
            {"stall", stall_view(topic.stall)},
            {"partitions", std::move(partitions)}};
}

Json invitation_view(const InvitationInfo& invitation, std::uint64_t now_ms) {
    return {{"invitation", invitation.name},
            {"state", invitation_state(invitation, now_ms)},
            {"uses", invitation.uses},
            {"used", invitation.used},
            {"expires_ms", invitation.expires_ms},
            {"allow", permission_templates_of(invitation)},
            {"quota",
             {{"connections", invitation.quota.connections},
              {"bytes_in", invitation.quota.bytes_in},
              {"bytes_out", invitation.quota.bytes_out}}}};
}

}  // namespace

std::string link_json(const LinkInfo& link) {
    Json json = summary_view(link);
    Json& topics = json["topics"] = Json::array();
    for (const LinkTopicStatus& topic : link.status.topics) topics.push_back(linked_topic_view(topic));
    return dumped(json);
}

std::string links_json(const ListLinksResponse& list) {
    Json links = Json::array();
    for (const LinkInfo& link : list.links) links.push_back(summary_view(link));
    return dumped({{"links", std::move(links)}});
}

std::string link_change_json(const LinkResponse& change) {
    Json json = definition_view(change.link);
    json["changed"] = change.changed;
    if (!change.warning.empty()) json["warning"] = change.warning;
    return dumped(json);
}

std::string_view invitation_state(const InvitationInfo& invitation, std::uint64_t now_ms) {
    return now_ms >= invitation.expires_ms ? "expired" : invitation.used >= invitation.uses ? "used_up" : "valid";
}

std::string permission_text(const Permission& permission) {
    std::string text = std::string(to_string(permission.operation)) + ":";
    if (permission.resource != ResourceKind::topic) text.append(to_string(permission.resource)).append("=");
    return text.append(permission.pattern).append(permission.key.empty() ? "" : ":").append(permission.key);
}

std::vector<std::string> permission_templates_of(const InvitationInfo& invitation) {
    std::vector<std::string> texts(invitation.permissions.size());
    std::ranges::transform(invitation.permissions, texts.begin(), permission_text);
    return texts;
}

std::string invitation_json(const InvitationInfo& invitation, std::uint64_t now_ms) {
    return dumped(invitation_view(invitation, now_ms));
}

std::string invitations_json(const InvitationsResponse& list) {
    Json invitations = Json::array();
    for (const InvitationInfo& each : list.invitations) invitations.push_back(invitation_view(each, list.now_ms));
    return dumped({{"invitations", std::move(invitations)}});
}

}  // namespace sedge
