// The two directions of a Kafka connection, in which each message follows its length as a 32-bit integer. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "node/gateway/kafka/kafka_limits.h"
#include "schema/bytes.h"

namespace sedge::gateway::kafka {

// The socket reads straight into it. A frame that exceeds the small buffer gets memory of its own, and is handed on
// without a copy.
class FrameInput {
  public:
    // What the next frame claims as its length, once that has arrived.
    std::optional<std::int64_t> next_size() const;
    // True if the next frame cannot be read before make_room().
    bool needs_room() const;
    void make_room();

    // Where the next bytes go; empty if there is no room. It stays valid until on_filled().
    MutableBytes space();
    void on_filled(std::size_t bytes);

    bool has_frame() const;
    // Both require has_frame(). The frame is without its length.
    ByteView frame() const;
    Buffer take_frame();

    bool is_inside_frame() const { return !has_frame() && (!large_.empty() || begin_ < end_); }
    // A small frame belongs to the fixed cost of a connection.
    std::size_t buffered_bytes() const { return large_.size() > kafka_limits::kSmallBytes ? large_.size() : 0; }

  private:
    static constexpr std::size_t kLengthBytes = 4, kSmallBufferBytes = 4U << 10;

    Buffer small_ = Buffer(kSmallBufferBytes);
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
    Buffer large_;
    std::size_t large_filled_ = 0;
    bool is_lent_ = false;  // between space() and on_filled()
};

class FrameOutput {
  public:
    void push(Buffer frame);
    // The next bytes to write. They stay valid until on_written().
    ByteView front() const { return frames_.empty() ? ByteView() : ByteView(frames_.front()).subspan(written_); }
    void on_written(std::size_t bytes);
    std::size_t buffered_bytes() const { return bytes_; }

  private:
    std::deque<Buffer> frames_;
    std::size_t written_ = 0;  // of the first one
    std::size_t bytes_ = 0;
};

}  // namespace sedge::gateway::kafka
