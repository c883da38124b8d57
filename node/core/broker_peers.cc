// Messages between nodes: where each kind goes.
#include "node/core/broker_monitor.h"
#include "node/core/base/log_entries.h"

namespace sedge::node {

void Broker::on_peer_message(Now now, InboundMessage& message) {
    State& s = *state_;
    const auto envelope = message.frames() == 0 ? std::nullopt : decode_peer_envelope(message.bytes(0));
    if (!envelope || !s.cluster.has_started()) {
        ++s.counters.undecodable;
        return;
    }
    if (envelope->kind == PeerKind::join_request && envelope->mesh_id.empty()) {
        if (!s.joins.on_join_request(now, *envelope)) ++s.counters.undecodable;
        return;
    }
    const bool is_to_us = envelope->mesh_id == s.options.mesh_id && envelope->to == s.options.node_id;
    if (is_to_us && envelope->kind == PeerKind::join_answer) return s.fencing.on_join_response(now, *envelope);
    if (!is_to_us || envelope->from == s.options.node_id) {
        ++s.mesh.counters.refused_messages;
        if (envelope->mesh_id != s.options.mesh_id)
            s.mesh.notes.on_other_mesh(now.monotonic_ms, envelope->mesh_id, envelope->kind == PeerKind::join_answer);
        return;
    }
    s.fencing.on_peer_message(now, *envelope);
    if (!s.on_peer(now, *envelope, message)) ++s.counters.undecodable;
}

bool Broker::State::on_peer(Now now, const PeerEnvelope& envelope, InboundMessage& message) {
    const bool is_about_logs = envelope.kind == PeerKind::follow || envelope.kind == PeerKind::progress || envelope.kind == PeerKind::chunks;
    if (is_about_logs && incarnations.is_superseded(envelope)) {
        ++mesh.counters.refused_messages;
        return true;
    }
    switch (envelope.kind) {
        case PeerKind::gossip: return gossiper.on_gossip(now, envelope);
        case PeerKind::register_request:
            if (acceptor.is_backlogged()) return true;  // it will be asked again
            [[fallthrough]];
        case PeerKind::register_reply:
        case PeerKind::register_news:
        case PeerKind::register_digest:
        case PeerKind::vote_request: return cluster.registers().on_message(now.monotonic_ms, envelope.from, envelope.kind, envelope.payload);
        case PeerKind::vote_page:
            if (!cluster.registers().on_message(now.monotonic_ms, envelope.from, envelope.kind, envelope.payload)) return false;
            fencing.review(now);
            return true;
        case PeerKind::follow: return replicas.on_follows(now, envelope);
        case PeerKind::progress: return replicas.on_progress(now, envelope);
        case PeerKind::chunks: return replicas.on_chunks(now, envelope, message);
        case PeerKind::forward_request: on_forward_request(now, envelope, message); return true;
        case PeerKind::forward_reply: on_forward_reply(envelope, message); return true;
        case PeerKind::clock: {
            const auto clock_ms = decode_number(envelope.payload);
            if (clock_ms && cluster.member(envelope.from) != nullptr) {
                mesh.notes.on_clock(envelope.from, *clock_ms, now.wall_ms);
                clock.on_clock_report(now, envelope.from, *clock_ms);
            }
            return clock_ms.has_value();
        }
        case PeerKind::log_question: return recovery.on_log_question(envelope);
        case PeerKind::log_state: return replicas.on_log_state(now, envelope);
        case PeerKind::repair_request:
        case PeerKind::repair_reply:
        case PeerKind::log_ends: return monitor->on_peer(now, envelope, message);
        case PeerKind::join_answer:
        case PeerKind::join_request: return true;  // taken before, whatever mesh the sender names
    }
    return false;
}

void Broker::on_peer_lost(Now now, NodeId peer) {
    if (state_->cluster.has_started()) state_->cluster.membership().on_connection_lost(now.monotonic_ms, peer);
}

}  // namespace sedge::node
