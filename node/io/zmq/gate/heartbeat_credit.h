// Tells the heartbeats of one CURVE connection from the parts of a message that never ends. Pure.
//
// The gate cannot see which an encrypted frame is, and charges both. But libzmq discards a PING and answers it with a
// PONG, so each outgoing frame of a PONG's size proves that one charged frame is gone. Two kinds of them prove nothing:
//  - A frame of that size which the node has sent itself.
//  - The PONG for a PING whose charge ReceiveBudget::on_taken() has cleared already. A peer could keep such PONGs in
//    the inner socket by not reading, so credit pauses after each message until the gate has found that socket empty.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

namespace sedge::node {

class HeartbeatCredit {
  public:
    void on_lookalike_sent() { ++lookalikes_; }
    void on_message_taken() { is_paused_ = true; }
    bool is_paused() const { return is_paused_; }
    void on_output_drained() { is_paused_ = false; }

    // `pong_sized_frames` have passed since the connection opened. Returns how many more PINGs they prove.
    std::uint64_t take(std::uint64_t pong_sized_frames) {
        const std::uint64_t frames = pong_sized_frames - std::exchange(counted_frames_, pong_sized_frames);
        const std::uint64_t own = std::min(frames, lookalikes_);
        lookalikes_ -= own;
        return is_paused_ ? 0 : frames - own;
    }

  private:
    std::uint64_t counted_frames_ = 0;
    std::uint64_t lookalikes_ = 0;  // sent, but not seen yet
    bool is_paused_ = false;
};

}  // namespace sedge::node
