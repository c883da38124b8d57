#include "node/core/replication/stream/stream_subscriber.h"

#include <algorithm>

namespace sedge::node {

void StreamSubscriber::on_offer(NodeId leader, std::uint64_t leader_nonce, const StreamOffer& offer) {
    const Member* member = peers_.member(leader);
    if (offer.follower_nonce != own_nonce_ || member == nullptr || member->facts.stream_address.empty()) return;
    Subscription& subscription = subscriptions_[leader];
    const StreamOffer& known = subscription.offer;
    const bool ends_session = offer.session == known.session && offer.ticket == 0 && known.ticket != 0;
    if (subscription.leader_nonce == leader_nonce && offer.session <= known.session && !ends_session) return;
    subscription = {leader_nonce, offer};
    if (offer.ticket == 0) return peers_.emit(Subscribe{leader, {}, {}});
    peers_.emit(Subscribe{leader, member->facts.stream_address, follower_topics(leader_nonce, offer)});
}

bool StreamSubscriber::on_publication(std::uint64_t now_ms, NodeId leader, std::uint64_t leader_nonce,
                                      const Publication& publication, std::size_t body_bytes) {
    const auto found = subscriptions_.find(leader);
    if (found == subscriptions_.end()) return false;
    Subscription& subscription = found->second;
    if (subscription.leader_nonce != leader_nonce || subscription.offer.ticket == 0) return false;
    const auto own =
        std::ranges::find(publication.recipients, subscription.offer.session, &Publication::Recipient::session);
    if (own == publication.recipients.end() || own->position < subscription.received) return false;
    if (own->position > subscription.received) {
        acknowledge(leader, subscription, true);
        subscription.offer.ticket = 0;
        peers_.emit(Subscribe{leader, {}, {}});
        return false;
    }
    const bool is_probe = subscription.received == 0;
    subscription.received += publication_bytes(publication, body_bytes);
    subscription.ack_due_ms = std::min(subscription.ack_due_ms, now_ms + ack_delay_ms_);
    if (is_probe || subscription.received - subscription.acknowledged >= kAckBytes)
        acknowledge(leader, subscription, false);
    return true;
}

void StreamSubscriber::acknowledge(NodeId leader, Subscription& subscription, bool has_gap) {
    Buffer payload;
    encode_stream_ack({subscription.offer.ticket, subscription.received, has_gap}, payload);
    peers_.send(leader, PeerKind::stream_ack, payload);
    subscription.acknowledged = subscription.received;
    subscription.ack_due_ms = UINT64_MAX;
}

void StreamSubscriber::on_tick(std::uint64_t now_ms) {
    for (auto& [leader, subscription] : subscriptions_)
        if (now_ms >= subscription.ack_due_ms) acknowledge(leader, subscription, false);
    if (now_ms < next_members_check_ms_) return;
    next_members_check_ms_ = now_ms + kStreamMembersCheckMs;
    // If gossip is wrong, the leader sees the connection close and makes a new offer.
    std::erase_if(subscriptions_, [this](const auto& each) {
        const Member* member = peers_.member(each.first);
        if (member != nullptr && member->is_living() && member->facts.start_nonce == each.second.leader_nonce)
            return false;
        peers_.emit(Subscribe{each.first, {}, {}});
        return true;
    });
}

std::uint64_t StreamSubscriber::next_tick_ms() const {
    std::uint64_t next_ms = subscriptions_.empty() ? UINT64_MAX : next_members_check_ms_;
    for (const auto& [leader, subscription] : subscriptions_) next_ms = std::min(next_ms, subscription.ack_due_ms);
    return next_ms;
}

}  // namespace sedge::node
