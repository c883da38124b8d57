// Follows what one connection sends, in ZMTP 2 or 3 without encryption (ZeroMQ RFC 15 and 23), only so far as to tell how much memory libzmq
// takes for it. Keeps none of the bytes. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "schema/bytes.h"

namespace sedge::node {

class ZmtpMeter {
  public:
    // What libzmq keeps beside the bytes: a place in a queue for each frame, and a buffer for each read that a frame begins in.
    static constexpr std::uint64_t kFrameCostBytes = 64, kReadCostBytes = 4096;
    // Of a command, and of the first frame, which holds the identity: libzmq keeps that as long as the connection.
    static constexpr std::uint64_t kMaxCommandBytes = 2048;

    // The bytes of the next read. Returns the cost of the messages that end in them.
    std::uint64_t on_read(ByteView bytes);
    // The cost of the message that has not ended.
    std::uint64_t unfinished_bytes() const { return unfinished_bytes_; }
    // For good: it is another protocol, or a frame is above its limit.
    bool is_refused() const { return expected_ == Expected::nothing; }

  private:
    enum class Expected : std::uint8_t { greeting, flags, size, body, nothing };
    void on_greeting(std::uint8_t byte);
    void on_flags(std::uint8_t byte);
    void on_size(std::uint8_t byte);

    Expected expected_ = Expected::greeting;
    std::size_t greeted_bytes_ = 0;
    bool is_version_2_ = false;
    bool is_first_frame_ = true;
    bool more_follows_ = false;
    std::uint64_t max_body_bytes_ = 0;
    int size_bytes_left_ = 0;
    std::uint64_t body_bytes_left_ = 0;
    std::uint64_t unfinished_bytes_ = 0;
};

}  // namespace sedge::node
