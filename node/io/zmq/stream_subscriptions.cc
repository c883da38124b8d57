#include "node/io/zmq/stream_subscriptions.h"

#include <algorithm>
#include <utility>

#include "node/core/replication/stream/stream_messages.h"

namespace sedge::node {

void StreamSubscriptions::subscribe(Subscribe&& request, std::uint64_t now_ms) {
    const auto old =
        std::ranges::find(subscriptions_, request.leader, [](const Subscription& each) { return each.request.leader; });
    if (old != subscriptions_.end()) {
        if (old->socket && !old->was_connected) names_.pass_over(old->request.address, old->endpoint);
        subscriptions_.erase(old);
    }
    if (request.address.empty()) return;
    subscriptions_.push_back({std::move(request), {}, nullptr});
    open(subscriptions_.back(), now_ms);
}

void StreamSubscriptions::open(Subscription& subscription, std::uint64_t now_ms) {
    const auto endpoint = names_.resolve(subscription.request.address, now_ms);
    if (!endpoint) return;
    GatedSocketOptions options = peers_.socket_options();
    options.linger_ms = 0;
    subscription.endpoint = *endpoint;
    subscription.socket =
        DialingSocket::open(peers_.network(), peers_.context(), zmq::socket_type::sub, options, *endpoint);
    if (!subscription.socket) return;
    for (const Buffer& topic : std::exchange(subscription.request.topics, {}))
        subscription.socket->socket().set(zmq::sockopt::subscribe, zmq::buffer(topic));
    subscription.may_have_input = true;
}

void StreamSubscriptions::maintain(std::uint64_t now_ms) {
    for (Subscription& each : subscriptions_)
        if (!each.socket) open(each, now_ms);
}

void StreamSubscriptions::add_fds(std::vector<pollfd>& fds) const {
    for (const Subscription& each : subscriptions_) {
        if (!each.socket) continue;
        fds.push_back({each.socket->fd(), POLLIN, 0});
        for (const int fd : each.socket->event_fds()) fds.push_back({fd, POLLIN, 0});
    }
}

bool StreamSubscriptions::poll() {
    polled_.clear();
    add_fds(polled_);
    if (polled_.empty()) return false;
    ::poll(polled_.data(), polled_.size(), 0);
    auto result = polled_.begin();
    for (Subscription& each : subscriptions_) {
        if (!each.socket) continue;
        const bool has_input = (result++)->revents != 0;
        bool has_event = false;
        for (std::size_t i = 0; i < each.socket->event_fds().size(); ++i) has_event |= (result++)->revents != 0;
        // The socket reconnects by itself. The leader notices that, and offers a new session.
        if (has_event && (each.socket->update() || each.socket->is_connected())) each.was_connected = true;
        if (has_input || has_event) each.may_have_input = true;
    }
    return may_have_input();
}

bool StreamSubscriptions::receive(ZmqInbound& message) {
    for (std::size_t tried = 0; tried < subscriptions_.size(); ++tried) {
        next_ = (next_ + 1) % subscriptions_.size();
        Subscription& each = subscriptions_[next_];
        while (each.may_have_input) {
            const Received received = each.socket->receive(message);
            each.may_have_input = received != Received::nothing;
            if (received != Received::message) continue;
            ++messages_received_;
            bytes_received_ += message.total_bytes();
            if (unpack(each, message)) return true;
        }
    }
    return false;
}

bool StreamSubscriptions::unpack(Subscription& subscription, ZmqInbound& message) {
    const ByteView header = message.bytes(0);
    if (header.size() < kRecordsTopicBytes || !is_packed(header.subspan(kRecordsTopicBytes))) return true;
    MessageUnpacker& unpacker = subscription.unpackers[Buffer(header.begin(), header.begin() + kRecordsTopicBytes)];
    return message.expand(unpacker.unpack(header.subspan(kRecordsTopicBytes)), kRecordsTopicBytes);
}

bool StreamSubscriptions::may_have_input() const {
    return std::ranges::any_of(subscriptions_, &Subscription::may_have_input);
}

void StreamSubscriptions::count(PeerTransport::Statistics& statistics) const {
    statistics.messages_received += messages_received_;
    statistics.bytes_received += bytes_received_;
}

}  // namespace sedge::node
