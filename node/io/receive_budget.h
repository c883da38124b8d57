// Bounds what libzmq holds of all that comes to one ROUTER. By itself it counts whole messages only, of whatever size, and the frames of one that
// never ends not at all. So it asks here before each read, and tells what it got (zmq_hooks).
//
// Invariant: whole messages that wait for the event loop take about `queued_bytes`, and kQueuedAtMost times that whatever clients do; beyond it
// connections are not read, so TCP holds their senders back. Messages that are not whole take `unfinished_bytes`; beyond it connections are cut off.
//
// For libzmq's thread, unless it says otherwise. No system calls.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>

#include "node/io/zmtp_meter.h"

namespace sedge::node {

class ReceiveBudget {
  public:
    struct Limits {
        std::uint64_t message_bytes;  // no message that anybody needs is larger
        std::uint64_t queued_bytes = 4u << 20;
        std::uint64_t unfinished_bytes = 128u << 20;
    };
    static constexpr std::uint64_t kQueuedAtMost = 8;
    static constexpr std::uint64_t kSmallBytes = 64u << 10;  // who has less is not made to wait for the sake of others, nor cut off
    static constexpr std::uint64_t kHaltedAfterMs = 500;

    // `hang_up` has libzmq notice a connection that is cut off, though nothing comes over it.
    ReceiveBudget(Limits limits, std::function<void(int fd)> hang_up);

    void on_opened(int fd) { connections_.try_emplace(fd); }
    void on_closed(int fd);

    // Descriptors that were not opened here are always read.
    enum class Verdict : std::uint8_t { read, wait, cut_off };
    Verdict before_read(int fd, std::uint64_t now_ms);
    // False: it is cut off, and libzmq must not see these bytes.
    bool on_read(int fd, ByteView bytes, std::uint64_t now_ms);

    // Any thread. No message waits any more. Counting from there needs no word of each one that is taken, or that libzmq drops.
    void on_drained() { drains_.fetch_add(1, std::memory_order_relaxed); }
    // Any thread. How many connections so far.
    std::uint64_t cut_off() const { return cut_off_.load(std::memory_order_relaxed); }

  private:
    struct Queued {
        void forget_before(std::uint64_t drain) {
            if (since_drain != drain) *this = {drain, 0};
        }
        std::uint64_t since_drain = 0;
        std::uint64_t bytes = 0;
    };
    struct Connection {
        ZmtpMeter meter;
        Queued queued;
        std::uint64_t last_ready_ms = 0;
        bool is_cut_off = false;
    };
    void cut_off(int fd, Connection& connection);
    void bound_unfinished(std::uint64_t now_ms);

    const Limits limits_;
    const std::function<void(int)> hang_up_;
    std::map<int, Connection> connections_;  // by descriptor
    Queued queued_;
    std::uint64_t unfinished_bytes_ = 0;  // also of those that are cut off, until libzmq has closed them
    std::atomic<std::uint64_t> drains_{0}, cut_off_{0};
};

}  // namespace sedge::node
