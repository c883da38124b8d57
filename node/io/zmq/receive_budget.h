// Bounds what libzmq holds of all that comes to one ROUTER. By itself it counts whole messages only, of whatever size, and the frames of one that
// never ends not at all. So it asks here before each read, and tells what it got (zmq_hooks). All sizes are costs, as ZmtpMeter counts them.
//
// Invariant: once `queued_bytes` of whole messages wait for the event loop, a connection is read only while it has less than its share, so TCP
// holds its sender back and others are served meanwhile. Messages that are not whole take `unfinished_bytes`; beyond it connections are cut off.
// Beside both, each connection may have kSmallBytes and one read.
//
// Any thread: libzmq's reads, the event loop takes.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <vector>

#include "node/io/zmq/zmtp_meter.h"

namespace sedge::node {

class ReceiveBudget {
  public:
    struct Limits {
        std::uint64_t message_bytes;  // no message that anybody needs is larger
        std::uint64_t queued_bytes = 6u << 20;
        std::uint64_t unfinished_bytes = 128u << 20;
    };
    static constexpr std::uint64_t kSmallBytes = 64u << 10;
    static constexpr std::uint64_t kHaltedAfterMs = 2'000;  // a message that has not grown by kSmallBytes for so long

    explicit ReceiveBudget(Limits limits) : limits_(limits) {}

    // Nobody reads a link that this node has made: it is cut off if a message comes over it.
    enum class Origin : std::uint8_t { accepted, dialled };
    void on_opened(int fd, Origin origin);
    void on_closed(int fd);

    // Descriptors that were not opened here are always read. `read_little`: kSmallBytes at most.
    enum class Verdict : std::uint8_t { read, read_little, wait, cut_off };
    Verdict before_read(int fd, std::uint64_t now_ms);
    // Returns whom to hang up on. If that is `fd`, libzmq must not see these bytes.
    [[nodiscard]] std::vector<int> on_read(int fd, MutableBytes bytes, std::uint64_t now_ms);

    // Messages that had come over `fd` wait no more; -1: it is not known over which.
    void on_taken(int fd, std::uint64_t bytes);
    // None waits. That also settles what libzmq has dropped without a word.
    void on_drained();

    std::uint64_t announced_bytes() const;  // see ZmtpMeter; of all connections
    std::uint64_t connections_cut_off() const;

  private:
    struct Connection {
        Origin origin;
        ZmtpMeter meter = {};
        std::uint64_t progress_ms = 0;
        bool is_cut_off = false;
    };
    Verdict verdict_on(int fd, const Connection& connection) const;
    void add_those_in_excess(std::vector<int>& cut_off, std::uint64_t now_ms);

    const Limits limits_;
    mutable std::mutex mutex_;
    std::map<int, Connection> connections_;   // by descriptor
    std::map<int, std::uint64_t> queued_by_;  // those of them that have messages waiting
    std::uint64_t queued_bytes_ = 0;
    std::uint64_t left_behind_bytes_ = 0;     // of these, by connections that are closed
    std::uint64_t unfinished_bytes_ = 0;      // also of those that are cut off, until libzmq has closed them
    std::uint64_t announced_bytes_ = 0;
    std::uint64_t connections_cut_off_ = 0;
};

}  // namespace sedge::node
