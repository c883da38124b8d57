#include "node/core/replication/stream/stream_lane.h"

#include <algorithm>

namespace sedge::node {

std::optional<PeerEnvelope> decode_publication_envelope(InboundMessage& message) {
    if (message.frames() == 0 || message.bytes(0).size() < kRecordsTopicBytes) return std::nullopt;
    const auto envelope = decode_peer_envelope(message.bytes(0).subspan(kRecordsTopicBytes));
    return envelope && envelope->kind == PeerKind::publication ? envelope : std::nullopt;
}

StreamLane::StreamLane(const BrokerOptions& options, const Cluster& cluster, PeerSender& peers,
                       std::vector<StreamEffect>& effects)
    : options_(options),
      cluster_(cluster),
      peers_(peers),
      effects_(effects),
      publisher_(options, *this),
      subscriber_(options.start_nonce, *this,
                  std::clamp(options.replica_lag_ms / 10, StreamSubscriber::kAckDelayMs,
                             StreamSubscriber::kLongestAckDelayMs)) {}

void StreamLane::append_envelope(ByteView payload, Buffer& header) const {
    encode_peer_envelope(peers_.envelope(NodeId{}, PeerKind::publication, payload), header);
}

std::string StreamLane::member_at_stream_address() const {
    for (const Member& each : cluster_.members()) {
        const bool is_there =
            each.facts.client_address == options_.stream_address || each.facts.peer_address == options_.stream_address;
        if (is_there && each.id != options_.node_id) return each.facts.name;
    }
    return {};
}

bool StreamLane::on_peer(Now now, const PeerEnvelope& envelope) {
    if (envelope.kind == PeerKind::stream_offer) {
        const auto offer = decode_stream_offer(envelope.payload);
        if (offer) subscriber_.on_offer(envelope.from, envelope.from_nonce, *offer);
        return offer.has_value();
    }
    const auto ack = decode_stream_ack(envelope.payload);
    if (ack) publisher_.on_ack(now.monotonic_ms, envelope.from, *ack);
    return ack.has_value();
}

std::optional<PeerEnvelope> StreamLane::on_publication(Now now, PeerEnvelope envelope, InboundMessage& message) {
    const auto publication = decode_publication(envelope.payload);
    if (!publication) return std::nullopt;
    std::size_t body_bytes = 0;
    for (std::size_t frame = 1; frame < message.frames(); ++frame) body_bytes += message.bytes(frame).size();
    if (!subscriber_.on_publication(now.monotonic_ms, envelope.from, envelope.from_nonce, *publication, body_bytes))
        return std::nullopt;
    envelope.payload = publication->chunks;
    return envelope;
}

void StreamLane::on_tick(Now now) {
    if (now.monotonic_ms >= publisher_.next_tick_ms()) publisher_.on_tick(now.monotonic_ms);
    if (now.monotonic_ms >= subscriber_.next_tick_ms()) subscriber_.on_tick(now.monotonic_ms);
}

std::uint64_t StreamLane::next_tick_ms() const {
    return std::min(publisher_.next_tick_ms(), subscriber_.next_tick_ms());
}

}  // namespace sedge::node
