#include "node/io/zmq/stream_port.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "node/core/replication/stream/stream_messages.h"

namespace sedge::node {
namespace {

constexpr int kStreamBacklog = 64;
// All that one connection may ever send. A follower needs 129 subscriptions of less than 20 bytes.
constexpr std::size_t kMaxSubscriptions = 256, kMaxSubscriptionsBytes = 16U << 10, kMaxSubscriptionBytes = 512;

GatedSocketOptions stream_port_options(const PeerTransport& peers, std::size_t max_connections) {
    GatedSocketOptions options = peers.socket_options();
    options.send_queue_messages = 0;
    options.linger_ms = 0;
    options.gate.max_connections = max_connections;
    options.gate.max_unsent_bytes = StreamPort::kMaxStrangerBacklogBytes;
    options.gate.limits.is_send_only = true;
    options.gate.limits.frame_bytes = kMaxSubscriptionBytes;
    options.gate.limits.message_cost = message_cost(kMaxSubscriptionsBytes, kMaxSubscriptions);
    // Subscriptions count for as long as their connection lasts, so a total for the port would disconnect followers.
    options.gate.limits.unfinished_cost = max_connections * options.gate.limits.message_cost;
    return options;
}

}  // namespace

Result<std::unique_ptr<StreamPort>> StreamPort::open(PeerTransport& peers, const HostPort& listen,
                                                     std::size_t max_connections) {
    auto listener = Listener::open(listen, kStreamBacklog);
    if (!listener.ok()) return listener.status();
    try {
        return std::make_unique<StreamPort>(peers, std::move(listener).value(), max_connections);
    } catch (const std::exception& error) {
        return Status{ErrorCode::invalid_config, std::string("cannot open the stream socket: ") + error.what()};
    }
}

StreamPort::StreamPort(PeerTransport& peers, Listener listener, std::size_t max_connections)
    : address_(listener.address()),
      xpub_(peers.network(), peers.context(), zmq::socket_type::xpub, stream_port_options(peers, max_connections),
            peers.admission()) {
    // Otherwise a subscription is reported only if no other connection has the same one.
    xpub_.socket().set(zmq::sockopt::xpub_verbose, true);
    xpub_.listen(std::move(listener));
}

void StreamPort::add_fds(std::vector<pollfd>& fds) const {
    fds.push_back({xpub_.fd(), POLLIN, 0});
    for (const int fd : event_fds_) fds.push_back({fd, POLLIN, 0});
}

void StreamPort::pack(std::uint64_t now_ms, Packing packing, Publish& publication) {
    std::erase_if(strangers_, [this](ConnectionNumber each) { return !xpub_.is_open(each); });
    if (!strangers_.empty()) return;
    if (packers_.size() > kMaxSubscriptions) packers_.clear();
    Buffer& header = publication.header;
    packers_[Buffer(header.begin(), header.begin() + kRecordsTopicBytes)].pack(now_ms, packing, header,
                                                                               publication.body, kRecordsTopicBytes);
}

void StreamPort::publish(Publish&& publication) {
    // An XPUB never refuses a message.
    send_message(xpub_.socket(), std::move(publication.header), false, std::move(publication.body), nullptr);
}

void StreamPort::drop(const DropSubscriber& follower) {
    const auto removed = followers_.extract(follower.topic);
    if (!removed.empty()) xpub_.disconnect(removed.mapped(), "the follower has left the stream");
}

void StreamPort::maintain(const OnSubscription& on_subscription) {
    xpub_.maintain();
    // Until libzmq has nothing left, because its descriptor reports only changes. The gate bounds the input.
    for (zmq::message_t notice; receive_frame(xpub_.socket(), notice);) on_notice(notice, on_subscription);
    // Only now: a follower counts as a stranger until its last subscription has been read.
    for (; strangers_.size() > kMaxStrangers; strangers_.pop_front())
        xpub_.disconnect(strangers_.front(), "too many subscribers are no followers");
}

// A notice is 1 (subscribe) or 0 (cancel), and then the topic.
void StreamPort::on_notice(const zmq::message_t& notice, const OnSubscription& on_subscription) {
    const ByteView bytes(notice.data<std::byte>(), notice.size());
    if (bytes.empty() || bytes.front() > std::byte{1}) return;
    const ByteView topic = bytes.subspan(1);
    packers_.clear();
    const bool is_subscribed = bytes.front() == std::byte{1};
    const bool is_follower = on_subscription(topic, is_subscribed);
    const auto connection = is_subscribed ? xpub_.connection_of(notice) : std::nullopt;
    if (!connection) return;
    if (is_follower) {
        followers_.insert_or_assign(Buffer(topic.begin(), topic.end()), *connection);
        std::erase(strangers_, *connection);
        xpub_.exempt(*connection);
        return;
    }
    const auto is_this = [&](const auto& follower) { return follower.second == *connection; };
    if (std::ranges::count(strangers_, *connection) == 0 && std::ranges::none_of(followers_, is_this))
        strangers_.push_back(*connection);
}

}  // namespace sedge::node
