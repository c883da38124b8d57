// Which leader's epoch wrote which offsets of a log: the whole history of who led, in a few lines.
//
// Two logs agree up to the point where their lineages part (KIP-101, KIP-279): a follower truncates to that point before it takes
// anything from a new leader.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "schema/ids.h"
#include "schema/request.h"

namespace sedge::node {

class Lineage {
  public:
    struct Step {
        Epoch epoch;
        Offset first;  // of the records written in this epoch
        bool operator==(const Step&) const = default;
    };

    // Of a log without replicas that a release before 0.5 has stored. Only the epoch of its last record is known: a step of
    // epoch 0 stands for all before it.
    static Lineage of_unreplicated(Offset start, Offset end, Epoch last_epoch);

    // A batch of `epoch` was appended at `offset`. Requires epochs and offsets that never go back.
    void on_append(Epoch epoch, Offset offset);
    // The same for a log without replicas, which begins at `start`. A step of epoch 0 takes the place of all but its newest epochs.
    void on_unreplicated_append(Epoch epoch, Offset offset, Offset start);
    // Everything from `end` on was cut off.
    void truncate(Offset end);
    // Everything below `start` is gone; the epoch that holds `start` stays.
    void forget_below(Offset start);

    std::span<const Step> steps() const { return steps_; }
    std::optional<Epoch> last_epoch() const;
    // The epoch that wrote `offset`; nullopt below the first step. Requires that the log reaches beyond `offset`.
    std::optional<Epoch> epoch_of(Offset offset) const;
    // Where the first epoch after that of `offset` begins; the highest offset if there is none.
    Offset epoch_end(Offset offset) const;

    // What a reader at `offset` should know: the last epochs below it. Empty if the one before `offset` is not known.
    std::vector<EpochEnd> ends_below(Offset offset) const;

    // From steps in rising order; nullopt otherwise (they may come from a disk or a peer).
    static std::optional<Lineage> from_steps(std::vector<Step> steps);
    bool operator==(const Lineage&) const = default;

  private:
    std::vector<Step> steps_;  // epochs and offsets strictly rising
};

// The end of what two logs share: `mine` up to `my_end`, `theirs` up to `their_end`. They share an epoch's records because one
// leader wrote them, once (an offset is never assigned twice within an epoch). Epoch 0 stands for unknown epochs, and proves nothing.
Offset common_end(const Lineage& mine, Offset my_end, const Lineage& theirs, Offset their_end);
// The same, also for a follower that has copied a part of what the leader wrote without replicas.
Offset common_end_with_leader(const Lineage& follower, Offset follower_end, const Lineage& leader, Offset leader_end);
// The same for a reader, which must know an epoch.
Offset common_end_with_reader(const KnownLog& reader, const Lineage& leader, Offset leader_end);

}  // namespace sedge::node
