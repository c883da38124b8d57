// The numbers of partitions that a source topic has had, and which of its records may be sent by now. Pure.
// GrowthBarrier advances it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "schema/batch/piece_cutting.h"
#include "schema/keys/partition_counts.h"

namespace sedge::gateway::link {

// A record whose key lies in its partition only since the topic has had `count` partitions.
struct MovedKey {
    // As `count`: the key may have left the partition and returned, which only the times of the growths can tell.
    static constexpr std::uint32_t kUndated = 1;

    Offset offset{};
    std::uint32_t count = 0;
    std::uint64_t timestamp_ms = 0;
};

class SourceGrowth {
  public:
    void set_counts(PartitionHistory counts) { counts_ = std::move(counts); }
    const PartitionHistory& counts() const { return counts_; }
    // The receiver has lost records, so they are sent again.
    void start_over() {
        passed_ = dated_ = 0;
        grown_ms_.clear();
    }

    // False once no record can have to wait.
    bool is_ahead() const { return counts_.size() > 1 && passed_ < counts_.back(); }
    // The piece's first record that must wait. `undo` gives its keys as the source has them.
    std::optional<MovedKey> find_held(const BatchPiece& piece, PartitionIndex partition, const Rekeying& undo) const;
    // The partition's copy has stopped at the key's offset, until that record may be sent or the copy is released.
    void hold(PartitionIndex partition, const MovedKey& key);
    void release(PartitionIndex partition) { held_.erase(partition); }
    std::optional<MovedKey> held_in(PartitionIndex partition) const;

    // After two growths a key can return. The first records of the newer partitions then date the growths.
    bool needs_dates() const { return counts_.size() > 2 && dated_ < counts_.back(); }
    // Lets the records go that wait for this count, or with kUndated for the dates.
    void let_go(std::uint32_t count);
    std::uint32_t first_count() const { return counts_.front(); }
    std::uint32_t count_before(std::uint32_t count) const;

  private:
    bool holds_back(const MovedKey& key) const {
        return key.count == MovedKey::kUndated ? needs_dates() : key.count > passed_;
    }
    // 0 if the record need not wait for any growth.
    std::uint32_t awaited_count(ByteView key, std::uint64_t timestamp_ms, PartitionIndex partition) const;

    PartitionHistory counts_;
    std::uint32_t passed_ = 0, dated_ = 0;
    std::map<std::uint32_t, std::uint64_t> grown_ms_;  // by count: the timestamp of the earliest moved key
    std::map<PartitionIndex, MovedKey> held_;
};

}  // namespace sedge::gateway::link
