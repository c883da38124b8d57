#include "node/core/links/last_ends.h"

#include <algorithm>
#include <utility>

#include "node/core/base/feature_level.h"
#include "node/core/log/replica_role.h"

namespace sedge::node {
namespace {

// A leader has acknowledged records beyond the high watermark to those who ask for no more.
Offset last_end_of(const Partition& partition) {
    const bool leads = partition.role == nullptr || partition.role->has_leader_role();
    return leads && partition.open_transactions().empty() ? partition.end : partition.stable_end();
}

}  // namespace

void LastEnds::on_topic_deleted(Topic& topic) {
    Deletion deletion{topic.description.id, topic.description.name};
    for (const StoredLink& each : directory_.all()) {
        const LinkDefinition& link = each.definition;
        if (link_matches(link.push, deletion.name) && deletion.name != link.remote.dead_letter)
            deletion.links.push_back(link.id);
    }
    if (deletion.links.empty()) return;
    for (const auto& partition : topic.partitions) {
        const Offset end = last_end_of(*partition);
        if (end > partition->start && deletion.message.ends.size() < LogEndsMessage::kMaxEnds)
            deletion.message.ends.push_back({partition->id, partition->start, end});
    }
    send(deletion.message);
    if (deletions_.size() == kMaxDeletions) deletions_.pop_front();
    deletions_.push_back(std::move(deletion));
}

void LastEnds::on_tick(Now now) {
    if (now.monotonic_ms < next_tick_ms()) return;
    next_repeat_ms_ = now.monotonic_ms + kRepeatMs;
    for (Deletion& each : deletions_) {
        if (++each.message.sequence == 1) each.may_be_old = !cluster_.is_alone() && cluster_.has_just_started(now);
        if (!each.may_be_old) send(each.message);
    }
    std::erase_if(deletions_, [](const Deletion& each) { return each.message.sequence == kRepeats; });
}

void LastEnds::send(const LogEndsMessage& message) {
    if (message.ends.empty()) return;
    if (assignment_.is_runner()) return take(message);
    const Member* runner = cluster_.member(assignment_.runner());
    if (runner == nullptr || feature_level_of(*runner) < kFeatureLevel3) return;
    Buffer payload;
    encode_log_ends(message, payload);
    peers_.send(runner->id, PeerKind::last_ends, payload);
}

bool LastEnds::on_message(ByteView payload) {
    const std::optional<LogEndsMessage> message = decode_log_ends(payload);
    if (message) take(*message);
    return message.has_value();
}

void LastEnds::take(const LogEndsMessage& message) {
    for (const LogEnd& each : message.ends) assignment_.on_last_end({each.partition, each.high_watermark});
    if (message.ends.empty() || message.sequence == 0) return;
    const auto deletion = std::ranges::find(deletions_, message.ends.front().partition.topic, &Deletion::topic);
    if (deletion == deletions_.end()) return;
    for (const std::uint64_t link : deletion->links) assignment_.on_deletion({link, deletion->topic, deletion->name});
}

}  // namespace sedge::node
