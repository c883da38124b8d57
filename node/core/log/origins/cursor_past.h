// What a cursor has passed before its present position (schema/origin_history.h). It forgets the oldest first.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "schema/bytes.h"
#include "schema/origin_history.h"

namespace sedge::node {

class CursorPast {
  public:
    // The most that an epoch and a range take when they are encoded.
    static constexpr std::size_t kEpochBytes = 14, kRangeBytes = 32;

    // Of a cursor that release 0.2 has stored.
    CursorPast() = default;
    // Its present epoch begins at the batch `born`. `is_whole`: its first batch has continued from nothing.
    CursorPast(Offset born, bool is_whole) : born_(born), is_whole_(is_whole) {}

    void add_epoch(EpochEnd epoch);
    void add_relayed(const CopiedRange& range);
    // Keeps only the newest few of each.
    void shrink();

    Offset born() const { return born_; }
    bool is_whole() const { return is_whole_; }
    const std::vector<EpochEnd>& epochs() const { return epochs_; }
    const std::vector<CopiedRange>& relayed() const { return relayed_; }
    std::size_t bytes() const { return epochs_.size() * kEpochBytes + relayed_.size() * kRangeBytes; }

    // A sequence of msgpack numbers: born, whole, the number of epochs, two for each epoch, and four for each range.
    Buffer encode() const;
    static std::optional<CursorPast> decode(ByteView bytes);
    bool operator==(const CursorPast&) const = default;

  private:
    void keep(std::size_t epochs, std::size_t ranges);

    Offset born_;
    bool is_whole_ = false;
    std::vector<EpochEnd> epochs_;
    std::vector<CopiedRange> relayed_;
};

}  // namespace sedge::node
