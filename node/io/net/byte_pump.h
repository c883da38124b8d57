// Moves bytes from one socket to another. Long runs of bytes that nobody needs to see are spliced, without a copy.
// Network thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>

#include "node/io/net/pump_buffers.h"
#include "node/io/net/stream_socket.h"
#include "schema/bytes.h"

namespace sedge::node {

// What the pumps of one port share.
struct PumpGroup {
    PumpBuffers& buffers;
    std::size_t backlog_bytes = 0;  // read into memory, but not yet accepted by the destination
};

class BytePump {
  public:
    // Each hook may call any method of the pump.
    struct Hooks {
        // How much to read now. 0 pauses the pump until resume().
        std::function<std::size_t()> allowance = [] { return SIZE_MAX; };
        // Sees the bytes before they are written. False drops them.
        std::function<bool(ByteView)> inspect = [](ByteView) { return true; };
        // How many of the next bytes `inspect` need not see.
        std::function<std::size_t()> opaque_bytes = [] { return std::size_t{0}; };
        // Replaces `inspect` for such bytes.
        std::function<bool(std::size_t)> count = [](std::size_t) { return true; };
        // The source has closed, and the backlog is written or discarded.
        std::function<void()> ended = [] {};
    };

    // The sockets and the group must live until stop().
    BytePump(StreamSocket& from, StreamSocket& to, PumpGroup& group, Hooks hooks);

    // Turn it on only before start(). A pump that reads ahead also reads while the destination is full, so the owner
    // must limit the backlog. Otherwise the backlog is at most one read.
    void set_reads_ahead(bool reads_ahead) { reads_ahead_ = reads_ahead; }
    bool reads_ahead() const { return reads_ahead_; }

    // Pending handlers keep `owner` alive, which must in turn keep the pump alive.
    void start(std::weak_ptr<void> owner);
    void resume() { wait_for_input(); }
    // For `inspect`, in the place of the bytes that it drops. A piece with an owner is not copied, and does not count
    // in the group's backlog.
    void forward(std::span<const SharedBytes> pieces);
    // Reads no more, but still writes the backlog. Calls `ended` afterwards.
    void finish();
    // Drops the backlog and all further bytes. A failed write has the same effect.
    void discard_output();
    // No hook is called again.
    void stop();

    std::size_t backlog_bytes() const { return backlog_bytes_ + (pipe_ ? pipe_->size() : 0); }
    // In total, that the destination has accepted.
    std::uint64_t written_bytes() const { return written_bytes_; }

  private:
    struct Piece {
        SharedBytes bytes;
        bool is_copy = false;
    };

    void wait_for_input();
    void read();
    bool splice(std::size_t max_bytes);
    void drain_pipe();
    void copy(std::size_t max_bytes);
    void wait_for_output();
    void write_backlog();
    template <class Pieces, class BytesOf>
    std::size_t write(const Pieces& pieces, BytesOf bytes_of);
    void drop_from_backlog(std::size_t bytes);
    void end_if_done();

    StreamSocket& from_;
    StreamSocket& to_;
    PumpGroup& group_;
    const Hooks hooks_;
    std::weak_ptr<void> owner_;
    std::deque<Piece> backlog_;
    std::size_t backlog_bytes_ = 0;
    std::uint64_t written_bytes_ = 0;
    std::unique_ptr<Pipe> pipe_;  // borrowed while it holds bytes; `backlog_` is then empty
    bool has_spliced_ = false;    // at the last read
    bool reads_ahead_ = false;
    bool is_running_ = false;
    bool is_source_open_ = true;
    bool is_discarding_ = false;
    bool waits_for_input_ = false;
    bool waits_for_output_ = false;
};

}  // namespace sedge::node
