// Where the last record of each key is, among the committed records of one log below end().
//
// It holds nothing that a truncation could take back. Compaction removes a key's last record only if that is a
// tombstone, or if a later one lies behind end().
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "node/core/keys/key_map.h"
#include "node/core/keys/winners.h"
#include "schema/keys/partition_counts.h"

namespace sedge::node {

struct LastRecord {
    Offset offset;
    bool has_value = false;
};

// The keys that belong into a log. Without counts, all do.
struct ExpectedKeys {
    PartitionHistory counts;
    PartitionIndex partition;
};

struct StrayKey {
    Buffer key;
    bool is_copy = false;  // a link has brought it
};

class KeyIndex {
  public:
    // `offsets`: how many the log has now. With `own_mesh_id` the index also follows the winners.
    KeyIndex(Offset start, std::uint64_t offsets, KeyHash secret, std::optional<std::string_view> own_mesh_id,
             ExpectedKeys expected);

    Offset end() const { return end_; }
    // Takes the records from end() to `until` of these verified batches, in which aborted ones are emptied.
    void add(std::span<const SharedBytes> frames, Offset until);
    // The offsets below `to` hold no further record.
    void pass_to(Offset to) { end_ = std::max(end_, to); }

    std::optional<LastRecord> find(ByteView key) const;
    // The first key that was not expected.
    const std::optional<StrayKey>& stray() const { return stray_; }
    // Null unless it follows them.
    Winners* winners() { return winners_ ? &*winners_ : nullptr; }
    std::size_t bytes() const { return last_.bytes() + (winners_ ? winners_->bytes() : 0); }

  private:
    KeyMap last_;  // twice the offset, plus one for a value
    std::optional<Winners> winners_;
    Offset end_;
    const ExpectedKeys expected_;
    std::optional<StrayKey> stray_;
};

}  // namespace sedge::node
