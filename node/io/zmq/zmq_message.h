// Frames of zmq messages that the core may read, patch and keep; and frames of ours that zmq may send without a copy.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>
#include <zmq.hpp>

#include "node/core/broker.h"
#include "schema/limits.h"

namespace sedge::node {

// One received message. Reused for every message: clear() makes it empty again. Event loop only.
class ZmqInbound : public InboundMessage {
  public:
    ZmqInbound() = default;
    ZmqInbound(const ZmqInbound&) = delete;
    ZmqInbound& operator=(const ZmqInbound&) = delete;

    std::size_t frames() const override { return count_; }
    MutableBytes bytes(std::size_t frame) override { return views_[frame]; }
    // Frames up to kCopyBytes are copied: libzmq receives small frames in blocks of 8 KB, and a kept frame of 100 bytes would
    // keep its whole block. bytes(frame) is then the copy: ask for it again, or share before patching.
    SharedBytes share(std::size_t frame) override;

    static constexpr std::size_t kCopyBytes = 8192;

    void clear();
    // Where the next frame is to be received; committed by accept(). Requires frames() < limits::kMaxFramesPerMessage.
    zmq::message_t& next_slot() { return frames_[count_]; }
    void accept();
    std::size_t total_bytes() const { return total_bytes_; }
    bool is_from_req_socket() const;

    // Before any frame is shared: removes the first frames, or gives one frame a copy of other bytes.
    void drop_front(std::size_t frames);
    void replace(std::size_t frame, ByteView bytes);
    // Likewise: gives the first frame, behind its `kept_bytes`, the first of these. The others follow it, and then no frame may do so yet.
    // False if they do not fit.
    bool expand(const std::vector<ByteView>& frames, std::size_t kept_bytes = 0);

  private:
    std::array<zmq::message_t, limits::kMaxFramesPerMessage> frames_;
    std::array<MutableBytes, limits::kMaxFramesPerMessage> views_;
    std::array<SharedBytes, limits::kMaxFramesPerMessage> shared_;
    std::size_t count_ = 0;
    std::size_t total_bytes_ = 0;
};

// The functions below never block.

// Frames that were taken from a socket before their turn.
using FrameQueue = std::deque<zmq::message_t>;

// False if no frame is waiting. The frames in `ahead` come first.
bool receive_frame(zmq::socket_t& socket, zmq::message_t& frame, FrameQueue* ahead = nullptr);

enum class Received : std::uint8_t { nothing, message, too_many_frames };
struct MessageSize {
    std::size_t bytes = 0, frames = 0;
};
// Receives the next message, or the rest of the current one, and returns its full size: no frames if none is waiting.
// `message` keeps the first limits::kMaxFramesPerMessage frames.
MessageSize receive_message(zmq::socket_t& socket, ZmqInbound& message, FrameQueue* ahead = nullptr);

// Sends a header and a body as one message; false if the socket's queue is full. The body, and with `share_header` the
// header, are sent without a copy. `receipt` is released, on any thread, once libzmq is done with those frames.
bool send_message(zmq::socket_t& socket, Buffer header, bool share_header, std::vector<SharedBytes> body,
                  const std::shared_ptr<void>& receipt);

}  // namespace sedge::node
