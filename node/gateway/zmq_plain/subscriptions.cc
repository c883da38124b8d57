#include "node/gateway/zmq_plain/subscriptions.h"

#include <algorithm>
#include <utility>

#include "node/gateway/zmq_plain/bridge.h"

namespace sedge::gateway {

bool Subscriptions::receive(PeerSocket& socket) {
    std::size_t messages = 0;
    for (; messages < kMaxRecordsPerPoll; ++messages) {
        const auto message = socket.receive();
        if (!message) break;
        on_message(message->peer, as_text(message->frames.front()));
    }
    if (messages == 0 && std::ranges::includes(socket.peers(), subscribers_)) return false;
    std::erase_if(peers_, [&](const auto& each) {
        return (each.second.served.empty() && each.second.fresh.empty()) ||
               !std::ranges::binary_search(socket.peers(), each.first);
    });
    subscribers_.clear();
    for (const auto& [id, peer] : peers_) subscribers_.push_back(id);
    return messages == kMaxRecordsPerPoll;
}

// ZMTP: the byte 1 subscribes to the rest of the frame, and 0 cancels that.
void Subscriptions::on_message(PeerId peer, std::string_view frame) {
    if (!frame.starts_with('\0') && !frame.starts_with('\1')) return;
    Peer& own = peers_[peer];
    const std::string prefix(frame.substr(1));
    const auto fresh = std::ranges::find(own.fresh, prefix);
    if (frame.starts_with('\1')) {
        if (fresh == own.fresh.end() && !own.served.contains(prefix)) own.fresh.push_back(prefix);
        return;
    }
    own.served.erase(prefix);
    if (fresh == own.fresh.begin()) own.last_key.reset();
    if (fresh != own.fresh.end()) own.fresh.erase(fresh);
}

bool Subscriptions::Peer::is_served(const OutgoingMessage& message) const {
    const std::string_view first = as_text(message.frame(0));
    return std::ranges::any_of(served, [first](const std::string& prefix) { return first.starts_with(prefix); });
}

bool Subscriptions::wants_change(PeerId peer, std::optional<ByteView> key, const OutgoingMessage& message) const {
    const auto found = peers_.find(peer);
    if (found == peers_.end()) return false;
    const Peer& own = found->second;
    if (own.is_served(message)) return true;
    const auto matches = [&](const std::string& prefix) { return as_text(message.frame(0)).starts_with(prefix); };
    if (!key) return std::ranges::any_of(own.fresh, matches);
    return own.last_key && as_text(*key) <= *own.last_key && matches(own.fresh.front());
}

bool Subscriptions::awaits_values(PeerId peer) const {
    const auto found = peers_.find(peer);
    return found != peers_.end() && !found->second.fresh.empty();
}

const OutgoingMessage* Subscriptions::take_value(PeerId peer, const LastValues& values) {
    Peer& own = peers_.at(peer);
    while (!own.fresh.empty()) {
        if (const auto found = values.find(own.fresh.front(), own.last_key)) {
            own.last_key = found->key;
            if (!own.is_served(*found->message)) return found->message;
        } else {
            own.served.insert(std::move(own.fresh.front()));
            own.fresh.pop_front();
            own.last_key.reset();
        }
    }
    return nullptr;
}

void Subscriptions::start_over(PeerId peer) {
    Peer& own = peers_.at(peer);
    own.fresh.insert(own.fresh.end(), own.served.begin(), own.served.end());
    own.served.clear();
    own.last_key.reset();
}

}  // namespace sedge::gateway
