#include "node/gateway/mqtt/feed/feed_reader.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kMaxLookedUpFilters = 64;

}  // namespace

bool RecordPlace::is_before(const std::vector<TopicOffsets>& list) const {
    const TopicOffsets* found = find_offsets(list, feed->name());
    return found != nullptr && found->tag == tag && partition < found->offsets.size() &&
           offset < found->offsets[partition];
}

FeedReader::~FeedReader() {
    for (const std::string_view filter : filters_) feeds_.index().remove(filter, task_.number());
    for (const Attachment& each : attachments_) each.feed->remove_reader();
}

void FeedReader::add_filter(std::string_view filter) {
    filters_.push_back(filter);
    feeds_.index().add(filter, task_.number(), this);
}

void FeedReader::remove_filter(std::string_view filter) {
    feeds_.index().remove(filter, task_.number());
    std::erase(filters_, filter);
    std::vector<TopicFeed*> needed;
    for (auto each = filters_.begin(); each != filters_.end() && needed.size() < attachments_.size(); ++each) {
        feeds_.add_feeds_of(*each, needed);
    }
    std::erase_if(attachments_, [&](const Attachment& each) {
        if (std::ranges::count(needed, each.feed) > 0) return false;
        each.feed->remove_reader();
        return true;
    });
}

void FeedReader::attach(TopicFeed& feed, const FeedEnds& ends, const TopicOffsets* from) {
    if (find(feed.name()) != nullptr) return;
    Attachment attachment{&feed, feed.tag(), feed.generation(), {}};
    std::vector<std::uint64_t> starts;
    for (std::uint32_t partition = 0; partition < feed.partitions(); ++partition) {
        const bool has_end = ends.tag == feed.tag() && partition < ends.offsets.size();
        const std::optional<std::uint64_t> end = has_end ? ends.offsets[partition] : std::nullopt;
        std::uint64_t next = from == nullptr ? end.value_or(0) : 0;
        if (from != nullptr && from->tag == feed.tag() && partition < from->offsets.size()) {
            next = std::min(from->offsets[partition], end.value_or(UINT64_MAX));  // the log may have been truncated
        }
        attachment.cursors.push_back({next, end.value_or(ends.done_wall_ms), false, !end});
        starts.push_back(end.value_or(next));
    }
    feed.add_reader(starts);
    attachments_.push_back(std::move(attachment));
    is_behind_ = true;
}

FeedReader::Attachment* FeedReader::find(std::string_view topic) {
    for (Attachment& each : attachments_) {
        if (each.feed->name() != topic) continue;
        fit(each);
        return &each;
    }
    return nullptr;
}

// A live cursor is fitted before it misses a record, because each record that matches comes by here.
void FeedReader::fit(Attachment& attachment) {
    const TopicFeed& feed = *attachment.feed;
    if (std::exchange(attachment.generation, feed.generation()) != feed.generation()) {
        const bool is_recreated = std::exchange(attachment.tag, feed.tag()) != feed.tag();
        attachment.cursors.resize(feed.partitions());
        for (std::uint32_t partition = 0; partition < feed.partitions(); ++partition) {
            Cursor& cursor = attachment.cursors[partition];
            cursor.next = is_recreated ? 0 : std::min(cursor.next, feed.live_position(partition));
            cursor.backlog_end = 0;
        }
    }
    attachment.cursors.resize(feed.partitions());
}

std::uint64_t FeedReader::position_of(const Attachment& attachment, std::uint32_t partition) {
    const Cursor& cursor = attachment.cursors[partition];
    return cursor.is_live ? std::max(cursor.next, attachment.feed->live_position(partition)) : cursor.next;
}

void FeedReader::freeze() {
    for (Attachment& each : attachments_) {
        fit(each);
        for (std::uint32_t partition = 0; partition < each.cursors.size(); ++partition) {
            each.cursors[partition].next = position_of(each, partition);
            each.cursors[partition].is_live = false;
        }
    }
    is_behind_ = true;
}

