// Counts the message frames that a peer's machine has received through one connection of a gate: those whose bytes its
// TCP has acknowledged, or that are in its unix socket's buffer. The count may be too low, but never too high.
// For a socket that only sends. Network thread only.
#pragma once

#include <asio/steady_timer.hpp>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "node/io/net/byte_pump.h"
#include "node/io/zmq/gate/frame_scanner.h"

namespace sedge::node {

// Must be owned by a shared_ptr.
class DeliveryMeter : public std::enable_shared_from_this<DeliveryMeter> {
  public:
    // `output` writes to `outer`; both must live until stop(). `on_progress` is called when the count has grown.
    DeliveryMeter(StreamSocket& outer, const BytePump& output, std::function<void()> on_progress);

    // Any thread may read the count.
    std::shared_ptr<const std::atomic<std::uint64_t>> delivered_frames() const { return delivered_frames_; }

    // The meter must see all bytes of the connection, in both directions.
    void on_greetings(ByteView received, ByteView sent);  // exchanged before the pumps started
    void on_input(ByteView bytes);
    void on_output(ByteView bytes);
    // So many frames from the peer were subscriptions, and so no PINGs.
    void on_subscriptions(std::uint64_t frames);
    // Takes the final count. Call it before `outer` is closed.
    void stop();

  private:
    // So many frames end within the pump's first `bytes`.
    struct Mark {
        std::uint64_t bytes;
        std::uint64_t frames;
    };

    void scan_output(ByteView bytes);
    void add_mark();
    void schedule(std::chrono::milliseconds delay);
    bool measure();

    StreamSocket& outer_;
    const BytePump& pump_;
    const std::function<void()> on_progress_;
    const bool is_unix_socket_;
    const std::shared_ptr<std::atomic<std::uint64_t>> delivered_frames_;
    asio::steady_timer timer_;
    FrameScanner input_;
    FrameScanner output_;
    std::size_t input_prefix_left_bytes_;
    std::size_t output_prefix_left_bytes_;
    std::uint64_t pumped_bytes_ = 0;
    std::uint64_t subscription_frames_ = 0;
    std::deque<Mark> marks_;
    bool is_scheduled_ = false;
    bool is_stopped_ = false;
};

}  // namespace sedge::node
