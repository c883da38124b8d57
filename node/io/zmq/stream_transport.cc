#include "node/io/zmq/stream_transport.h"

#include <utility>
#include <variant>

namespace sedge::node {

StreamTransport::StreamTransport(PeerTransport& peers, HostPort listen, std::size_t max_connections)
    : peers_(peers), listen_(std::move(listen)), max_connections_(max_connections), subscriptions_(peers) {
    if (listen_.port == 0) bind();  // the node has to know the port before it advertises it
}

void StreamTransport::bind() {
    auto port = StreamPort::open(peers_, listen_, max_connections_);
    bind_error_ = port.ok() ? "" : port.status().message;
    if (port.ok()) port_ = std::move(port).value();
}

void StreamTransport::carry_out(StreamEffect&& effect, std::uint64_t now_ms) {
    if (auto* request = std::get_if<Subscribe>(&effect)) return subscriptions_.subscribe(std::move(*request), now_ms);
    if (!port_) return;
    if (const auto* follower = std::get_if<DropSubscriber>(&effect)) return port_->drop(*follower);
    auto& publication = std::get<Publish>(effect);
    port_->pack(now_ms, peers_.packing(), publication);
    ++messages_sent_;
    bytes_sent_ += publication.header.size();
    for (const SharedBytes& frame : publication.body) bytes_sent_ += frame.size();
    port_->publish(std::move(publication));
}

void StreamTransport::maintain(Now now, Broker& broker) {
    if (!port_ && now.monotonic_ms >= next_bind_ms_) {
        next_bind_ms_ = now.monotonic_ms + kBindRetryMs;
        // Release 0.1 left the stream port free, so a member may listen there, and could not restart without it.
        const std::string member = broker.member_at_stream_address();
        if (member.empty()) {
            bind();
        } else {
            bind_error_ = "node " + member + " listens on " + to_string(listen_);
        }
    }
    if (reported_ != bind_error_) {
        reported_ = bind_error_;
        has_told_core_ = true;
        broker.on_stream_port(now, bind_error_);
    }
    subscriptions_.maintain(now.monotonic_ms);
    if (!port_) return;
    port_->maintain([&](ByteView topic, bool is_subscribed) {
        has_told_core_ = true;
        return broker.on_stream_subscription(now, topic, is_subscribed);
    });
}

void StreamTransport::count(PeerTransport::Statistics& statistics) const {
    statistics.messages_sent += messages_sent_;
    statistics.bytes_sent += bytes_sent_;
    subscriptions_.count(statistics);
}

void StreamTransport::add_event_fds(std::vector<pollfd>& fds) const {
    if (port_) port_->add_fds(fds);
}

}  // namespace sedge::node
