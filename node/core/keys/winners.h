// The winning write of each key in one log of a topic that is linked both ways. It follows from the log's committed
// records alone, so every replica and every start finds the same.
//
// A write outranks the winner that its mesh had before it, whatever the clocks say. A key is unsettled while its last
// record is not its winner, or does not state the rank that the winner has gained in that way.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "node/core/keys/key_map.h"
#include "node/core/keys/record_walk.h"
#include "schema/keys/write_rank.h"

namespace sedge::node {

class Winners {
  public:
    Winners(KeyMap empty, std::string_view own_mesh_id) : places_(std::move(empty)), own_mesh_(mesh_tag(own_mesh_id)) {}

    // Takes the log's batches in their order, each before its records.
    void on_batch(const BatchHeader& header, ByteView batch);
    void add(const WalkedRecord& next);
    // The rank that a repeat must state, by the offset of the winner's record.
    const std::map<Offset, WriteRank>& unsettled() const { return unsettled_; }
    // Every winner from another mesh needs a repeat.
    void unsettle_copies();
    // This winner's record is gone, or cannot be repeated.
    void give_up(Offset winner) { unsettled_.erase(winner); }
    // The offsets of the writes that have arrived and lost since the last call.
    std::vector<Offset> take_overridden() { return std::exchange(overridden_, {}); }
    std::size_t bytes() const;

  private:
    struct Winner {
        WriteRank rank;
        Offset offset;
        std::uint32_t checksum = 0;
        Epoch epoch;          // at its origin; 0: unknown
        bool is_own = false;  // its record was first stored in this mesh
    };

    KeyMap places_;  // each key's index in `winners_`, as an offset
    std::deque<Winner> winners_;
    std::map<Offset, WriteRank> unsettled_;
    std::vector<Offset> overridden_;
    std::map<std::uint64_t, std::set<TopicId>> cursors_;       // by the mesh_tag() of their sources
    std::map<std::uint64_t, std::set<std::uint64_t>> meshes_;  // the mesh_tag()s, by source_tag()
    const std::uint64_t own_mesh_;
    bool has_own_ = false;     // any record
    bool is_relayed_ = false;  // the batch at hand has come through another mesh
    Epoch origin_epoch_;       // of that batch
};

}  // namespace sedge::node
