// Follows what one connection sends, in ZMTP 2 or 3 without encryption (ZeroMQ RFC 15 and 23), only so far as to tell how much memory libzmq
// takes for it, and to keep from libzmq what it would hold uncounted. Keeps none of the bytes. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "schema/bytes.h"

namespace sedge::node {

class ZmtpMeter {
  public:
    // What a frame may cost beside its bytes: libzmq reads 8 KB at a time, and a small frame keeps the buffer that it came in.
    static constexpr std::uint64_t kFrameCostBytes = 8'704;
    // Also of the handshake, which libzmq keeps as long as the connection.
    static constexpr std::uint64_t kMaxCommandBytes = 2'048;

    // The bytes of the next read. Returns the cost of the messages that end in them.
    // An identity that they claim is made unreadable, so that libzmq gives the connection one of its own: it never closes one whose identity
    // another has taken, and asserts that nobody has claimed the one that it gives next.
    std::uint64_t on_read(MutableBytes bytes);
    // The cost of the message that has not ended.
    std::uint64_t unfinished_bytes() const { return unfinished_bytes_; }
    // Of the frame that is being read. libzmq allocates all of it when its header has come.
    std::uint64_t announced_bytes() const { return expected_ == Expected::body ? body_bytes_ : 0; }
    bool is_in_handshake() const { return frame_ == Frame::handshake; }
    // For good: another protocol, a frame above its limit, a subscription, or an identity in ZMTP 2, where it cannot be hidden.
    bool is_refused() const { return expected_ == Expected::nothing; }

  private:
    enum class Expected : std::uint8_t { greeting, flags, size, body, nothing };
    enum class Frame : std::uint8_t { handshake, command, part, last_part };
    void on_greeting(std::uint8_t byte);
    void on_flags(std::uint8_t byte);
    void on_size(std::uint8_t byte);
    std::size_t on_body(MutableBytes bytes);  // returns how many belong to it
    void hide_identity(MutableBytes bytes);

    Expected expected_ = Expected::greeting;
    Frame frame_ = Frame::handshake;    // later ones are commands until their flags say otherwise
    bool is_version_2_ = false;
    std::size_t greeted_bytes_ = 0;
    std::size_t identity_letters_ = 0;  // of that word, with which the handshake ends so far
    int size_bytes_left_ = 0;
    std::uint64_t body_bytes_ = 0, body_bytes_read_ = 0;
    std::uint64_t unfinished_bytes_ = 0;
};

}  // namespace sedge::node
