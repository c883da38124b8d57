// What a log that has replicas remembers beside its records: whose it is, and how to take back what is not committed.
//
// Invariant: everything here is a function of the partition's journal entries in order, so that a restart restores it. Only what
// lies at or above `stored_watermark` can be cut off; for each batch there `undo` has the state before it.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "node/core/log/partition_register.h"
#include "node/core/log/producer_table.h"
#include "schema/ids.h"
#include "schema/record_batch.h"

namespace sedge::node {

struct ReplicaLog {
    // The state of a partition before one batch was appended.
    struct Undo {
        Offset base;
        std::uint64_t size_bytes = 0;
        Epoch last_epoch;
        ProducerId producer;
        std::optional<ProducerTable::Producer> before;  // absent: the batch made the producer known
        ProducerTable::Clock clock;
    };

    // Records that nobody has any more: every log that was in sync was lost, or damaged there.
    struct Lost {
        Offset from, to;
        bool operator==(const Lost&) const = default;
    };

    static constexpr std::size_t kMaxDamage = 64;  // known at once
    // Whole batches that do not verify on this disk, as this start found out; see log_repair.h and damage_tracker.h.
    struct Damage {
        Offset from, to;
        std::uint64_t since_ms = 0;
        bool is_elsewhere = false;  // a living replica has them; as of the last tick
        bool was_refused = false;   // every living replica has replied that it does not have the first batch
        bool needs_refill = false;  // a replica had the batch, but this disk could not store it in place
        std::uint64_t retry_ms = 0;
    };

    LogId id;
    bool is_damaged = false;    // committed records may be missing: it is made anew as soon as another log has them
    Epoch seen_epoch;           // the highest one that this node may act in: an entry said so
    Offset stored_watermark;    // the high watermark as the journal has it; the true one is at least this
    std::uint64_t told_ms = 0;  // when a tick of this start stored it last
    std::deque<Undo> undo;      // oldest first
    std::vector<Lost> lost;         // in rising order, each within one epoch; most logs have none
    std::vector<Damage> damage;     // in rising order
    std::uint64_t cut_records = 0;  // since the start, for metrics
};

}  // namespace sedge::node
