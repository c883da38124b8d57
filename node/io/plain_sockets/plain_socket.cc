#include "node/io/plain_sockets/plain_socket.h"

#include <algorithm>
#include <exception>
#include <ranges>
#include <utility>

#include "node/io/plain_sockets/binding_source.h"
#include "node/io/plain_sockets/connecting_source.h"

namespace sedge::node {
namespace {

// The peer's socket, both ends of the unix socket between the gate and libzmq, and three zmq sockets.
constexpr std::size_t kFilesPerPeer = 6;
// After a move, a publisher that connects within the first time may bring old messages. They have ended when it has
// been quiet for the second, or after the third.
constexpr std::uint64_t kReturningPublishersMs = 10'000, kStaleQuietMs = 100, kLongestStaleMs = 60'000;
constexpr std::uint64_t kMaxPlainQueuedCost = 12U << 20;
// All that a peer of a PUB or PUSH socket may ever send, which is only subscriptions.
constexpr std::uint64_t kMaxUpstreamFrames = 4'096, kMaxUpstreamBytes = 64U << 10, kMaxUpstreamFrameBytes = 512;
// The gate expects every connection with input to be served within its round (Gate::on_taken).
constexpr std::size_t kMessagesBetweenDispatches = 128;
// libzmq reports no event when it has no descriptor for a connection.
constexpr std::uint64_t kPlainAttachTimeoutMs = 10'000;
constexpr std::uint64_t kPlainSweepIntervalMs = 500;
constexpr std::uint64_t kSilenceCheckMs = 5'000, kHoardingCheckMs = 1'000;
// Peers that libzmq has dropped, and whose messages wait. The gate no longer counts those.
constexpr std::ptrdiff_t kMaxGonePeers = 4;
// A socket that never reconnects discards the messages of a connection that has ended.
constexpr int kRareReconnectMs = 1 << 29;
constexpr int kLastRepliesMs = 1'000;

// A sender that gets no replies cannot tell what has arrived.
bool has_unanswered_input(const gateway::ZmqEntry& entry) { return entry.is_input() && !entry.has_requests(); }

bool has_budgeted_input(const gateway::ZmqEntry& entry) { return entry.is_input() || entry.has_requests(); }

GateOptions plain_gate_options(const gateway::ZmqEntry& entry, const EntrySecurity& security,
                               const SharedFiles& files) {
    GateOptions gate;
    if (entry.binds) gate.files = files;
    gate.files_per_connection = kFilesPerPeer;
    gate.max_connections = entry.max_peers;
    gate.security = security.server;
    gate.greeting_timeout_ms = PlainConnection::kHandshakeTimeoutMs;
    gate.credits_heartbeats = true;
    gate.answers_held_peers = entry.is_input();
    if (has_budgeted_input(entry)) {
        // A message that no topic can hold is received too, for an answer and for the messages around it.
        gate.limits.frame_bytes = std::max(limits::kMaxMessageBytes, 2 * entry.max_message_bytes);
        gate.limits.message_cost = message_cost(gate.limits.frame_bytes, gateway::kMaxZmqFrames);
        gate.limits.turn_cost = entry.max_message_bytes;
        gate.limits.memory = entry.input_memory;
        gate.limits.queued_cost = kMaxPlainQueuedCost;
        gate.limits.unfinished_cost = 2 * gate.limits.message_cost;
        return gate;
    }
    gate.limits.is_send_only = true;
    gate.limits.frame_bytes = kMaxUpstreamFrameBytes;
    gate.limits.message_cost = message_cost(kMaxUpstreamBytes, kMaxUpstreamFrames);
    gate.measures_delivery = entry.waits_for_deliveries();
    // Disconnecting a worker that is busy for long would discard the records in its kernel's buffer.
    if (gate.measures_delivery) gate.tcp.user_timeout_ms = 0;
    return gate;
}

}  // namespace

PlainSocket::PlainSocket(const Shared& shared, const gateway::ZmqEntry& entry, const EntrySecurity& security)
    : shared_(shared),
      entry_(entry),
      gate_(shared.network, plain_gate_options(entry, security, shared.files)),
      gate_watch_(shared.poller, gate_.fd(), [this] { has_news_ = true; }) {}

Status PlainSocket::open(const EntrySecurity& security, Admission admission) {
    if (!entry_.binds) {
        source_ = std::make_unique<ConnectingSource>(gate_, shared_.poller, entry_, security.client,
                                                     [this] { has_news_ = true; });
        return {};
    }
    auto source = std::make_unique<BindingSource>(gate_, security.server, std::move(admission));
    Status status = source->listen(entry_.endpoint);
    source_ = std::move(source);
    return status;
}

// --- Peers ---

std::uint64_t PlainSocket::poll(std::uint64_t now_ms) {
    now_ms_ = now_ms;
    first_poll_ms_ = std::min(first_poll_ms_, now_ms);
    has_news_ = false;
    for (const ConnectionNumber number : std::exchange(with_events_, {})) handle_events(number);
    if (gate_.has_news()) {
        for (const GateMailbox::Arrival& arrival : gate_.take_arrivals()) attach(arrival);
        find_old_handshakes();
    }
    if (now_ms >= next_sweep_ms_) next_sweep_ms_ = sweep();
    if (now_ms >= next_silence_check_ms_ && !established_.empty()) find_silent_peers();
    if (now_ms >= next_hoarding_check_ms_) cut_off_hoarding_peers();
    if (now_ms >= next_quiet_ms_) next_quiet_ms_ = end_stale_messages();
    return std::min({source_->poll(now_ms), next_sweep_ms_, next_quiet_ms_});
}

// Only a caller, or a subscriber without a group. Any other peer would lose the committed records in its kernel's
// buffer.
void PlainSocket::cut_off_hoarding_peers() {
    next_hoarding_check_ms_ = now_ms_ + kHoardingCheckMs;
    const bool is_awaited = entry_.output_memory != nullptr && !entry_.output_memory->line().empty();
    const bool may_cut_off =
        entry_.is_input() ? !entry_.results.empty() : entry_.socket == gateway::SocketKind::pub && !entry_.has_group();
    if (!is_awaited || !may_cut_off) return;
    for (const gateway::PeerId peer : established_) {
        if (queued_bytes(peer) > gateway::MemoryAccount::kSmallBytes) gate_.cut_off_if_not_reading(peer);
    }
}

void PlainSocket::attach(const GateMailbox::Arrival& arrival) {
    const ConnectionNumber number = arrival.connection;
    Peer& peer = connections_[number];
    peer.delivered_frames = arrival.delivered_frames;
    peer.has_old_handshake = arrival.has_old_handshake;
    peer.attached_ms = now_ms_;
    peer.address = arrival.address;
    const bool may_be_stale = entry_.is_single && entry_.has_moved && entry_.socket == gateway::SocketKind::sub &&
                              now_ms_ < first_poll_ms_ + kReturningPublishersMs;
    if (may_be_stale) peer.stale_until_ms = gateway::kNeverMs;
    next_sweep_ms_ = std::min(next_sweep_ms_, now_ms_ + kPlainSweepIntervalMs);
    PlainConnection::Hooks hooks;
    hooks.on_input = [this, number] { mark_readable(number); };
    hooks.on_event = [this, number] {
        with_events_.insert(number);
        has_news_ = true;
    };
    try {
        peer.connection =
            std::make_unique<PlainConnection>(shared_.context, shared_.poller, entry_, std::move(hooks), may_be_stale);
        peer.is_encrypted = source_->on_arrival(arrival, peer.connection->socket());
        // libzmq 4.3.4 does not stop its handshake timer for a peer of ZMTP 2, so sweep() does the timer's job.
        if (!peer.is_encrypted) peer.connection->socket().set(zmq::sockopt::handshake_ivl, 0);
        if (has_unanswered_input(entry_)) peer.connection->socket().set(zmq::sockopt::reconnect_ivl, kRareReconnectMs);
        peer.connection->socket().connect(arrival.endpoint);
    } catch (const std::exception&) {
        detach(number);  // the process is out of descriptors; the peer tries again
    }
}

void PlainSocket::handle_events(ConnectionNumber number) {
    const auto found = connections_.find(number);
    if (found == connections_.end()) return;
    Peer& peer = found->second;
    while (const auto event = peer.connection->next_event()) {
        const bool may_pass = source_->on_event(number, event->kind, event->value);
        if ((event->kind & (ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED)) != 0) return on_ended(number, peer);
        peer.is_attached = true;
        if (may_pass) establish(number, peer);
    }
}

// The gate ends an input only after its last message was received, but libzmq may end it first.
void PlainSocket::on_ended(ConnectionNumber number, Peer& peer) {
    const bool has_messages = peer.is_established && has_unanswered_input(entry_) &&
                              (peer.connection->socket().get(zmq::sockopt::events) & ZMQ_POLLIN) != 0;
    if (!has_messages) return detach(number);
    peer.is_gone = true;
    if (std::ranges::count(connections_ | std::views::values, true, &Peer::is_gone) <= kMaxGonePeers)
        return mark_readable(number);
    for (std::vector<zmq::message_t> frames; peer.connection->receive(frames);) ++discarded_;
    detach(number);
}

void PlainSocket::find_old_handshakes() {
    for (auto& [number, peer] : connections_) {
        if (peer.is_established || peer.is_encrypted || !peer.has_old_handshake->load()) continue;
        if (source_->on_event(number, ZMQ_EVENT_HANDSHAKE_SUCCEEDED, 0)) establish(number, peer);
    }
}

void PlainSocket::establish(ConnectionNumber number, Peer& peer) {
    if (std::exchange(peer.is_established, true)) return;
    identify(number, peer);
    established_.insert(std::ranges::upper_bound(established_, number), number);
    if (peer.stale_until_ms != 0) {
        peer.connection->end_former_subscriptions();
        peer.stale_until_ms = now_ms_ + kStaleQuietMs;
        next_quiet_ms_ = std::min(next_quiet_ms_, peer.stale_until_ms);
        has_news_ = true;
    }
    // Asking for the events arms the socket's descriptor.
    if ((peer.connection->socket().get(zmq::sockopt::events) & ZMQ_POLLIN) != 0) mark_readable(number);
}

void PlainSocket::identify(ConnectionNumber number, Peer& peer) {
    Identity identity = source_->identity_of(number);
    peer.user = std::move(identity.user);
    peer.permitted = KeyMatcher(identity.keys);
}

void PlainSocket::detach(ConnectionNumber number) {
    const auto removed = connections_.extract(number);
    const auto& delivered_frames = removed.mapped().delivered_frames;
    if (delivered_frames) final_deliveries_.push_back({number, delivered_frames->load(), true});
    std::erase(established_, number);
    std::erase(readable_, number);
    source_->on_closed(number, now_ms_);
    gate_.on_dropped(number);
}

std::uint64_t PlainSocket::sweep() {
    std::vector<ConnectionNumber> expired;
    std::uint64_t next_ms = gateway::kNeverMs;
    for (const auto& [number, peer] : connections_) {
        if (peer.is_attached && (peer.is_established || peer.is_encrypted)) continue;
        const std::uint64_t timeout_ms =
            peer.is_attached ? std::uint64_t{PlainConnection::kHandshakeTimeoutMs} : kPlainAttachTimeoutMs;
        if (now_ms_ >= peer.attached_ms + timeout_ms) {
            expired.push_back(number);
        } else {
            next_ms = now_ms_ + kPlainSweepIntervalMs;
        }
    }
    for (const ConnectionNumber number : expired) detach(number);
    return next_ms;
}

// A PUB socket that connects to several nodes keeps the subscription of one that has gone, and queues messages for it.
// Another node has stored those. They come first, with no mark at their end.
std::uint64_t PlainSocket::end_stale_messages() {
    std::uint64_t next_ms = gateway::kNeverMs;
    for (auto& [number, peer] : connections_) {
        if (peer.stale_until_ms == 0 || !peer.is_established) continue;
        if (peer.is_readable) peer.stale_until_ms = now_ms_ + kStaleQuietMs;
        if (now_ms_ < std::min(peer.stale_until_ms, peer.attached_ms + kLongestStaleMs)) {
            next_ms = std::min(next_ms, peer.stale_until_ms);
            continue;
        }
        peer.stale_until_ms = 0;
        peer.connection->subscribe();
        mark_readable(number);  // a send can use up the signal of a message
    }
    return next_ms;
}

std::string PlainSocket::address_of(gateway::PeerId peer) const {
    const auto found = connections_.find(peer);
    return found == connections_.end() ? "" : found->second.address;
}

// A silent worker holds a job, and a silent peer keeps a stored entry from a node that reaches it. A PUSH socket would
// lose what it has written during a fade, so it stays.
void PlainSocket::find_silent_peers() {
    next_silence_check_ms_ = now_ms_ + kSilenceCheckMs;
    const bool can_move = !entry_.binds && !entry_.stored_name.empty();
    const bool has_rival = entry_.socket == gateway::SocketKind::pub && entry_.has_group() && established_.size() > 1;
    if (entry_.has_workers() || can_move || has_rival) gate_.find_silent(entry_.socket != gateway::SocketKind::pull);
}

void PlainSocket::reauthenticate() {
    for (const ConnectionNumber number : source_->take_revoked()) {
        connections_.at(number).is_revoked = true;
        std::erase(established_, number);
        gate_.hang_up(number);
    }
    for (const ConnectionNumber number : established_) identify(number, connections_.at(number));
}

PlainSocket::Statistics PlainSocket::statistics() const {
    return {established_.size(), handshakes().handshakes_failed, gate_.statistics(), source_->trouble(), discarded_};
}

// --- Input ---

// A message can arrive before the event of its handshake is handled.
void PlainSocket::mark_readable(ConnectionNumber number) {
    Peer& peer = connections_.at(number);
    has_news_ = true;
    if (peer.is_established && !std::exchange(peer.is_readable, true)) readable_.push_back(number);
}

std::optional<gateway::ReceivedMessage> PlainSocket::receive() {
    while (true) {
        bool has_seen_all = false;
        if (readable_.empty() || ++received_since_dispatch_ >= kMessagesBetweenDispatches) {
            received_since_dispatch_ = 0;
            has_seen_all = shared_.poller.dispatch();
            for (const ConnectionNumber number : std::exchange(with_events_, {})) handle_events(number);
        }
        if (readable_.empty()) {
            frames_.clear();
            if (has_seen_all) gate_.on_drained();
            return std::nullopt;
        }
        const ConnectionNumber number = readable_.front();
        readable_.pop_front();
        Peer& peer = connections_.at(number);
        peer.is_readable = peer.connection->receive(frames_);
        if (!peer.is_readable) {
            if (peer.is_gone) detach(number);
            continue;
        }
        readable_.push_back(number);
        std::size_t bytes = 0;
        frame_views_.clear();
        for (const zmq::message_t& each : frames_)
            bytes += frame_views_.emplace_back(each.data<std::byte>(), each.size()).size();
        if (has_budgeted_input(entry_)) gate_.on_taken(number, bytes, frames_.size(), peer.is_encrypted);
        if (peer.delivered_frames) gate_.on_subscriptions(number, frames_.size());
        // ZMQ_PROBE_ROUTER begins a connection with an empty frame, which is no request.
        const bool is_probe = !peer.has_sent && entry_.has_requests() && frames_.size() == 1 && bytes == 0;
        peer.has_sent = true;
        if (peer.stale_until_ms != 0) peer.stale_until_ms = now_ms_ + kStaleQuietMs;
        if (is_probe || peer.stale_until_ms != 0) continue;
        if (!peer.is_revoked)
            return gateway::ReceivedMessage{number, frame_views_, peer.user,
                                            peer.permitted.passes_all() ? nullptr : &peer.permitted};
        ++discarded_;
    }
}

// A libzmq peer closes its connection when it sees the end of ours, and keeps its queue for the next one. The node
// does not hang up: a connection that stays open may hold messages that back-pressure or a quota has kept unread.
void PlainSocket::finish() {
    is_finishing_ = true;
    source_->stop();
    entry_.has_requests() ? gate_.cork_output() : gate_.end_output();
}

// The gate may still be writing the last replies.
bool PlainSocket::has_finished() const {
    return is_finishing_ && connections_.empty() && (!entry_.has_requests() || gate_.statistics().open == 0);
}

void PlainSocket::close(gateway::PeerId peer) {
    connections_.at(peer).connection->socket().set(zmq::sockopt::linger, kLastRepliesMs);
    detach(peer);
}

void PlainSocket::cut_off(gateway::PeerId peer, std::string_view reason) {
    if (std::erase(established_, peer) == 0) return;
    connections_.at(peer).is_revoked = true;
    gate_.cut_off(peer, reason);
}

// --- Output ---

bool PlainSocket::send(gateway::PeerId peer, const gateway::OutgoingMessage& message) {
    const auto found = connections_.find(peer);
    if (found == connections_.end() || found->second.is_revoked) return false;
    for (std::size_t i = 0; found->second.is_encrypted && i < message.frames(); ++i) {
        if (message.frame(i).size() == kPongBytes) gate_.on_lookalike_sent(peer);
    }
    // A send can use up the signal of a message that has arrived.
    if (entry_.has_requests() || entry_.follows_subscriptions()) mark_readable(peer);
    return found->second.connection->send(message);
}

std::size_t PlainSocket::queued_bytes(gateway::PeerId peer) const {
    const auto found = connections_.find(peer);
    return found == connections_.end() ? 0 : found->second.connection->queued_bytes();
}

std::vector<gateway::Delivery> PlainSocket::take_deliveries() {
    std::vector<gateway::Delivery> deliveries = std::exchange(final_deliveries_, {});
    for (auto& [number, peer] : connections_) {
        const std::uint64_t frames = peer.delivered_frames->load();
        if (std::exchange(peer.reported_frames, frames) != frames) deliveries.push_back({number, frames, false});
    }
    return deliveries;
}

}  // namespace sedge::node
