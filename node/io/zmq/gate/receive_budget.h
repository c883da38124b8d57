// Bounds the memory that libzmq holds for the connections of one port. libzmq itself counts only complete messages,
// whatever their size, and does not count the frames of a message that never ends. Pure.
//
// Each connection has `queued` cost (complete messages that the event loop has not taken) and `unfinished` cost.
// Invariants, in the unit of message_cost():
//  - Once the port's queued cost reaches its limit, a connection is read only while it is below its share. TCP then
//    holds its sender back, and other connections are still served.
//  - A connection whose unfinished cost exceeds the message limit is rejected. When the port's unfinished cost exceeds
//    its limit, connections are rejected until the rest fits.
//  - With Limits::turn_cost, large frames are read in the order in which they began, as many at a time as fit that.
//    A sender that stalls holds up no other.
//  - Beyond these limits a connection can hold kSmallCost and one read. Encrypted frames behind one with the size of a
//    PING are read until the queued cost is twice its limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "node/gateway/session/memory_share.h"
#include "node/io/zmq/gate/frame_scanner.h"

namespace sedge::node {

// Identifies a connection within its port. The numbers of accepted connections are never reused.
using ConnectionNumber = std::uint64_t;
// A port that dials has one connection at a time, always with this number.
inline constexpr ConnectionNumber kDialedConnection = 0;

class ReceiveBudget {
  public:
    struct Limits : FrameRules {
        std::uint64_t message_cost = 0;
        std::uint64_t queued_cost = 6u << 20;
        std::uint64_t unfinished_cost = 128u << 20;
        std::uint64_t turn_cost =
            0;  // 0: no turns. Otherwise the owner must ask again for a waiting connection now and then
        std::uint64_t turnless_cost = 0;         // turns begin at this unfinished cost of the port
        gateway::MemoryShare* memory = nullptr;  // while that is short, less is queued
    };
    static constexpr std::uint64_t kSmallCost = 64u << 10;
    // A message that has not grown by kSmallCost for this long has stalled.
    static constexpr std::uint64_t kStalledAfterMs = 2'000;

    // A connection that must be closed. It keeps its cost until on_closed().
    struct Rejection {
        ConnectionNumber connection;
        std::string_view reason;
    };

    explicit ReceiveBudget(Limits limits) : limits_(limits), memory_(limits.memory) {}

    void on_opened(ConnectionNumber number);
    // libzmq has dropped everything that it held for the connection.
    void on_closed(ConnectionNumber number);

    // How many bytes to read from an open connection now. After 0, ask again when any cost has been released.
    std::size_t allowance(ConnectionNumber number, std::uint64_t now_ms);
    // If the connection itself is rejected, libzmq must not get these bytes.
    [[nodiscard]] std::vector<Rejection> on_read(ConnectionNumber number, ByteView bytes, std::uint64_t now_ms);
    // The same for bytes that the caller has not seen: at most opaque_bytes().
    [[nodiscard]] std::vector<Rejection> on_skipped(ConnectionNumber number, std::size_t size, std::uint64_t now_ms);
    std::uint64_t opaque_bytes(ConnectionNumber number) const { return connections_.at(number).scanner.opaque_bytes(); }

    // The event loop has taken messages. The connection may be closed by now.
    void on_taken(ConnectionNumber number, std::uint64_t cost);
    // Under CURVE: libzmq has read `cost` of the queued frames, yet has no message for the event loop. Those frames
    // are parts of an unfinished message, or heartbeats; they count as unfinished until the next message is taken.
    [[nodiscard]] std::vector<Rejection> on_undelivered(ConnectionNumber number, std::uint64_t cost,
                                                        std::uint64_t now_ms);

    // Under CURVE: libzmq has discarded so many of the frames as heartbeats.
    void on_heartbeats(ConnectionNumber number, std::uint64_t pings);

    const FrameScanner& scanner(ConnectionNumber number) const { return connections_.at(number).scanner; }
    std::uint64_t queued_cost(ConnectionNumber number) const { return connections_.at(number).queued_cost; }
    // The sum of FrameScanner::announced_bytes().
    std::uint64_t announced_bytes() const { return announced_bytes_; }

  private:
    struct Connection {
        FrameScanner scanner;
        std::uint64_t queued_cost = 0;
        std::uint64_t undelivered_cost = 0;
        std::uint64_t progress_ms = 0;
        bool is_rejected = false;

        std::uint64_t unfinished_cost() const { return scanner.unfinished_cost() + undelivered_cost; }
    };

    template <class Scan>
    std::vector<Rejection> account(ConnectionNumber number, Scan scan, std::uint64_t now_ms);
    bool has_turn(ConnectionNumber number, std::uint64_t now_ms);
    void set_queued_cost(Connection& connection, std::uint64_t cost);
    std::vector<Rejection> enforce_limits(ConnectionNumber number, std::uint64_t cost, std::uint64_t now_ms);
    void reject_excess(std::vector<Rejection>& rejections, std::uint64_t now_ms);

    const Limits limits_;
    gateway::MemoryAccount memory_;
    std::map<ConnectionNumber, Connection> connections_;
    std::vector<ConnectionNumber> turns_;  // the senders of large frames
    std::size_t connections_with_queue_ = 0;
    std::uint64_t queued_cost_ = 0;
    std::uint64_t unfinished_cost_ = 0;
    std::uint64_t announced_bytes_ = 0;
};

}  // namespace sedge::node
