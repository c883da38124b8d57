#include "node/core/keys/key_search.h"

#include <algorithm>

#include "node/core/base/frames.h"
#include "schema/keys/last_value_table.h"
#include "schema/keys/record_matcher.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kFirstStretchOffsets = 64, kStretchGrowth = 8;
// Stretches grow until one is so large.
constexpr std::uint64_t kLargeStretchBytes = 2U << 20U;
// Older records may be far larger than the newer ones by which a stretch was sized.
constexpr std::uint64_t kGiveUpBytes = 2 * KeySearch::kMaxSearchBytes;
constexpr std::size_t kSearchResultBytes = 256U << 10U;

}  // namespace

KeySearch::KeySearch(ByteView key, std::uint64_t from_ms, Offset end, bool is_thorough)
    : matcher_(std::make_shared<const RecordMatcher>(KeyMatcher::exactly(key), from_ms)),
      low_(end),
      next_(end),
      high_(end),
      is_thorough_(is_thorough) {}

std::optional<ReadRecords> KeySearch::next_read(const Partition& partition) {
    while (true) {
        next_ = std::max(next_, partition.start);
        if (next_ >= high_) {
            if (found_ || low_ <= partition.start || all_bytes_ >= kMaxSearchBytes) return std::nullopt;
            const std::uint64_t growth = std::exchange(stretch_bytes_, 0) < kLargeStretchBytes ? kStretchGrowth : 1;
            const std::uint64_t offsets = std::max(kFirstStretchOffsets, (high_ - low_) * growth);
            high_ = low_;
            next_ = low_ = Offset{high_.value - std::min(offsets, high_ - partition.start)};
        }
        if (all_bytes_ >= kGiveUpBytes) {
            found_.reset();  // a later record may follow it
            return std::nullopt;
        }
        const std::optional<Offset> lost_end = partition.lost_until(next_);
        if (!lost_end) break;
        next_ = *lost_end;
    }
    return ReadRecords{0,  partition.id, next_, std::min(high_, partition.next_lost(next_)), kSearchResultBytes,
                       {}, matcher_};
}

void KeySearch::on_read(PartitionIndex partition, const ReadResult& result) {
    for_each_keyed_record(result.batches, next_, high_, [&](const WalkedRecord& each) {
        found_ = key_record_of(partition, each.offset, each.record, each.origin());
    });
    next_ = end_of_batches(next_, result.batches);
    stretch_bytes_ += result.examined_bytes;
    if (!is_thorough_) all_bytes_ += result.examined_bytes;
}

}  // namespace sedge::node
