#include "node/core/health/log_ends.h"

#include <algorithm>

#include "node/core/log/topic/placement.h"

namespace sedge::node {

void LogEnds::report(std::uint64_t now_ms, const Member& coordinator, bool is_urgent) {
    const std::pair current(coordinator.id, coordinator.facts.start_nonce);
    if (std::exchange(coordinator_, current) != current) {
        acknowledged_.clear();
        sent_.ends.clear();
    }
    if (is_urgent || sent_.ends.empty() || now_ms >= resend_ms_) send_changes(now_ms);
}

void LogEnds::send_changes(std::uint64_t now_ms) {
    // The coordinator may hold either the old or the new value of a report that it did not acknowledge.
    for (const LogEnd& each : sent_.ends) acknowledged_.erase(each.partition);
    sent_ = {sent_.sequence + 1, {}};
    for (const auto& [name, topic] : catalogue_.topics()) {
        for (const auto& partition : topic->partitions) {
            if (sent_.ends.size() == LogEndsMessage::kMaxEnds) break;
            if (!directory_.leads_here(*topic, partition->id.partition)) continue;
            const LogEnd current{partition->id, partition->start, partition->high_watermark};
            const auto known = acknowledged_.find(partition->id);
            if (known == acknowledged_.end() || known->second != current) sent_.ends.push_back(current);
        }
    }
    resend_ms_ = now_ms + kResendMs;
    if (!sent_.ends.empty()) send(coordinator_.first, sent_);
}

void LogEnds::on_message(std::uint64_t now_ms, NodeId from, const LogEndsMessage& message) {
    if (message.ends.empty()) {
        if (from != coordinator_.first || message.sequence != sent_.sequence) return;
        const bool was_full = sent_.ends.size() == LogEndsMessage::kMaxEnds;
        for (const LogEnd& each : std::exchange(sent_.ends, {}))
            if (catalogue_.find(each.partition) != nullptr) acknowledged_[each.partition] = each;
        if (was_full && ++full_reports_ * LogEndsMessage::kMaxEnds < catalogue_.partitions())
            return send_changes(now_ms);
        full_reports_ = 0;
        return;
    }
    bool knows_all = true;
    for (const LogEnd& each : message.ends) {
        if (catalogue_.find(each.partition) == nullptr) {
            knows_all = false;  // the leader repeats the report, and by then this node has heard of the topic
            continue;
        }
        if (each.start > heard_start(each.partition)) ++heard_start_moves_;
        // Reports of an old and a new leader may cross, and committed offsets only grow.
        // A log without replicas has one leader, and begins again at 0 if that node's disk is replaced.
        LogEnd& known = received_.try_emplace(each.partition, each).first->second;
        if (!has_register(catalogue_.find(each.partition.topic)->description, each.partition.partition)) known = each;
        known.start = std::max(known.start, each.start);
        known.high_watermark = std::max(known.high_watermark, each.high_watermark);
    }
    if (knows_all) send(from, {message.sequence, {}});
}

void LogEnds::forget(TopicId topic) {
    for (auto* ends : {&acknowledged_, &received_})
        ends->erase(ends->lower_bound({topic, PartitionIndex{0}}),
                    ends->upper_bound({topic, PartitionIndex{UINT32_MAX}}));
}

std::optional<LogEnd> LogEnds::find(const Topic& topic, const Partition& partition) const {
    const LogEnd local{partition.id, partition.start, partition.high_watermark};
    const auto heard = received_.find(partition.id);
    if (heard == received_.end())
        return directory_.keeps_here(topic, partition.id.partition) ? std::optional(local) : std::nullopt;
    return LogEnd{partition.id, std::max(local.start, heard->second.start),
                  std::max(local.high_watermark, heard->second.high_watermark)};
}

Offset LogEnds::heard_start(const PartitionId& partition) const {
    const auto heard = received_.find(partition);
    return heard == received_.end() ? Offset{} : heard->second.start;
}

void LogEnds::send(NodeId to, const LogEndsMessage& message) {
    Buffer payload;
    encode_log_ends(message, payload);
    peers_.send(to, PeerKind::log_ends, payload);
}

}  // namespace sedge::node