void FeedReader::on_live(TopicFeed& feed, std::uint32_t partition, const ChunkRecord& record) {
    const auto attachment = std::ranges::find(attachments_, &feed, &Attachment::feed);
    if (attachment == attachments_.end()) return;
    if (attachment->generation != feed.generation() || partition >= attachment->cursors.size()) fit(*attachment);
    Cursor& cursor = attachment->cursors[partition];
    if (!cursor.is_live || record.offset < cursor.next) return;
    const RecordPlace place{&feed, feed.tag(), partition, record.offset};
    cursor.is_live = target_.offer(record.message, place, cursor.is_backlog(record));
    cursor.next = record.offset + (cursor.is_live ? 1 : 0);
    if (cursor.is_live) return;
    is_behind_ = true;
    task_.wake();
}

// A partition that always has records must not keep the others waiting, so the cursors begin at varying ones.
void FeedReader::catch_up() {
    if (!std::exchange(is_behind_, false) || attachments_.empty()) return;
    const std::uint64_t turn = progress();
    for (std::size_t i = 0; i < attachments_.size(); ++i) {
        Attachment& each = attachments_[static_cast<std::size_t>((turn + i) % attachments_.size())];
        for (std::size_t k = 0; k < each.cursors.size(); ++k) {
            const auto partition = static_cast<std::uint32_t>((turn / 7 + k) % each.cursors.size());
            if (each.cursors[partition].is_live) continue;
            const bool may_go_on = catch_up(each, partition);
            is_behind_ = is_behind_ || !each.cursors[partition].is_live;
            if (!may_go_on) return;
        }
    }
}

// Returns false if the target has refused a record.
bool FeedReader::catch_up(Attachment& attachment, std::uint32_t partition) {
    TopicFeed& feed = *attachment.feed;
    Cursor& cursor = attachment.cursors[partition];
    while (cursor.next < feed.live_position(partition)) {
        const RecordChunk* chunk = feed.chunk_at(partition, cursor.next, task_.number());
        if (chunk == nullptr) return true;
        // With many filters, looking each one up would cost more than offering the records.
        if (filters_.size() > kMaxLookedUpFilters ||
            std::ranges::any_of(filters_, [&](std::string_view filter) { return chunk->may_match(filter); })) {
            for (const ChunkRecord& record : chunk->records_from(cursor.next)) {
                cursor.next = record.offset;
                const RecordPlace place{&feed, feed.tag(), partition, record.offset};
                if (!target_.offer(record.message, place, cursor.is_backlog(record))) return false;
            }
        }
        cursor.next = chunk->end();
    }
    cursor.is_live = true;
    return true;
}

std::vector<TopicOffsets> FeedReader::positions() {
    std::vector<TopicOffsets> result;
    for (Attachment& each : attachments_) {
        fit(each);
        TopicOffsets& topic = result.emplace_back(TopicOffsets{each.feed->name(), each.tag, {}});
        for (std::uint32_t partition = 0; partition < each.cursors.size(); ++partition) {
            topic.offsets.push_back(position_of(each, partition));
        }
    }
    return result;
}

std::uint64_t FeedReader::progress() {
    std::uint64_t sum = 0;
    for (Attachment& each : attachments_) {
        fit(each);
        for (std::uint32_t partition = 0; partition < each.cursors.size(); ++partition) {
            sum += position_of(each, partition);
        }
    }
    return sum;
}

bool FeedReader::has_passed(const TopicOffsets& offsets) {
    const Attachment* attachment = find(offsets.topic);
    if (attachment == nullptr || attachment->tag != offsets.tag) return true;
    for (std::uint32_t partition = 0; partition < attachment->cursors.size(); ++partition) {
        if (partition < offsets.offsets.size() && position_of(*attachment, partition) < offsets.offsets[partition]) {
            return false;
        }
    }
    return true;
}

}  // namespace sedge::gateway::mqtt
