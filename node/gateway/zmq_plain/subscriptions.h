// What the peers of a PUB socket subscribe to, and how far each has got the last values. Pure.
//
// Invariant: of each key that it subscribes to, a peer gets the last value and then every change. A change of a key
// whose last value is still to come is left out, since it becomes that value.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/gateway/zmq_plain/last_values.h"
#include "node/gateway/zmq_plain/peer_socket.h"

namespace sedge::gateway {

class Subscriptions {
  public:
    // Takes the socket's messages. True if it stopped at the limit for one poll.
    bool receive(PeerSocket& socket);
    // The peers that have a subscription, in ascending order.
    const std::vector<PeerId>& subscribers() const { return subscribers_; }

    bool wants_change(PeerId peer, std::optional<ByteView> key, const OutgoingMessage& message) const;
    bool awaits_values(PeerId peer) const;
    // The caller must send it. nullptr if the peer has all.
    const OutgoingMessage* take_value(PeerId peer, const LastValues& values);
    // The peer has missed a change, and gets all last values again.
    void start_over(PeerId peer);

  private:
    struct Peer {
        std::set<std::string, std::less<>> served;
        std::deque<std::string> fresh;        // the first one is being served
        std::optional<std::string> last_key;  // of that

        bool is_served(const OutgoingMessage& message) const;
    };

    void on_message(PeerId peer, std::string_view frame);

    std::map<PeerId, Peer> peers_;
    std::vector<PeerId> subscribers_;
};

}  // namespace sedge::gateway
