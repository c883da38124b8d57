// Lets a partition's leader refuse a write that a later decision has outdated. Pure; it lives only in memory.
//
// The writers order their decisions in some log of their own, and name positions in it (StampedFence). The leader keeps
// the highest position that any of them has demanded, the floor, and takes a batch only from a writer that has read so
// far. A new leader, or a restarted one, has lost the floor. It therefore begins a new term, and takes only batches
// that name it. A writer that hears of a new term first reads its log to the end, which lies beyond every lost floor.
#pragma once

#include <algorithm>
#include <cstdint>

#include "schema/ids.h"
#include "schema/request_stamp.h"

namespace sedge::node {

class WriteFence {
  public:
    enum class Verdict : std::uint8_t { admitted, other_term, below_floor };

    // A term lasts for one leadership of one log.
    struct Leadership {
        Epoch epoch;
        std::uint16_t life = 0;  // see Partition::life
        bool operator==(const Leadership&) const = default;
    };

    WriteFence(Leadership leadership, std::uint64_t random_bits)
        : leadership_(leadership), term_((random_bits >> 2U) + StampedFence::kUnknownTerm + 1) {}

    bool belongs_to(Leadership leadership) const { return leadership_ == leadership; }
    std::uint64_t term() const { return term_; }
    std::uint64_t floor() const { return floor_; }
    // Every batch that was admitted under a lower floor lies below this offset.
    Offset end_at_floor() const { return end_at_floor_; }

    // `end` is the end of the partition's log.
    void raise(std::uint64_t position, Offset end) {
        if (position <= floor_) return;
        floor_ = position;
        end_at_floor_ = end;
    }

    // The floor rises also for a batch that is refused, so that the refusal holds for its earlier attempts too.
    Verdict check(const StampedFence& batch, Offset end) {
        if (batch.term != StampedFence::kAnyTerm && batch.term != term_) return Verdict::other_term;
        newest_ = std::max(newest_, batch.valid_to);
        raise(batch.is_unannounced ? std::max(batch.needs, newest_) : batch.needs, end);
        const bool is_outdated = batch.term != StampedFence::kAnyTerm && batch.valid_to < floor_;
        return is_outdated ? Verdict::below_floor : Verdict::admitted;
    }

  private:
    const Leadership leadership_;
    const std::uint64_t term_;
    std::uint64_t floor_ = 0;
    std::uint64_t newest_ = 0;  // the highest position that a writer has read to
    Offset end_at_floor_;
};

}  // namespace sedge::node
