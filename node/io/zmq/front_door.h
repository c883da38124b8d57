// The ROUTER socket that clients connect to. Event loop only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "node/core/base/effects.h"
#include "node/io/config/config_values.h"
#include "node/io/zmq/incoming_connections.h"
#include "node/io/net/listener.h"
#include "node/io/zmq/reply_ledger.h"
#include "node/io/zmq/zmq_message.h"
#include "schema/status.h"

namespace sedge::node {

struct FrontDoorOptions {
    HostPort listen;
    std::size_t max_connections = 1024;
    ReplyLedger::Limits replies;
    int handshake_timeout_ms = 5'000;
    int linger_ms = 2'000;  // at the end, for answers that are still on their way
};

class FrontDoor {
  public:
    // Takes the address; whoever connects waits in the kernel until serve(). invalid_config with one clear line when it cannot listen there.
    static Result<std::unique_ptr<FrontDoor>> open(const FrontDoorOptions& options);
    explicit FrontDoor(const FrontDoorOptions& options);  // for open(): does nothing yet
    // Lets them in: once, before anything below, when there is a loop to read what they send. Fails if zmq does.
    Status serve();
    ~FrontDoor();  // waits up to linger_ms for answers to leave
    FrontDoor(const FrontDoor&) = delete;
    FrontDoor& operator=(const FrontDoor&) = delete;

    const HostPort& address() const { return address_; }

    // The next message, without its routing id and envelope (reply_envelope.h); false if there is none now. Messages with too many frames are dropped in here.
    bool receive(ConnectionId& from, ZmqInbound& message);
    // Never blocks: an answer that cannot be queued is dropped and counted. False if its reply_bytes will not come back by
    // collect_taken(): it was dropped before it was booked, or it goes to a client that shares its connection with others.
    bool send(Send&& answer, std::uint64_t now_ms);

    using Taken = std::function<void(const ConnectionId&, std::size_t reply_bytes)>;
    void collect_taken(const Taken& taken) { ledger_.collect(taken); }
    // Now and then.
    void forget_idle(std::uint64_t now_ms, const Taken& taken) { ledger_.forget_idle(now_ms, taken); }

    // For the poll: after a wake-up, and before going to sleep, ask has_input(), since zmq's descriptor tells of changes only.
    int fd() const { return fd_; }
    bool has_input();
    int monitor_fd() const { return monitor_fd_; }
    // When monitor_fd() is readable, and now and then.
    void watch_connections() { incoming_.watch(); }

    struct Statistics {
        std::uint64_t messages_received = 0, bytes_received = 0, answers_sent = 0, bytes_sent = 0;
        std::uint64_t dropped_too_many_frames = 0;  // messages
        std::uint64_t dropped_unroutable = 0;       // answers to clients that are gone
        std::uint64_t dropped_unread = 0;           // answers to clients that do not read
        std::size_t unread_bytes = 0;
        IncomingConnections::Statistics incoming = {};
    };
    Statistics statistics() const;

  private:
    bool send_frames(std::span<const std::string_view> address, Send& answer, const std::shared_ptr<void>& receipt);
    bool book_and_send(const ConnectionId& account, std::size_t reply_bytes, std::span<const std::string_view> address, Send& answer,
                       std::uint64_t now_ms);
    void reject_undecodable(const ConnectionId& from);

    const FrontDoorOptions options_;
    ReplyLedger ledger_;
    std::optional<Listener> listener_;  // until serve()
    HostPort address_;
    void* context_ = nullptr;
    void* socket_ = nullptr;
    void* monitor_ = nullptr;
    int fd_ = -1;
    int monitor_fd_ = -1;
    bool was_empty_ = false;  // when the socket was last used: then the descriptor tells of what has come since
    std::uint64_t last_send_ms_ = 0;
    zmq_msg_t routing_id_;
    IncomingConnections incoming_;
    Statistics counts_;
};

}  // namespace sedge::node
