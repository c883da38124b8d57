#include "schema/text/link_json.h"

#include <nlohmann/json.hpp>

namespace sedge {
namespace {

using LinkJson = nlohmann::ordered_json;

// A stall's message may quote the far side, whose text need not be UTF-8.
std::string link_text(const LinkJson& json) { return json.dump(-1, ' ', false, LinkJson::error_handler_t::replace); }

LinkJson text_or_null(const std::string& text) { return text.empty() ? LinkJson() : LinkJson(text); }
LinkJson time_or_null(std::uint64_t wall_ms) { return wall_ms == 0 ? LinkJson() : LinkJson(wall_ms); }

LinkJson stall_view(const std::optional<LinkStall>& stall) {
    if (!stall) return {};
    return {{"reason", stall->reason}, {"message", stall->message}, {"since_ms", time_or_null(stall->since_ms)}};
}

LinkJson gaps_view(const LinkGaps& gaps) {
    return {{"records", gaps.records}, {"last_ms", time_or_null(gaps.last_ms)}};
}

LinkJson definition_view(const LinkDefinition& link) {
    LinkJson priorities = LinkJson::array();
    for (const TopicPriority& each : link.topic_priorities)
        priorities.push_back({{"pattern", each.pattern}, {"priority", each.priority}});
    return {{"link", link.name},
            {"remotes", link.remotes},
            {"push", link.push},
            {"pull", link.pull},
            {"as", text_or_null(link.as)},
            {"rate_limit", link.rate == 0 ? LinkJson() : LinkJson(link.rate)},
            {"priority", link.priority},
            {"topic_priorities", std::move(priorities)},
            {"keep_until_sent", link.keep_until_sent},
            {"compression", link.compression},
            {"paused", link.paused},
            {"remote_mesh_key", text_or_null(link.remote_mesh_key)},
            {"public_key", text_or_null(link.public_key)},
            {"created_ms", time_or_null(link.created_ms)}};
}

LinkJson summary_view(const LinkInfo& info) {
    const LinkStatus& status = info.status;
    LinkJson json = definition_view(info.link);
    json.update({{"node", text_or_null(info.node)},
                 {"state", to_string(status.state)},
                 {"stall", stall_view(status.stall)},
                 {"remote_mesh", text_or_null(status.remote_mesh)},
                 {"last_contact_ms", time_or_null(status.last_contact_ms)},
                 {"lag_records", status.lag_records},
                 {"lag_bytes", status.lag_bytes},
                 {"rate", status.rate},
                 {"catch_up_ms", status.catch_up_ms ? LinkJson(*status.catch_up_ms) : LinkJson()},
                 {"copied_records", status.copied_records},
                 {"copied_bytes", status.copied_bytes},
                 {"gaps", gaps_view(status.gaps)}});
    return json;
}

LinkJson linked_topic_view(const LinkTopicStatus& topic) {
    LinkJson partitions = LinkJson::array();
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

}  // namespace

std::string link_json(const LinkInfo& link) {
    LinkJson json = summary_view(link);
    LinkJson& topics = json["topics"] = LinkJson::array();
    for (const LinkTopicStatus& topic : link.status.topics) topics.push_back(linked_topic_view(topic));
    return link_text(json);
}

std::string links_json(const ListLinksResponse& list) {
    LinkJson links = LinkJson::array();
    for (const LinkInfo& link : list.links) links.push_back(summary_view(link));
    return link_text({{"links", std::move(links)}});
}

std::string link_change_json(const LinkResponse& change) {
    LinkJson json = definition_view(change.link);
    json["changed"] = change.changed;
    if (!change.warning.empty()) json["warning"] = change.warning;
    return link_text(json);
}

}  // namespace sedge
