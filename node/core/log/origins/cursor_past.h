// What a cursor has passed before its present position (schema/origin_history.h). It forgets the oldest first.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "schema/bytes.h"
#include "schema/origin_history.h"

namespace sedge::node {

// Records that a partition has received, by the names that they have at their origin.
struct ReceivedRange : CopiedRange {
    std::string keys{};  // only those that match these filters, if there are any; see BatchOrigin::keys
    bool operator==(const ReceivedRange&) const = default;
};

class CursorPast {
  public:
    // The most that an epoch and a range take when they are encoded.
    static constexpr std::size_t kEpochBytes = 14, kRangeBytes = 32;

    // Of a cursor that release 0.2 has stored.
    CursorPast() = default;
    // Its present epoch begins at the batch `born`. `is_whole`: its first batch has continued from nothing.
    CursorPast(Offset born, bool is_whole) : born_(born), is_whole_(is_whole) {}

    void add_epoch(EpochEnd epoch);
    // Another history may take a cursor over, so its age counts from its present epoch, which begins at `next_batch`.
    void end_epoch(EpochEnd epoch, Offset next_batch) {
        born_ = next_batch;
        add_epoch(epoch);
    }
    void add_relayed(const ReceivedRange& range);
    // Keeps only the newest few of each.
    void shrink();

    Offset born() const { return born_; }
    bool is_whole() const { return is_whole_; }
    const std::vector<EpochEnd>& epochs() const { return epochs_; }
    const std::vector<ReceivedRange>& relayed() const { return relayed_; }
    std::size_t bytes() const;

    // A sequence of msgpack numbers: born, whole, the number of epochs, two for each epoch, and four for each range.
    // A bin with its keys may follow a range.
    Buffer encode() const;
    static std::optional<CursorPast> decode(ByteView bytes);
    bool operator==(const CursorPast&) const = default;

  private:
    void keep(std::size_t epochs, std::size_t ranges);

    Offset born_;
    bool is_whole_ = false;
    std::vector<EpochEnd> epochs_;
    std::vector<ReceivedRange> relayed_;
};

}  // namespace sedge::node
