#include "node/core/keys/key_map.h"

#include <algorithm>
#include <utility>

namespace sedge::node {
namespace {

// A shard is large enough to fill as evenly as the others, and small enough to be moved in a fraction of a millisecond.
constexpr std::size_t kShardSlots = 4096;
constexpr std::size_t kFirstShardSlots = 8;
// Of a map without a limit, whose log may grow much longer than it is at first.
constexpr std::uint64_t kLeastShards = 8, kMostShards = 256;

// Linear probing gets slow in a table that is more than 7/8 full.
std::size_t usable_slots(std::size_t slots) { return slots - (slots + 7) / 8; }

// Evenly one of 0 .. count-1, without a division.
std::size_t scaled_hash(std::uint64_t hash, std::size_t count) {
    return static_cast<std::size_t>((hash & UINT32_MAX) * count >> 32);
}

}  // namespace

KeyMap::KeyMap(std::size_t max_bytes, KeyHash secret)
    : secret_(secret),
      shards_(std::max<std::size_t>(max_bytes / (sizeof(Slot) * kShardSlots), 1)),
      max_shard_slots_(std::max((max_bytes / shards_.size() - std::min(max_bytes, sizeof(Shard))) / sizeof(Slot),
                                kFirstShardSlots)) {}

KeyMap KeyMap::without_limit(std::uint64_t offsets, KeyHash secret) {
    KeyMap map(0, secret);
    map.shards_.resize(static_cast<std::size_t>(std::clamp(offsets / kShardSlots, kLeastShards, kMostShards)));
    map.max_shard_slots_ = SIZE_MAX / sizeof(Slot);
    return map;
}

std::size_t KeyMap::shard_of(const KeyHash& hash) const { return scaled_hash(hash.high, shards_.size()); }

std::size_t KeyMap::probe(const std::vector<Slot>& slots, const KeyHash& hash) {
    std::size_t at = scaled_hash(hash.low, slots.size());
    while (slots[at].end != Offset{} && slots[at].hash != hash) at = at + 1 == slots.size() ? 0 : at + 1;
    return at;
}

void KeyMap::grow(Shard& shard) {
    std::vector<Slot> larger(std::clamp(2 * shard.slots.size(), kFirstShardSlots, max_shard_slots_));
    for (const Slot& each : shard.slots) {
        if (each.end != Offset{}) larger[probe(larger, each.hash)] = each;
    }
    slots_ += larger.size() - shard.slots.size();
    shard.slots = std::move(larger);
}

bool KeyMap::put(ByteView key, Offset offset) {
    const KeyHash hash = hash_key(secret_, key);
    Shard& shard = shards_[shard_of(hash)];
    if (shard.used == usable_slots(shard.slots.size()) && shard.slots.size() < max_shard_slots_) grow(shard);
    Slot& slot = shard.slots[probe(shard.slots, hash)];
    if (slot.end == Offset{}) {
        if (shard.used == usable_slots(shard.slots.size())) return false;
        ++shard.used;
    }
    slot = {hash, offset + 1};
    return true;
}

bool KeyMap::is_superseded(ByteView key, Offset offset) const { return find(key) > offset; }

std::optional<Offset> KeyMap::find(ByteView key) const {
    const KeyHash hash = hash_key(secret_, key);
    const std::vector<Slot>& slots = shards_[shard_of(hash)].slots;
    const Offset end = slots.empty() ? Offset{} : slots[probe(slots, hash)].end;
    return end == Offset{} ? std::nullopt : std::optional(Offset{end.value - 1});
}

}  // namespace sedge::node
