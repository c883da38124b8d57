#include "node/core/readers/slowest_readers.h"

#include <algorithm>

#include "schema/mqtt/topic_tags.h"
#include "schema/util/shell_word.h"

namespace sedge::node {

void SlowestReaders::add(PartitionIndex partition, const ReaderPosition& reader) {
    const auto [known, is_new] = slowest_.try_emplace(partition, reader);
    if (!is_new && reader.next < known->second.next) known->second = reader;
}

void SlowestReaders::add_to_all(const ReaderPosition& reader) {
    for (PartitionIndex index; index.value < partitions_; ++index.value) add(index, reader);
}

std::optional<ReaderPosition> SlowestReaders::of(PartitionIndex partition) const {
    const auto found = slowest_.find(partition);
    return found == slowest_.end() ? std::nullopt : std::optional(found->second);
}

// The coordinator may not know yet that the topic has grown.
void SlowestReaders::add_groups(const SlowestGroupsResponse& groups) {
    for (const SlowestGroup& each : groups.partitions)
        add(each.partition,
            {each.offset, "group '" + each.group + "'", "sedge group delete " + shell_word(each.group)});
    if (groups.partitions.empty()) return;
    for (auto index = static_cast<std::uint32_t>(groups.partitions.size()); index < partitions_; ++index)
        add({index}, {});
}

void SlowestReaders::add_link(const std::string& link, const LinkStatus& status) {
    std::map<PartitionIndex, Offset> sent;
    for (const LinkTopicStatus& topic : status.topics) {
        if (topic.is_pull || topic.topic_id != id_) continue;
        for (const LinkPartitionStatus& each : topic.partitions) sent[each.partition] = each.sent;
    }
    for (PartitionIndex index; index.value < partitions_; ++index.value)
        add(index, {sent[index], "link '" + link + "'", "sedge link delete " + link});
}

// The stored position of a connected session may be far behind the true one. It counts after a crash, but is no news.
void SlowestReaders::add_session(const std::string& name, const std::string& remedy,
                                 const mqtt::StoredSession& session) {
    const mqtt::DeliveryState& delivery = session.delivery;
    const mqtt::TopicOffsets* cursor = mqtt::find_offsets(delivery.cursors, name_);
    const auto is_queued = [](const auto& each) { return each.second.qos != mqtt::QoS::at_most_once; };
    if (cursor == nullptr ||
        (!delivery.subscriptions.empty() && std::ranges::none_of(delivery.subscriptions, is_queued)))
        return;
    ReaderPosition reader = session.terms.is_connected ? ReaderPosition{} : ReaderPosition{{}, name, remedy};
    const std::uint64_t tag = mqtt::tag_of(id_, ancestors_);
    for (PartitionIndex index; index.value < partitions_; ++index.value) {
        reader.next = Offset{mqtt::offset_in(tag, ancestors_, *cursor, index.value)};
        add(index, reader);
    }
    for (const mqtt::InFlightMessage& each : delivery.in_flight) {
        if (each.is_retained || each.is_released || each.topic != name_) continue;
        reader.next = Offset{each.offset};
        add({each.partition}, reader);
    }
}

}  // namespace sedge::node
