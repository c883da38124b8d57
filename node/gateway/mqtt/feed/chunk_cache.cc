#include "node/gateway/mqtt/feed/chunk_cache.h"

#include <iterator>

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kChunkKeptMs = 5'000;
constexpr std::size_t kCacheEntryBytes = 512;  // beside the chunk

}  // namespace

const RecordChunk& ChunkCache::add(LogNumber log, RecordChunk chunk) {
    const Key key{log, chunk.begin()};
    if (const auto old = by_start_.find(key); old != by_start_.end()) erase(old->second);
    context_.memory.cached_bytes += kCacheEntryBytes + chunk.size_bytes();
    entries_.push_back({key, std::move(chunk), context_.now_ms()});
    by_start_.emplace(key, std::prev(entries_.end()));
    return entries_.back().chunk;
}

const RecordChunk* ChunkCache::find(LogNumber log, Offset offset) {
    const auto behind = by_start_.upper_bound({log, offset});
    if (behind == by_start_.begin()) return nullptr;
    const auto entry = std::prev(behind)->second;
    if (entry->key.first != log || entry->chunk.end() <= offset) return nullptr;
    entry->used_ms = context_.now_ms();
    entries_.splice(entries_.end(), entries_, entry);
    return &entry->chunk;
}

void ChunkCache::erase(std::list<Entry>::iterator entry) {
    context_.memory.cached_bytes -= kCacheEntryBytes + entry->chunk.size_bytes();
    by_start_.erase(entry->key);
    entries_.erase(entry);
}

void ChunkCache::trim() {
    while (!entries_.empty() && (context_.memory.cached_bytes > context_.memory.max_cached_bytes() ||
                                 context_.is_due(entries_.front().used_ms + kChunkKeptMs))) {
        erase(entries_.begin());
    }
}

}  // namespace sedge::gateway::mqtt
