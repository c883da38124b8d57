// Takes the large frames of one plain connection past libzmq, which would copy them into the unix socket. libzmq gets
// an empty frame for each, and the gate writes the real one in its place.
//
// A placeholder is found by its number among the connection's frames, never by its content. lend() must therefore see
// every message that libzmq accepts for the connection, before libzmq does.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <vector>

#include "node/io/zmq/gate/frame_scanner.h"
#include "schema/bytes.h"

namespace sedge::node {

class LentFrames {
  public:
    // libzmq gathers smaller frames into one write.
    static constexpr std::size_t kLeastBytes = 8U << 10;

    // --- For the event loop ---
    // The next message has `leading_frames` and then `body`, whose large frames become empty. `receipt` lives until
    // the kernel has taken them, or the connection has closed.
    void lend(std::size_t leading_frames, std::vector<SharedBytes>& body, const std::shared_ptr<void>& receipt);

    // --- For the network thread ---
    // False if the output that has been read so far holds no placeholder.
    bool has_loans();
    // Passes libzmq's next bytes to `scanner`, and appends what the peer must get to `pieces`. Those without an owner
    // lie in `output`. False if a placeholder is not where it should be; the connection is then of no use.
    bool restore(ByteView output, FrameScanner& scanner, std::vector<SharedBytes>& pieces);
    // Drops all loans, and those to come.
    void close();

  private:
    struct Loan {
        std::uint64_t frame = 0;
        std::array<std::byte, 9> header{};  // the flags and a size of 64 bits
        SharedBytes bytes;
        std::shared_ptr<void> receipt;
    };

    std::uint64_t sent_frames_ = 0;  // the event loop's own

    std::mutex mutex_;
    std::deque<std::shared_ptr<Loan>> new_loans_;
    bool is_closed_ = false;

    // The network thread's own.
    std::deque<std::shared_ptr<Loan>> loans_;
    bool is_in_placeholder_ = false;  // between its flags and its size
};

}  // namespace sedge::node
