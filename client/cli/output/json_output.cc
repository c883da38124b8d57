#include "client/cli/output/json_output.h"

#include "schema/support/text/json_views.h"
#include "schema/support/text/record_json.h"

namespace sedge::cli {

using namespace json_views;

std::string json_of(const std::vector<TopicInfo>& topics, const Totals& bytes) {
    Json list = array_of(topics, [](const TopicInfo& topic) { return topic_view(topic, false); });
    for (std::size_t i = 0; i < topics.size(); ++i) list[i]["bytes"] = or_null(bytes[i]);
    return document({{"topics", list}}, kIndented);
}

std::string json_of(const std::vector<GroupSummary>& groups, const Totals& lags) {
    Json list = Json::array();
    for (std::size_t i = 0; i < groups.size(); ++i) {
        list.push_back({{"group", groups[i].group}, {"members", groups[i].members}, {"lag", or_null(lags[i])}});
        if (groups[i].classic) list.back()["classic"] = true;
    }
    return document({{"groups", list}}, kIndented);
}

std::string json_of(const TopicInfo& topic, std::optional<bool> is_created) {
    Json json = topic_view(topic);
    if (is_created) json["created"] = *is_created;
    return document(json, kIndented);
}

std::string json_of(const ForceQuorumResponse& forced, const std::vector<HealthProblem>& remains) {
    return document({{"voters", forced.voters}, {"fenced", forced.fenced}, {"problems", array_of(remains, problem_view)}}, kIndented);
}

void append_json(const ConsumerRecord& record, std::string& out) {
    const RecordView view{record.timestamp_ms, record.key, record.value, record.headers};
    append_record_json(record.topic, record.partition, record.offset, view, record.origin(), out);
    out += '\n';
}

void append_json(const Delivery& delivery, std::string& out) {
    Json json;
    json["line"] = delivery.tag;
    json["topic"] = delivery.topic;
    json["partition"] = delivery.partition.value;
    json["offset"] = delivery.offset.value;
    json["durable_copies"] = delivery.durable_copies;
    out += document(json);
}

}  // namespace sedge::cli
