#include "node/core/links/link_statuses.h"

#include <algorithm>
#include <utility>

namespace sedge::node {
namespace {

// The far side may have worded it. Cuts between UTF-8 sequences.
void cut_link_text(std::string& text, std::size_t most) {
    if (text.size() <= most) return;
    while (most > 0 && (static_cast<unsigned char>(text[most]) & 0xC0U) == 0x80U) --most;
    text.resize(most);
}

void limit_link_stall(std::optional<LinkStall>& stall, std::size_t message_bytes) {
    if (!stall) return;
    cut_link_text(stall->reason, limits::kMaxLinkNameBytes);
    cut_link_text(stall->message, message_bytes);
}

}  // namespace

void LinkStatuses::update(Now now, LinkStatus status, bool has_topics) {
    const auto has_id = [&](const StoredLink& each) { return each.definition.id == status.id; };
    if (std::ranges::none_of(directory_.all(), has_id)) return;
    Known& known = known_[status.id];
    if (known.summary.state != LinkState::stalled) known.stalled_ms = now.monotonic_ms;
    std::vector<LinkTopicStatus> topics = std::exchange(status.topics, {});
    limit_link_stall(status.stall, limits::kMaxLinkMessageBytes);
    known.summary = std::move(status);
    if (!has_topics) return;
    known.sent.clear();
    std::size_t stalls = 0;
    for (LinkTopicStatus& topic : topics) {
        if (topic.stall) limit_link_stall(topic.stall, ++stalls > kMaxStallMessages ? 0 : limits::kMaxLinkMessageBytes);
        if (topic.is_pull) continue;
        for (const LinkPartitionStatus& each : topic.partitions)
            known.sent[{topic.topic_id, each.partition}] = each.sent;
    }
    known.topics = std::move(topics);
    if (stored_.may_store(now)) store_sent(now);
}

void LinkStatuses::store_sent(Now now) {
    std::map<SentOffsets::Key, Offset> sent = stored_.all();
    std::vector<std::uint64_t> holding;
    for (const StoredLink& each : directory_.all()) {
        if (!each.definition.keep_until_sent) continue;
        const auto known = known_.find(holding.emplace_back(each.definition.id));
        if (known == known_.end()) continue;
        for (const auto& [partition, offset] : known->second.sent) sent[{known->first, partition}] = offset;
    }
    std::erase_if(sent, [&](const auto& each) { return std::ranges::count(holding, each.first.first) == 0; });
    stored_.store(now, sent);
}

void LinkStatuses::on_new_runner() {
    for (auto& [id, known] : known_) {
        known.summary = {};
        known.topics.clear();
    }
}

void LinkStatuses::forget_others() {
    std::erase_if(known_, [this](const auto& known) {
        return std::ranges::none_of(directory_.all(),
                                    [&](const StoredLink& each) { return each.definition.id == known.first; });
    });
}

LinkStatus LinkStatuses::of(const LinkDefinition& link, bool with_topics) const {
    LinkStatus status;
    if (const auto known = known_.find(link.id); known != known_.end()) {
        status = known->second.summary;
        if (with_topics) status.topics = known->second.topics;
    }
    status.id = link.id;
    if (link.paused) {
        status.state = LinkState::paused;
        status.stall.reset();
        status.rate = 0;
        status.catch_up_ms.reset();
    } else if (status.state == LinkState::paused) {
        status.state = LinkState::connecting;
    }
    return status;
}

bool LinkStatuses::is_stalled_for_long(Now now, const LinkDefinition& link) const {
    const auto known = known_.find(link.id);
    return !link.paused && known != known_.end() && known->second.summary.state == LinkState::stalled &&
           now.monotonic_ms >= known->second.stalled_ms + kStallProblemMs;
}

std::optional<Offset> LinkStatuses::held_from(const Topic& topic, PartitionIndex partition) const {
    const std::string& name = topic.description.name;
    if (name.starts_with("__")) return std::nullopt;
    if (!directory_.is_current()) return Offset{};
    std::optional<Offset> lowest;
    for (const StoredLink& each : directory_.all()) {
        const LinkDefinition& link = each.definition;
        if (!link.keep_until_sent || !link_matches(link.push, name) || name == link.remote.dead_letter) continue;
        Offset sent = stored_.find(link.id, *topic.partitions[partition.value]);
        if (const auto known = known_.find(link.id); known != known_.end()) {
            const auto reported = known->second.sent.find({topic.description.id, partition});
            if (reported != known->second.sent.end()) sent = reported->second;
        }
        lowest = std::min(lowest.value_or(sent), sent);
    }
    return lowest;
}

bool LinkStatuses::takes_dead_letters(std::string_view topic) const {
    return std::ranges::any_of(directory_.all(),
                               [topic](const StoredLink& each) { return each.definition.remote.dead_letter == topic; });
}

}  // namespace sedge::node
