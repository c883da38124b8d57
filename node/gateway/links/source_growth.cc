#include "node/gateway/links/source_growth.h"

#include <algorithm>

#include "schema/topics/partitioner.h"

namespace sedge::gateway::link {

std::optional<MovedKey> SourceGrowth::find_held(const BatchPiece& piece, PartitionIndex partition,
                                                const Rekeying& undo) const {
    if (!is_ahead() || piece.header.records == 0) return std::nullopt;
    std::optional<MovedKey> held;
    (void)for_each_record(assemble_batch(piece.header, {}, piece.body), [&](Offset offset, const RecordView& record) {
        const auto placed_by = record.key ? undo.of(as_text(*record.key)) : std::nullopt;
        const std::uint32_t count = placed_by ? awaited_count(as_bytes(*placed_by), record.timestamp_ms, partition) : 0;
        if (const MovedKey key{offset, count, record.timestamp_ms}; holds_back(key)) held = key;
        return !held;
    });
    return held;
}

std::uint32_t SourceGrowth::awaited_count(ByteView key, std::uint64_t timestamp_ms, PartitionIndex partition) const {
    std::uint32_t awaited = 0;
    bool has_been_here = false, has_left = false, is_after_leaving = false;
    for (const std::uint32_t count : counts_) {
        if (partition_of_key(key, count) != partition) {
            const auto grown = grown_ms_.find(count);
            has_left = has_been_here;
            is_after_leaving =
                is_after_leaving || (has_left && grown != grown_ms_.end() && grown->second < timestamp_ms);
            continue;
        }
        if (has_left && needs_dates()) return awaited > passed_ ? awaited : MovedKey::kUndated;
        if (has_been_here ? is_after_leaving : count != counts_.front()) awaited = count;
        has_been_here = true;
        has_left = is_after_leaving = false;
    }
    return awaited;
}

std::optional<MovedKey> SourceGrowth::held_in(PartitionIndex partition) const {
    const auto found = held_.find(partition);
    return found == held_.end() ? std::nullopt : std::optional(found->second);
}

void SourceGrowth::let_go(std::uint32_t count) {
    if (count == MovedKey::kUndated)
        dated_ = counts_.back();
    else
        passed_ = count;
    std::erase_if(held_, [this](const auto& each) { return !holds_back(each.second); });
}

void SourceGrowth::hold(PartitionIndex partition, const MovedKey& key) {
    held_[partition] = key;
    if (key.count == MovedKey::kUndated) return;
    std::uint64_t& grown_ms = grown_ms_.try_emplace(key.count, key.timestamp_ms).first->second;
    grown_ms = std::min(grown_ms, key.timestamp_ms);
}

std::uint32_t SourceGrowth::count_before(std::uint32_t count) const {
    const auto next = std::ranges::lower_bound(counts_, count);
    return next == counts_.begin() ? 0 : *std::prev(next);
}

}  // namespace sedge::gateway::link
