// Messages between nodes: where each kind goes, and the answers to those who want to join.
#include <algorithm>

#include "node/core/broker_monitor.h"
#include "node/core/membership/join_message.h"
#include "node/core/base/log_entries.h"

namespace sedge::node {

void Broker::State::send_peer(NodeId to, const std::string& address, PeerKind kind, ByteView payload, std::vector<SharedBytes> body) {
    if (address.empty()) return;
    const bool is_bulk = kind == PeerKind::chunks || kind == PeerKind::forward_request || kind == PeerKind::forward_reply ||
                         kind == PeerKind::repair_reply;
    SendPeer send{to, address, {}, std::move(body), is_bulk};
    PeerEnvelope envelope{kPeerVersion, options.mesh_id, options.node_id, options.start_nonce, to, kind, payload};
    // Peers must neither remember a disk that is still being checked, nor lower their mark to an older disk's.
    const bool is_vetted = !mesh.life.check_in && (!mesh.life.is_older || mesh.life.may_replicate());
    if (is_vetted) envelope.disk = own_disk();
    if (kind == PeerKind::chunks) envelope.asked_by = mesh.asked_by[to];
    encode_peer_envelope(envelope, send.header);
    effects.peer_sends.push_back(std::move(send));
}

void Broker::State::send_peer(NodeId to, PeerKind kind, ByteView payload, std::vector<SharedBytes> body) {
    if (const Member* known = member(to)) send_peer(to, known->facts.peer_address, kind, payload, std::move(body));
}

void Broker::State::flush_outbox() {
    for (auto& [node, box] : mesh.outbox) {
        Buffer payload;
        if (!box.follows.empty()) {
            encode_follows(box.follows, payload);
            send_peer(node, PeerKind::follow, payload);
        }
        if (!box.progress.empty()) {
            payload.clear();
            encode_progress(box.progress, payload);
            send_peer(node, PeerKind::progress, payload);
        }
        if (!box.chunks.empty()) {
            payload.clear();
            encode_chunks(box.chunks, payload);
            send_peer(node, PeerKind::chunks, payload, std::move(box.frames));
        }
    }
    mesh.outbox.clear();
}

void Broker::on_peer_message(Now now, InboundMessage& message) {
    State& s = *state_;
    const auto envelope = message.frames() == 0 ? std::nullopt : decode_peer_envelope(message.bytes(0));
    if (!envelope || s.mesh.membership == nullptr) {
        ++s.counters.undecodable;
        return;
    }
    if (envelope->kind == PeerKind::join_request && envelope->mesh_id.empty()) return s.on_join(now, *envelope);
    const bool is_to_us = envelope->mesh_id == s.options.mesh_id && envelope->to == s.options.node_id;
    if (is_to_us && envelope->kind == PeerKind::join_answer) return s.on_join_answer(now, *envelope);
    if (!is_to_us || envelope->from == s.options.node_id) {
        ++s.mesh.counters.refused_messages;
        if (envelope->mesh_id != s.options.mesh_id)
            s.mesh.notes.on_other_mesh(now.monotonic_ms, envelope->mesh_id, envelope->kind == PeerKind::join_answer);
        return;
    }
    s.hear_disk_mark(*envelope);
    if (s.mesh.life.stage == LifeState::Stage::alone) s.check_in(now, true);  // before its memory votes for anybody
    s.on_peer(now, *envelope, message);
}

void Broker::State::on_peer(Now now, const PeerEnvelope& envelope, InboundMessage& message) {
    const bool is_about_logs = envelope.kind == PeerKind::follow || envelope.kind == PeerKind::progress || envelope.kind == PeerKind::chunks;
    if (is_about_logs && is_outlived(envelope)) {
        ++mesh.counters.refused_messages;
        return;
    }
    switch (envelope.kind) {
        case PeerKind::gossip:
            if (const auto gossip = decode_gossip(envelope.payload))
                return mesh.membership->on_message(now.monotonic_ms, envelope.from, *gossip);
            break;
        case PeerKind::register_request:
            if (holds_many_votes()) return;  // it will be asked again
            [[fallthrough]];
        case PeerKind::register_reply:
        case PeerKind::register_news:
        case PeerKind::register_digest:
        case PeerKind::vote_request:
            if (mesh.registers->on_message(now.monotonic_ms, envelope.from, envelope.kind, envelope.payload)) return;
            break;
        case PeerKind::vote_page:
            if (mesh.registers->on_message(now.monotonic_ms, envelope.from, envelope.kind, envelope.payload)) return review_life(now);
            break;
        case PeerKind::follow:
            if (const auto follows = decode_follows(envelope.payload)) {
                if (member(envelope.from) == nullptr) return;  // it keeps nothing that is known here
                if (mesh.asked_by[envelope.from] != envelope.from_nonce) flush_outbox();  // what the start before had asked for
                mesh.asked_by[envelope.from] = envelope.from_nonce;
                for (const Follow& each : *follows) on_follow(now, envelope.from, each);
                return;
            }
            break;
        case PeerKind::progress:
            if (const auto progress = decode_progress(envelope.payload)) {
                for (const Progress& each : *progress) on_progress(now, envelope.from, each);
                return;
            }
            break;
        case PeerKind::chunks: return on_chunks(now, envelope, message);
        case PeerKind::forward_request: return on_forward_request(now, envelope, message);
        case PeerKind::forward_reply: return on_forward_reply(envelope, message);
        case PeerKind::clock:
            if (const auto clock_ms = decode_number(envelope.payload)) {
                if (member(envelope.from) != nullptr) on_clock_report(now, envelope.from, *clock_ms);
                return;
            }
            break;
        case PeerKind::log_question:
            if (on_log_question(envelope)) return;
            break;
        case PeerKind::log_state:
            if (on_log_state(now, envelope)) return;
            break;
        case PeerKind::repair_request:
        case PeerKind::repair_reply:
        case PeerKind::log_ends:
            if (monitor->on_peer(now, envelope, message)) return;
            break;
        case PeerKind::join_answer:
        case PeerKind::join_request: return;  // taken before, whatever mesh the sender names
    }
    ++counters.undecodable;
}

void Broker::on_peer_lost(Now now, NodeId peer) {
    if (state_->mesh.membership != nullptr) state_->mesh.membership->on_connection_lost(now.monotonic_ms, peer);
}

// A node of a mesh that reaches nobody of it: addresses have changed, its memory of them is lost, or another process has taken its place.
void Broker::State::ask_to_join(Now now) {
    mesh.next_join_ms = now.monotonic_ms + mesh_limits::kJoinAgainMs;
    if (mesh.membership->living() <= 1) ask_everybody(now);
}

void Broker::State::on_join(Now now, const PeerEnvelope& envelope) {
    const auto request = decode_join_request(envelope.payload);
    if (!request || request->self.id != envelope.from) {
        ++counters.undecodable;
        return;
    }
    const NodeFacts& facts = request->self.facts;
    if (request->self.id == options.node_id) return answer_double(envelope, facts.peer_address);
    if (mesh.life.check_in && mesh.life.check_in->is_first_sign_of(envelope.from)) ask_about_life(facts.peer_address, envelope.from);
    JoinAnswer answer;
    const Member* namesake = member(facts.name);
    const bool is_taken = namesake != nullptr && namesake->id != request->self.id && namesake->is_living();
    mesh.notes.on_join_request(now.monotonic_ms, request->self, is_taken);
    // A node that is starting only remembers who was alive. A namesake at the very address of the request is about to be found dead.
    if (is_taken && (!mesh.life.may_replicate() || namesake->facts.peer_address == facts.peer_address)) return;
    if (feature_level_of(request->self) < feature_level())
        answer.refused = too_old_for_mesh(request->self, feature_level());
    else if (is_taken)
        answer.refused = "a node named '" + facts.name + "' is alive in this mesh; give this one another --name";
    else if (member(request->self.id) == nullptr && mesh.membership->known() >= limits::kMaxNodes) {
        answer.refused = "the mesh has " + std::to_string(limits::kMaxNodes) + " nodes, which is the most";
        monitor->events().on_limit("nodes", answer.refused);
    }
    if (answer.refused.empty()) {
        answer.mesh_id = options.mesh_id;
        answer.members = mesh.membership->members();
        // Who knows this node hears of the others by gossip: all from everybody would cost the square of the mesh.
        if (envelope.to != NodeId{})
            std::erase_if(answer.members, [&](const Member& each) { return each.id != options.node_id && each.id != request->self.id; });
        if (!mesh.life.may_speak()) {
            // What a silent start remembers of who asks may be long over, and it may be a copy: nobody is to take it for its node yet.
            std::erase_if(answer.members, [&](const Member& each) { return each.id == request->self.id; });
            for (Member& each : answer.members)
                if (each.id == options.node_id) each.incarnation = 0;
        }
    }
    answer_join(envelope, facts.peer_address, answer);
}

}  // namespace sedge::node
