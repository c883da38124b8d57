// The newest offset of each key that a compaction pass or an index has seen. It stores hashes, so a key's size does not
// matter. The table is split into shards that grow one by one: few keys take little memory, and no step moves much.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "node/core/keys/key_hash.h"
#include "schema/ids.h"

namespace sedge::node {

class KeyMap {
  public:
    KeyMap(std::size_t max_bytes, KeyHash secret);
    // A map that takes every key, and suits a log with so many offsets. Its owner watches bytes().
    static KeyMap without_limit(std::uint64_t offsets, KeyHash secret);

    // Offsets must rise. False if the key is new and the map is full. An empty map always takes a key.
    bool put(ByteView key, Offset offset);
    // True if the map has the key at a later offset.
    bool is_superseded(ByteView key, Offset offset) const;
    std::optional<Offset> find(ByteView key) const;
    std::size_t bytes() const { return shards_.size() * sizeof(Shard) + slots_ * sizeof(Slot); }

  private:
    struct Slot {
        KeyHash hash{};
        Offset end{};  // behind the key's newest record; 0: the slot is free
    };
    struct Shard {
        std::vector<Slot> slots;
        std::size_t used = 0;
    };

    // The slot that holds the hash, or else the free one where it belongs.
    static std::size_t probe(const std::vector<Slot>& slots, const KeyHash& hash);
    std::size_t shard_of(const KeyHash& hash) const;
    void grow(Shard& shard);

    KeyHash secret_;
    std::vector<Shard> shards_;
    std::size_t max_shard_slots_;
    std::size_t slots_ = 0;
};

}  // namespace sedge::node
