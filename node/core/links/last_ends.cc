#include "node/core/links/last_ends.h"

#include <algorithm>

#include "node/core/base/feature_level.h"
#include "node/core/log/log_ends_message.h"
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
    const auto pushes_it = [&](const StoredLink& each) {
        return link_matches(each.definition.push, topic.description.name);
    };
    if (std::ranges::none_of(directory_.all(), pushes_it)) return;
    LogEndsMessage message;
    for (const auto& partition : topic.partitions) {
        const Offset end = last_end_of(*partition);
        if (end > partition->start && message.ends.size() < LogEndsMessage::kMaxEnds)
            message.ends.push_back({partition->id, partition->start, end});
    }
    Buffer payload;
    encode_log_ends(message, payload);
    if (assignment_.is_runner()) return void(on_message(payload));
    const Member* runner = cluster_.member(assignment_.runner());
    if (!message.ends.empty() && runner != nullptr && feature_level_of(*runner) >= kFeatureLevel3)
        peers_.send(runner->id, PeerKind::last_ends, payload);
}

bool LastEnds::on_message(ByteView payload) {
    const std::optional<LogEndsMessage> message = decode_log_ends(payload);
    if (!message) return false;
    for (const LogEnd& each : message->ends) assignment_.on_last_end({each.partition, each.high_watermark});
    return true;
}

}  // namespace sedge::node
