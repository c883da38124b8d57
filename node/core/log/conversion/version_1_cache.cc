#include "node/core/log/conversion/version_1_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "node/core/log/batch_walk.h"

namespace sedge::node {

Version1Read Version1Cache::read(const Entry& entry, Offset from, std::size_t max_bytes) {
    auto piece = std::ranges::upper_bound(entry.pieces, from, {}, &Piece::end);
    if (piece == entry.pieces.end()) return {{}, entry.to};
    if (piece->base > from) return {{}, piece->base};
    BatchFrames frames;
    Offset next = from;
    for (; piece != entry.pieces.end() && piece->base <= next; ++piece) {
        if (frames.bytes() > 0 && frames.bytes() + piece->batch.size() > max_bytes) break;
        frames.add(piece->batch);
        next = piece->end;
    }
    return {frames.take(), next};
}

Version1Read Version1Cache::add(std::uint64_t now_ms, const Partition& partition, Offset from,
                                const ConvertedBatches& converted, std::size_t max_bytes) {
    Entry entry{partition.id, partition.rewrites, from, converted.end, now_ms};
    for_each_batch(converted.frames, [&](const BatchHeader& header, const SharedBytes& batch) {
        entry.pieces.push_back({header.base_offset, header.end_offset(), batch});
        return true;
    });
    Version1Read first = read(entry, from, max_bytes);
    if (first.next >= entry.to) return first;

    // The rest is copied, because a piece may keep a much larger read in memory.
    entry.from = first.next;
    std::erase_if(entry.pieces, [&](const Piece& each) { return each.end <= first.next; });
    entry.pieces.shrink_to_fit();
    Buffer rest;
    for (const Piece& each : entry.pieces) rest.insert(rest.end(), each.batch.view().begin(), each.batch.view().end());
    entry.bytes = rest.capacity() + entry.pieces.size() * sizeof(Piece);
    const SharedBytes kept = SharedBytes::take(std::move(rest));
    std::size_t at = 0;
    for (Piece& each : entry.pieces) {
        each.batch = kept.part(at, each.batch.size());
        at += each.batch.size();
    }
    bytes_ += entry.bytes;
    entries_.push_front(std::move(entry));
    while (bytes_ > kMaxBytes || entries_.size() > kMaxEntries) erase(std::prev(entries_.end()));
    return first;
}

std::optional<Version1Read> Version1Cache::find(std::uint64_t now_ms, const Partition& partition, Offset from,
                                                std::size_t max_bytes) {
    const auto entry = std::ranges::find_if(entries_, [&](const Entry& each) {
        return each.from <= from && from < each.to && each.partition == partition.id &&
               each.rewrites == partition.rewrites;
    });
    // Records may have been declared lost since.
    if (entry == entries_.end() || partition.next_lost(from) < entry->to) return std::nullopt;
    Version1Read found = read(*entry, from, max_bytes);
    entry->used_ms = now_ms;
    entries_.splice(entries_.begin(), entries_, entry);
    if (found.next >= entry->to) erase(entry);
    return found;
}

void Version1Cache::on_tick(std::uint64_t now_ms) {
    while (now_ms >= next_tick_ms()) erase(std::prev(entries_.end()));
}

void Version1Cache::erase(std::list<Entry>::iterator entry) {
    bytes_ -= entry->bytes;
    entries_.erase(entry);
}

}  // namespace sedge::node
