// The socket of one configuration entry, behind a gate. Event loop only.
//
// Each peer has a zmq socket of its own. A shared one would not reveal which peer a message went to, so PUSH could not
// resend what a broken connection had not delivered, and PUB could not bound each subscriber's queue in bytes.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/gateway/plain_sockets/entry.h"
#include "node/gateway/plain_sockets/peer_socket.h"
#include "node/gateway/session/retry.h"
#include "node/io/config/entry_security.h"
#include "node/io/plain_sockets/peer_source.h"
#include "node/io/plain_sockets/plain_connection.h"
#include "node/io/zmq/admission.h"

namespace sedge::node {

class PlainSocket final : public gateway::PeerSocket {
  public:
    // What the sockets of all entries share. It must outlive them.
    struct Shared {
        NetworkThread& network;
        zmq::context_t& context;
        Poller& poller;
        const SharedFiles& files;
    };
    struct Statistics {
        std::size_t peers = 0;
        std::uint64_t failed_handshakes = 0;
        GateStatistics gate;
        PeerSource::Trouble trouble;
        std::uint64_t discarded = 0;  // messages of peers that had lost their permission, or were cut off
    };

    // `entry` must outlive the socket. Throws zmq::error_t or std::system_error if the process is out of descriptors.
    PlainSocket(const Shared& shared, const gateway::ZmqEntry& entry, const EntrySecurity& security);
    // Call once. invalid_config with one clear line if the address cannot be bound. Throws like the constructor.
    Status open(const EntrySecurity& security, Admission admission);

    // Whether Poller::dispatch() has found anything since the last poll().
    bool has_news() const { return has_news_; }
    // Adds and removes peers. Returns when to call it again at the latest.
    std::uint64_t poll(std::uint64_t now_ms);
    // Disconnects the peers that Admission::authenticate no longer accepts.
    void reauthenticate();
    Statistics statistics() const;
    ConnectionTable::Statistics handshakes() const { return source_->handshakes(); }

    const std::vector<gateway::PeerId>& peers() const override { return established_; }
    std::string address_of(gateway::PeerId peer) const override;
    // Requires one of peers(). Empty if it has not logged in.
    const std::string& user_of(gateway::PeerId peer) const { return connections_.at(peer).user; }
    std::optional<gateway::ReceivedMessage> receive() override;
    void finish() override;
    bool has_finished() const override;
    void close(gateway::PeerId peer) override;
    void cut_off(gateway::PeerId peer, std::string_view reason) override;
    bool send(gateway::PeerId peer, const gateway::OutgoingMessage& message) override;
    std::size_t queued_bytes(gateway::PeerId peer) const override;
    std::vector<gateway::Delivery> take_deliveries() override;

  private:
    struct Peer {
        std::unique_ptr<PlainConnection> connection;
        std::shared_ptr<const std::atomic<std::uint64_t>> delivered_frames;  // if the entry waits for deliveries
        std::shared_ptr<const std::atomic<bool>> has_old_handshake;
        std::string address, user;
        KeyMatcher permitted;
        std::uint64_t reported_frames = 0;
        std::uint64_t attached_ms = 0;
        std::uint64_t stale_until_ms = 0;  // not 0 while a publisher's old messages are discarded
        bool is_encrypted = false;
        bool is_attached = false;  // libzmq has connected to the gate
        bool is_established = false;
        bool is_revoked = false;
        bool is_readable = false;
        bool has_sent = false;
        bool is_gone = false;  // only its messages are left
    };

    void attach(const GateMailbox::Arrival& arrival);
    void handle_events(ConnectionNumber number);
    void on_ended(ConnectionNumber number, Peer& peer);
    void find_old_handshakes();
    void establish(ConnectionNumber number, Peer& peer);
    void identify(ConnectionNumber number, Peer& peer);
    void detach(ConnectionNumber number);
    void mark_readable(ConnectionNumber number);
    void find_silent_peers();
    void cut_off_hoarding_peers();
    std::uint64_t sweep();
    std::uint64_t end_stale_messages();

    const Shared shared_;
    const gateway::ZmqEntry& entry_;
    Gate gate_;
    const Poller::Watch gate_watch_;
    std::unique_ptr<PeerSource> source_;
    std::map<ConnectionNumber, Peer> connections_;
    std::vector<gateway::PeerId> established_;
    std::set<ConnectionNumber> with_events_;
    std::deque<ConnectionNumber> readable_;
    std::vector<gateway::Delivery> final_deliveries_;
    std::vector<zmq::message_t> frames_;  // of the last message
    std::vector<ByteView> frame_views_;
    std::size_t received_since_dispatch_ = 0;
    std::uint64_t now_ms_ = 0, next_silence_check_ms_ = 0, next_hoarding_check_ms_ = 0, discarded_ = 0;
    std::uint64_t next_sweep_ms_ = gateway::kNeverMs;
    std::uint64_t first_poll_ms_ = gateway::kNeverMs, next_quiet_ms_ = gateway::kNeverMs;
    bool has_news_ = false;
    bool is_finishing_ = false;
};

}  // namespace sedge::node
