// Keeps in the journal how far links have sent this node's logs, so that retention goes on after a restart while the
// far side is away.
//
// An entry follows the records that it speaks of, so a power cut never leaves it without them. A replica may still
// truncate those records and take others. They then have a later epoch, and do not count as sent.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "node/core/journal/write_queue.h"
#include "node/core/log/catalogue.h"

namespace sedge::node {

class SentOffsets {
  public:
    // With LinkDefinition::id.
    using Key = std::pair<std::uint64_t, PartitionId>;

    SentOffsets(Catalogue& catalogue, WriteQueue& writes) : catalogue_(catalogue), writes_(writes) {}

    // --- Before start ---
    void reset() { marks_.clear(); }
    // False if the payload does not decode.
    bool restore(ByteView payload);

    // The link has sent all records below this offset. 0 if nothing is stored.
    Offset find(std::uint64_t link, const Partition& partition) const;
    // What find() returns, for all that is stored.
    std::map<Key, Offset> all() const;
    // Stores are seconds apart, and further if they are large.
    bool may_store(Now now) const { return now.monotonic_ms >= next_store_ms_; }
    // Replaces all offsets, if they have changed and the disk has capacity.
    void store(Now now, const std::map<Key, Offset>& sent);

    void append_checkpoint();
    std::uint64_t checkpoint_bytes() const;

  private:
    struct Mark {
        Offset sent;
        Epoch last_epoch;  // of the log at that time
        bool operator==(const Mark&) const = default;
    };
    using Marks = std::map<Key, Mark>;

    static Buffer encode(const Marks& marks);

    Catalogue& catalogue_;
    WriteQueue& writes_;
    Marks marks_;
    std::uint64_t next_store_ms_ = 0;
};

}  // namespace sedge::node
