#include "node/core/peer/peer_sender.h"

#include <utility>

namespace sedge::node {
namespace {

// A heartbeat must not overtake records, or a follower whose records are stuck would seem up to date.
bool uses_bulk_connection(PeerKind kind) {
    return kind == PeerKind::chunks || kind == PeerKind::forward_request || kind == PeerKind::forward_reply ||
           kind == PeerKind::repair_reply || kind == PeerKind::replica_heartbeat;
}

bool is_routine(PeerKind kind) {
    return uses_bulk_connection(kind) || kind == PeerKind::gossip || kind == PeerKind::progress ||
           kind == PeerKind::stream_ack || kind == PeerKind::register_summary || kind == PeerKind::clock ||
           kind == PeerKind::log_ends || kind == PeerKind::check_question || kind == PeerKind::check_answer;
}

}  // namespace

PeerEnvelope PeerSender::envelope(NodeId to, PeerKind kind, ByteView payload) const {
    PeerEnvelope made{kPeerVersion, options_.mesh_id, options_.node_id, options_.start_nonce, to, kind, payload};
    made.disk = disk_->reported_disk_mark();
    made.generation = addresses_.generation();
    return made;
}

void PeerSender::send(NodeId to, PeerKind kind, ByteView payload, std::vector<SharedBytes> body,
                      std::uint64_t asked_by) {
    const std::string_view address = addresses_.peer_address(to);
    if (address.empty()) return;
    PeerEnvelope header = envelope(to, kind, payload);
    header.asked_by = asked_by;
    SendPeer message{to, std::string(address), {}, std::move(body), uses_bulk_connection(kind)};
    message.is_routine = is_routine(kind);
    encode_peer_envelope(header, message.header);
    effects_.push_back(std::move(message));
}

void PeerSender::send_probe(NodeId to, ByteView payload) {
    if (addresses_.peer_address(to).empty()) return;
    send(to, PeerKind::gossip, payload);
    effects_.back().is_probe = true;
}

void PeerSender::send_to_address(NodeId to, const std::string& address, const PeerEnvelope& envelope) {
    SendPeer message{to, address, {}, {}};
    encode_peer_envelope(envelope, message.header);
    effects_.push_back(std::move(message));
}

}  // namespace sedge::node
