#include "node/core/log/retention/sent_offsets.h"

#include <algorithm>

#include "node/core/log/checkpoint_budget.h"
#include "node/core/log/replica_log.h"
#include "schema/codec/field_codec.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kSentMarkBytes = 48;  // at most
constexpr std::uint64_t kStoreSentEveryMs = 3'000, kSentBytesPerStore = 4'096;

}  // namespace

// A sequence of msgpack values: for each mark the link, the topic id, the partition, the offset and the epoch.
Buffer SentOffsets::encode(const Marks& marks) {
    Buffer bytes;
    MsgpackWriter writer(bytes);
    writer.uint(marks.size());
    for (const auto& [key, mark] : marks) {
        codec::write_value(writer, key.first);
        codec::write_value(writer, key.second.topic);
        codec::write_value(writer, key.second.partition);
        codec::write_value(writer, mark.sent);
        codec::write_value(writer, mark.last_epoch);
    }
    return bytes;
}

bool SentOffsets::restore(ByteView payload) {
    marks_.clear();
    MsgpackReader reader(payload);
    for (std::uint64_t left = reader.uint().value_or(0); left > 0; --left) {
        Key key;
        Mark mark;
        if (!codec::read_value(reader, key.first) || !codec::read_value(reader, key.second.topic) ||
            !codec::read_value(reader, key.second.partition) || !codec::read_value(reader, mark.sent) ||
            !codec::read_value(reader, mark.last_epoch))
            return false;
        marks_[key] = mark;
    }
    return !reader.failed() && reader.at_end();
}

Offset SentOffsets::find(std::uint64_t link, const Partition& partition) const {
    const auto found = marks_.find({link, partition.id});
    if (found == marks_.end()) return {};
    const Mark& mark = found->second;
    const auto steps = partition.lineage.steps();
    const auto later = std::ranges::upper_bound(steps, mark.last_epoch, {}, &Lineage::Step::epoch);
    return later == steps.end() ? mark.sent : std::min(mark.sent, later->first);
}

std::map<SentOffsets::Key, Offset> SentOffsets::all() const {
    std::map<Key, Offset> sent;
    for (const auto& [key, mark] : marks_) {
        if (const Partition* partition = catalogue_.find(key.second)) sent[key] = find(key.first, *partition);
    }
    return sent;
}

void SentOffsets::store(Now now, const std::map<Key, Offset>& sent) {
    const std::uint64_t most = checkpoint_budget::sent_bytes(writes_.segment().size_bytes()) / kSentMarkBytes;
    Marks marks;
    for (const auto& [key, offset] : sent) {
        const Partition* partition = catalogue_.find(key.second);
        if (partition == nullptr || marks.size() >= most) continue;
        const Offset committed = std::min(offset, partition->high_watermark);
        if (committed <= partition->start) continue;
        const bool is_unchanged = committed == find(key.first, *partition);
        marks[key] = is_unchanged ? marks_.at(key) : Mark{committed, partition->last_epoch};
    }
    if (marks == marks_) return;
    next_store_ms_ = now.monotonic_ms + kStoreSentEveryMs * (1 + marks.size() * kSentMarkBytes / kSentBytesPerStore);
    SharedBytes payload = SharedBytes::take(encode(marks));
    if (!writes_.ensure_capacity(now, SegmentBudget::entry_bytes(payload.size()), RoomFor::records).ok()) return;
    writes_.append({EntryType::links_sent, {}, {}, std::move(payload)});
    marks_ = std::move(marks);
}

void SentOffsets::append_checkpoint() {
    if (!marks_.empty()) writes_.append({EntryType::links_sent, {}, {}, SharedBytes::take(encode(marks_))});
}

std::uint64_t SentOffsets::checkpoint_bytes() const {
    return marks_.empty() ? 0 : journal_entry_bytes((marks_.size() + 1) * kSentMarkBytes);
}

}  // namespace sedge::node
