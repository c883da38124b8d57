// The requests of REQ and DEALER senders that wait for their replies. Pure.
//
// Invariant: a peer gets no reply before that request has an outcome. It gets them in the order of its requests, unless
// they are results: those leave as they come, as they would through a proxy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/plain_sockets/message_format.h"
#include "node/gateway/plain_sockets/peer_socket.h"

namespace sedge::gateway {

class PendingReplies {
  public:
    // For the replies that the peers have not read. A peer is cut off if it has more than all peers leave free.
    static constexpr std::size_t kMaxUnreadBytes = 32U << 20;

    PendingReplies(PeerSocket& socket, std::string stored_reply, bool are_results = false)
        : socket_(socket), stored_reply_(std::move(stored_reply)), are_results_(are_results) {}

    bool has_capacity() const { return bytes_ < kMaxWaitingBytes; }
    // Returns the request's number, which is not 0.
    std::uint64_t add(PeerId peer, Envelope envelope);
    void on_outcome(std::uint64_t number, const Status& outcome);
    const Envelope& envelope_of(std::uint64_t number) const { return requests_.at(number).envelope; }
    // `reply` begins with the request's envelope.
    void on_result(std::uint64_t number, const OutgoingMessage& reply);
    // Drops the requests of the peers that have gone, and returns their numbers. They must get no outcome then.
    std::vector<std::uint64_t> drop_gone_peers();
    // Returns the peers whose requests have got outcomes since the last call.
    std::set<PeerId> send_replies();
    std::size_t unread_bytes() const;
    bool waits_for(PeerId peer) const { return numbers_.contains(peer); }

  private:
    static constexpr std::size_t kMaxWaitingBytes = 8U << 20;

    struct Waiting {
        PeerId peer = 0;
        Envelope envelope;
        std::optional<Status> outcome{};
    };

    OutgoingMessage reply_to(const Waiting& request) const;
    void remove(std::uint64_t number);
    void limit_unread(PeerId peer);

    PeerSocket& socket_;
    const std::string stored_reply_;
    const bool are_results_;
    std::vector<PeerId> known_peers_;
    std::map<std::uint64_t, Waiting> requests_;
    std::map<PeerId, std::deque<std::uint64_t>> numbers_;
    std::set<PeerId> with_outcomes_;
    std::uint64_t last_number_ = 0;
    std::size_t bytes_ = 0;
};

}  // namespace sedge::gateway
