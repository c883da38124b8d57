// Where this incarnation stands between startup and shutdown. StartupFencing, EpochKeeper and the Broker change it; the
// other parts hold a const reference.
#pragma once

#include <cassert>
#include <cstdint>

#include "schema/ids.h"

namespace sedge::node {

class Lifecycle {
  public:
    // The stages of startup fencing.
    enum class Stage : std::uint8_t {
        alone,     // no other node is known, so there is nobody to check with
        checking,  // the peers are reporting what they know of this node and its disk; see check_in.h
        claiming,  // the node's register is being set to this incarnation
        renewing,  // the register is set, and an older disk waits for capacity to store its new ids
        admitted,
    };

    Stage stage() const { return stage_; }
    std::uint64_t started_ms() const { return started_ms_; }
    bool is_shutting_down() const { return is_shutting_down_; }
    // False while the logs may lack records that the mesh believes them to have.
    bool may_replicate() const { return stage_ == Stage::alone || stage_ == Stage::admitted; }
    // False while another process may be running as this node. The two would receive each other's responses.
    bool may_gossip() const { return stage_ != Stage::checking || is_announced_; }
    // True once the peers have had time to report all topics.
    bool knows_topics() const { return knows_topics_; }
    // True if a topic that this node does not know does not exist.
    bool knows_all_topics() const { return may_replicate() && knows_topics_; }
    // The leader epoch of the partitions without a register.
    Epoch epoch() const { return epoch_; }

    void start(std::uint64_t now_ms) { started_ms_ = now_ms; }
    void begin_shutdown() { is_shutting_down_ = true; }

    // `is_announced`: the peers know this incarnation already.
    void begin_checking(bool is_announced) {
        assert(stage_ == Stage::alone || stage_ == Stage::claiming || stage_ == Stage::admitted);
        stage_ = Stage::checking;
        is_announced_ = is_announced;
        knows_topics_ = false;
    }
    // The check has found no peer.
    void stay_alone() {
        assert(stage_ == Stage::checking);
        stage_ = Stage::alone;
        is_announced_ = knows_topics_ = true;
    }
    void announce() { is_announced_ = true; }
    void advance_to(Stage next) {
        assert(stage_ != Stage::alone && next >= stage_);
        stage_ = next;
    }
    void on_topics_known() { knows_topics_ = true; }
    void raise_epoch(Epoch next) {
        assert(next >= epoch_);
        epoch_ = next;
    }

  private:
    Stage stage_ = Stage::alone;
    bool is_announced_ = true;
    bool knows_topics_ = true;
    bool is_shutting_down_ = false;
    Epoch epoch_;
    std::uint64_t started_ms_ = 0;  // monotonic
};

}  // namespace sedge::node
