// The ROUTER socket that serves Sedge's own protocol to clients. Event loop only.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/io/config/config_values.h"
#include "node/io/net/client_port.h"
#include "node/io/net/socket_file.h"
#include "node/io/zmq/listening_socket.h"
#include "node/io/zmq/reply_ledger.h"
#include "schema/status.h"

namespace sedge::node {

struct ClientListenerOptions {
    HostPort listen;
    bool serves_loopback = false;  // see Listener::open_loopback()
    std::string ipc_path;          // a unix socket beside the TCP port; empty: none
    std::size_t max_connections = 1024;
    ReplyLedger::Limits replies;
    std::uint64_t max_unfinished_bytes = ReceiveBudget::Limits{}.unfinished_cost;  // of requests that are arriving
    // Three round trips of a slow line whose queue is full. A full port evicts stalled handshakes much sooner.
    int handshake_timeout_ms = 30'000;
    int linger_ms = 2'000;  // at the end, for responses that are still queued
    SocketSecurity security;
    Admission admission;  // the listener sets `zap`
};

class ClientListener final : public ClientPort {
  public:
    // Fails with invalid_config and one clear line if it cannot listen. Clients can connect at once, but their
    // handshake starts only when the event loop runs.
    static Result<std::unique_ptr<ClientListener>> open(NetworkThread& network, const ClientListenerOptions& options);
    // For open(); may throw.
    ClientListener(NetworkThread& network, const ClientListenerOptions& options, Listener listener);

    const HostPort& address() const { return address_; }

    // Removes the envelope (reply_envelope.h), and drops messages with too many frames.
    bool receive(Request& request) override;
    void release_request() override { message_.clear(); }
    // Also returns false for a client behind a proxy, which shares its connection's budget with others.
    bool send(Send&& answer, std::uint64_t now_ms) override;
    void collect_taken(const Taken& taken) override { ledger_.collect(taken); }
    // Also disconnects the clients that keep the budget of responses used up and do not read.
    void forget_idle(std::uint64_t now_ms, const Taken& taken) override;

    int fd() const override { return router_.fd(); }
    bool has_input() override;
    std::vector<int> event_fds() const override { return router_.event_fds(); }
    void maintain() override;
    void on_access_changed() override { router_.reauthenticate(); }
    std::string address_of(const ConnectionId& client) override;

    // The node stops for good, and a client may know no other one yet. So the drain disconnects all clients, and gives
    // them time to connect again, at which they ask for the mesh's nodes.
    void on_node_removed() { is_node_removed_ = true; }
    void begin_drain() override;
    bool is_drained() const override;

    struct Statistics {
        std::uint64_t messages_received = 0, bytes_received = 0, answers_sent = 0, bytes_sent = 0;
        std::uint64_t dropped_too_many_frames = 0;  // messages
        std::uint64_t dropped_unroutable = 0;       // answers to clients that are gone
        std::uint64_t dropped_unread = 0;           // answers to clients that do not read
        std::size_t unread_bytes = 0;
        PortStatistics incoming = {};
    };
    Statistics statistics() const;

  private:
    Status listen_on_ipc(const std::string& path);
    bool send_routing_id(std::string_view routing_id);
    bool send_frames(std::span<const std::string_view> address, Send& answer, const std::shared_ptr<void>& receipt);
    bool book_and_send(const ConnectionId& account, std::size_t reply_bytes, std::span<const std::string_view> address,
                       Send& answer, std::uint64_t now_ms);
    void reject_undecodable(const ConnectionId& from);

    const HostPort address_;
    const bool has_keys_;
    ReplyLedger ledger_;
    zmq::context_t context_;
    ZapHandler zap_{context_};
    ListeningSocket router_;
    SocketFile socket_file_;  // removed before the listener closes, when a successor could take the path
    ZmqInbound message_;
    bool was_empty_ = false;  // when the socket was last used: then the descriptor tells of what has come since
    std::uint64_t last_send_ms_ = 0;
    bool is_node_removed_ = false;
    std::uint64_t drain_ends_ms_ = 0;
    Statistics counts_;
};

}  // namespace sedge::node
