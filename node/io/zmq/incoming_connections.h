// The connections that others make to a ROUTER of ours: how many there may be, and how much of what they send libzmq may hold.
// Event loop only.
#pragma once

#include <zmq.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "node/io/zmq/receive_budget.h"
#include "node/io/zmq/zmq_message.h"

namespace sedge::node {

class IncomingConnections {
  public:
    // More than `max_connections` have to wait, in the kernel.
    IncomingConnections(std::size_t max_connections, ReceiveBudget::Limits received);

    // Before the socket is bound: its monitor, which tells at least who was accepted and who is gone, and the descriptor that it is to listen on.
    // Both stay the caller's.
    void begin(void* monitor, int listen_fd);
    // Notes who came and went, and holds new ones off at the limit.
    void watch();

    // A message was received; `identity` is the frame that a ROUTER puts before it.
    void on_taken(zmq_msg_t* identity, const ZmqInbound& message);
    // The socket was asked, and had no message.
    void on_drained();

    struct Statistics {
        std::size_t open = 0;
        std::uint64_t accepted = 0, handshakes_failed = 0;
        std::uint64_t cut_off = 0;  // by the budget
        bool is_holding = false;    // of new ones
    };
    Statistics statistics() const;

  private:
    void report_taken();
    void log_cuts();

    const std::size_t max_connections_;
    const std::shared_ptr<ReceiveBudget> budget_;  // with libzmq's thread
    void* monitor_ = nullptr;
    int listen_fd_ = -1;
    std::set<int> connections_;  // their descriptors
    std::string last_sender_;
    int last_fd_ = -1;
    std::uint64_t unreported_bytes_ = 0;  // taken from that one
    std::uint64_t logged_cuts_ = 0, next_log_ms_ = 0;
    Statistics counts_;
};

}  // namespace sedge::node
