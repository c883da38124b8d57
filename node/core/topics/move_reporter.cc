#include "node/core/topics/move_reporter.h"

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "node/core/log/topic/placement.h"

namespace sedge::node {
namespace {

std::string comma_separated(const std::vector<std::string>& nodes) {
    std::string text;
    for (const std::string& node : nodes) text += (text.empty() ? "" : ",") + node;
    return text;
}

// Empty if nothing has happened that is worth a line.
std::string_view move_event(const TopicDescription& was, const TopicDescription& next, PartitionIndex index) {
    if (placement_version(was, index) == placement_version(next, index)) return {};
    const PartitionPlacement* move = move_of(next, index);
    if (move == nullptr) return "move_finished";
    if (move->abandoned_at == move->version) return "partition_abandoned";
    return move->target == source_of(next, index) ? "move_cancelled" : "move_started";
}

}  // namespace

void MoveReporter::on_topic_altered(Now /*now*/, Topic& topic, const TopicDescription& next) {
    std::map<std::string_view, std::vector<PartitionIndex>> events;
    for (const auto& [index, exception] : next.placement.exceptions) {
        const std::string_view event = move_event(topic.description, next, PartitionIndex{index});
        if (!event.empty()) events[event].push_back(PartitionIndex{index});
    }
    for (const auto& [name, partitions] : events) {
        const auto log = [&, event = std::string(name)](std::vector<std::pair<std::string, std::string>> fields) {
            out_.push_back({event, {}, false, false, std::move(fields)});
        };
        if (partitions.size() > kMaxLines) {
            log({{"topic", next.name}, {"partitions", std::to_string(partitions.size())}});
            continue;
        }
        for (const PartitionIndex index : partitions) {
            log({{"partition", partition_name(topic, index)},
                 {"from", comma_separated(source_of(topic.description, index))},
                 {"to", comma_separated(target_of(next, index))}});
        }
    }
}

void MoveReporter::add_metrics(std::vector<Metric>& out) const {
    std::uint64_t moving = 0;
    for (const auto& [name, topic] : catalogue_.topics()) {
        for (const auto& [index, exception] : topic->description.placement.exceptions)
            if (!exception.target.empty()) ++moving;
    }
    add_gauge(out, "sedge_moving_partitions", "Partitions of the mesh whose replicas are moving", moving);
    add_counter(out, "sedge_moved_bytes_total",
                "Bytes of records sent to the new replicas of moves until they were in sync", counters_.moved_bytes);
    add_counter(out, "sedge_move_switches_total", "Times this node, as a leader, proposed the switch of a move",
                counters_.switches);
    add_counter(out, "sedge_replicas_dropped_total", "Logs that this node deleted because their partitions moved away",
                counters_.logs_dropped);
}

}  // namespace sedge::node
