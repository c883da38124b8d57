// A plain socket whose peers the test controls.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/zmq_plain/peer_socket.h"

namespace sedge::gateway {

using Frames = std::vector<std::string>;

class FakeSocket final : public PeerSocket {
  public:
    std::deque<Frames> incoming;
    std::vector<Frames> delivered;  // to all peers, in order
    bool has_news = false;
    bool confirms_unsent = false;  // a planted bug: a message counts as delivered when it is queued

    void offer(Frames message) {
        incoming.push_back(std::move(message));
        has_news = true;
    }
    PeerId connect() {
        has_news = true;
        queues_[++last_peer_];
        return peers_.emplace_back(last_peer_);
    }
    // Loses the peer's queue.
    void disconnect(PeerId peer) {
        has_news = true;
        deliveries_.push_back({peer, queues_.at(peer).frames, true});
        queues_.erase(peer);
        std::erase(peers_, peer);
    }
    void deliver(PeerId peer, std::size_t max_messages = SIZE_MAX) {
        Queue& queue = queues_.at(peer);
        for (; max_messages != 0 && !queue.messages.empty(); --max_messages, queue.messages.pop_front()) {
            const OutgoingMessage& message = queue.messages.front();
            Frames& frames = delivered.emplace_back();
            if (message.frames() == 2) frames.emplace_back(as_text(message.key().view()));
            frames.emplace_back(as_text(message.value().view()));
            queue.bytes -= message.cost_bytes();
            if (!confirms_unsent) confirm(peer, message);
        }
    }

    const std::vector<PeerId>& peers() const override { return peers_; }
    std::optional<ReceivedMessage> receive() override {
        if (incoming.empty()) return std::nullopt;
        received_ = std::move(incoming.front());
        incoming.pop_front();
        return ReceivedMessage{received_.size(), as_bytes(received_.front()), as_bytes(received_.back())};
    }
    void finish() override { is_finishing_ = true; }
    bool has_finished() const override { return is_finishing_ && incoming.empty(); }
    bool send(PeerId peer, const OutgoingMessage& message) override {
        queues_.at(peer).messages.push_back(message);
        queues_.at(peer).bytes += message.cost_bytes();
        if (confirms_unsent) confirm(peer, message);
        return true;
    }
    std::size_t queued_bytes(PeerId peer) const override { return queues_.at(peer).bytes; }
    std::vector<Delivery> take_deliveries() override { return std::exchange(deliveries_, {}); }

  private:
    struct Queue {
        std::deque<OutgoingMessage> messages;
        std::size_t bytes = 0;
        std::uint64_t frames = 0;  // confirmed
    };

    void confirm(PeerId peer, const OutgoingMessage& message) {
        deliveries_.push_back({peer, queues_.at(peer).frames += message.frames(), false});
        has_news = true;
    }

    std::vector<PeerId> peers_;
    std::map<PeerId, Queue> queues_;
    std::vector<Delivery> deliveries_;
    Frames received_;
    PeerId last_peer_ = 0;
    bool is_finishing_ = false;
};

}  // namespace sedge::gateway
