// Records that a log must keep although retention would drop them: those that a link has not sent yet.
//
// A partition's leader applies retention, and each replica compacts by itself, which spares the held tombstones. A
// purge and a full disk ignore holds.
#pragma once

#include <optional>
#include <span>

#include "node/core/log/catalogue.h"
#include "schema/ids.h"

namespace sedge::node {

class LogHolds {
  public:
    virtual ~LogHolds() = default;
    // The lowest offset to keep, or nullopt if nothing holds the partition. Offset 0 while this node cannot tell,
    // such as after its start.
    virtual std::optional<Offset> held_from(const Topic& topic, PartitionIndex partition) const = 0;
    // A hold may end only once this topic has stored a dead letter, so it may use a full disk's reserve.
    virtual bool takes_dead_letters(std::string_view topic) const = 0;
};

// Tombstones that compaction must keep although they have had their time.
class TombstoneHolds {
  public:
    struct Kept {
        Offset all_from{};
        std::span<const Offset> others{};  // rising; valid until the broker's next event
    };

    virtual ~TombstoneHolds() = default;
    virtual Kept kept_in(const Topic& topic, const Partition& partition) const = 0;
};

}  // namespace sedge::node
