// Copies bytes from one socket to another. Network thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>

#include "node/io/net/stream_socket.h"
#include "schema/bytes.h"

namespace sedge::node {

// The memory that the pumps of one port share. An idle pump holds none.
struct PumpMemory {
    static constexpr std::size_t kReadBytes = 256u << 10;

    // Not initialised, so that only the pages in use become resident.
    std::unique_ptr<std::byte[]> scratch = std::make_unique_for_overwrite<std::byte[]>(kReadBytes);
    std::size_t backlog_bytes = 0;  // read, but not yet accepted by the destination
};

class BytePump {
  public:
    // Each hook may call any method of the pump.
    struct Hooks {
        // How much to read now. 0 pauses the pump until resume().
        std::function<std::size_t()> allowance = [] { return PumpMemory::kReadBytes; };
        // Sees all bytes before they are written. False drops them.
        std::function<bool(ByteView)> inspect = [](ByteView) { return true; };
        // The source has closed, and the backlog is written or discarded.
        std::function<void()> ended = [] {};
    };

    // The sockets and the memory must live until stop(). With `reads_ahead` the pump also reads while the destination
    // is full, so the owner must limit the backlog; otherwise the backlog is at most one read.
    BytePump(StreamSocket& from, StreamSocket& to, PumpMemory& memory, Hooks hooks, bool reads_ahead = false);

    // Pending handlers keep `owner` alive, which must in turn keep the pump alive.
    void start(std::weak_ptr<void> owner);
    void resume() { wait_for_input(); }
    // Reads no more, but still writes the backlog. Calls `ended` afterwards.
    void finish();
    // Drops the backlog and all further bytes. A failed write has the same effect.
    void discard_output();
    // No hook is called again.
    void stop();

    std::size_t backlog_bytes() const { return backlog_bytes_; }

  private:
    void wait_for_input();
    void read();
    void forward(ByteView bytes);
    void wait_for_output();
    void write_backlog();
    std::size_t write(ByteView bytes);
    void end_if_done();

    StreamSocket& from_;
    StreamSocket& to_;
    PumpMemory& memory_;
    const Hooks hooks_;
    const bool reads_ahead_;
    std::weak_ptr<void> owner_;
    std::deque<Buffer> backlog_;
    std::size_t front_written_bytes_ = 0;
    std::size_t backlog_bytes_ = 0;
    bool is_running_ = false;
    bool is_source_open_ = true;
    bool is_discarding_ = false;
    bool waits_for_input_ = false;
    bool waits_for_output_ = false;
};

}  // namespace sedge::node
