// The newest offset of each key that a pass has seen, in bounded memory. It stores hashes, so a key's size does not
// matter. The table is split into shards that grow one by one: few keys take little memory, and no step moves much.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "node/core/compaction/key_hash.h"
#include "schema/ids.h"

namespace sedge::node {

class KeyMap {
  public:
    KeyMap(std::size_t max_bytes, KeyHash secret);

    // Offsets must rise. False if the key is new and the map is full. An empty map always takes a key.
    bool put(ByteView key, Offset offset);
    // True if the map has the key at a later offset.
    bool is_superseded(ByteView key, Offset offset) const;
    std::size_t bytes() const;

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
    void grow(Shard& shard) const;

    KeyHash secret_;
    std::vector<Shard> shards_;
    std::size_t max_shard_slots_;
};

}  // namespace sedge::node
