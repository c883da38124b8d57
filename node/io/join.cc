#include "node/io/join.h"

#include <poll.h>

#include <algorithm>

#include "node/core/membership/gossip_message.h"
#include "node/core/startup/bootstrap.h"
#include "node/core/startup/join_refusals.h"
#include "node/core/peer/peer_envelope.h"
#include "node/io/os/log.h"
#include "node/io/security_report.h"
#include "node/io/storage/node_identity.h"

namespace sedge::node {
namespace {

std::string peer_endpoint_of(const HostPort& member) { return "tcp://" + to_string(port_above(member, kPeerPortDistance)); }

// It goes into the data directory, to stay.
bool is_mesh_id(std::string_view text) {
    return text.size() == std::string_view(kNoMesh).size() && text != kNoMesh &&
           text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string listed(const std::vector<HostPort>& members) {
    std::string out;
    for (const HostPort& each : members) out += (out.empty() ? "" : ",") + to_string(each);
    return out;
}

void wait_for_peers(PeerTransport& peers, std::uint64_t most_ms) {
    std::vector<pollfd> polled{{peers.fd(), POLLIN, 0}};
    for (const int fd : peers.monitor_fds()) polled.push_back({fd, POLLIN, 0});
    if (!peers.has_input()) ::poll(polled.data(), polled.size(), static_cast<int>(std::min<std::uint64_t>(most_ms, 100)));
}

// The messages of a node without a mesh.
class Joiner {
  public:
    Joiner(const JoinOptions& options, PeerTransport& peers) : options_(options), peers_(peers), refusals_(options.accept_refusal_after_ms) {
        for (const HostPort& each : options.members) addresses_.push_back(peer_endpoint_of(each));
        if (!options.caller.empty()) addresses_.push_back(options.caller);
        if (options.bootstraps) bootstrap_.emplace(addresses_, options.self.facts.peer_address, options.start_nonce);
    }

    // Most of a bootstrap list has no mesh to offer, so then all are asked at once.
    void ask(std::uint64_t now_ms) {
        Buffer request;
        encode_join_request({options_.self}, request);
        for (std::size_t i = 0; i < addresses_.size(); ++i)
            if (bootstrap_ || i == asked_ % addresses_.size()) send(addresses_[i], PeerKind::join_request, join_nonce(), request, now_ms);
        if (asked_++ == 0 || !bootstrap_) return;
        for (const Bootstrap::Outgoing& each : bootstrap_->probes()) send_probe(each, now_ms);
    }

    // The final answer, if this message brings one.
    std::optional<JoinAnswer> take(const PeerEnvelope& envelope, std::uint64_t now_ms) {
        others_wait_ = others_wait_ || envelope.kind == PeerKind::join_request;
        if (envelope.kind == PeerKind::bootstrap_probe && bootstrap_) {
            const auto probe = decode_bootstrap_probe(envelope.payload);
            if (const auto response = probe ? bootstrap_->on_message(envelope.from_nonce, *probe) : std::nullopt) send_probe(*response, now_ms);
            if (bootstrap_->may_create_mesh()) return JoinAnswer{};
        }
        if (envelope.kind != PeerKind::join_answer || envelope.to != options_.self.id) return std::nullopt;
        auto answer = decode_join_answer(envelope.payload);
        if (!answer) return std::nullopt;
        const bool is_current = !bootstrap_ || envelope.asked_by == join_nonce();
        const bool is_final = answer->refused.empty() ? is_current && is_mesh_id(answer->mesh_id) : refusals_.is_final(now_ms);
        return is_final ? answer : std::nullopt;
    }

    // Empty unless a member refuses this node's keys.
    std::string key_mismatch() const {
        const auto refusing = peers_.refusing_peers();
        return refusing.empty() ? "" : key_mismatch_text(refusing.front().address, refusing.front().refusal);
    }

    // Another member may still take this node's keys, so each is asked twice first.
    bool is_locked_out() const { return asked_ > 2 * addresses_.size() && peers_.statistics().connected == 0 && !key_mismatch().empty(); }

    std::string hint() const {
        if (std::string mismatch = key_mismatch(); !mismatch.empty()) return mismatch;
        if (bootstrap_) return bootstrap_->obstacle();
        if (others_wait_) return "others only wait to join, too: if there is no mesh yet, start one of them without --join, or all with --bootstrap-expect";
        return "is one of them running, is that the port of its --listen, and does it reach " + options_.self.facts.peer_address + "?";
    }

  private:
    std::uint64_t join_nonce() const { return bootstrap_ ? bootstrap_->join_nonce() : options_.start_nonce; }

    void send(const std::string& address, PeerKind kind, std::uint64_t nonce, ByteView payload, std::uint64_t now_ms) {
        SendPeer message{NodeId{}, address, {}, {}};
        encode_peer_envelope({kPeerVersion, {}, options_.self.id, nonce, NodeId{}, kind, payload}, message.header);
        peers_.send(std::move(message), now_ms);
    }

    void send_probe(const Bootstrap::Outgoing& outgoing, std::uint64_t now_ms) {
        Buffer payload;
        encode_bootstrap_probe(outgoing.probe, payload);
        send(outgoing.address, PeerKind::bootstrap_probe, options_.start_nonce, payload, now_ms);
    }

    const JoinOptions& options_;
    PeerTransport& peers_;
    JoinRefusals refusals_;
    std::vector<std::string> addresses_;
    std::optional<Bootstrap> bootstrap_;
    std::size_t asked_ = 0;
    bool others_wait_ = false;  // another node has asked this one to let it in
};

}  // namespace

std::string await_caller(PeerTransport& peers, WallClock& clock, const std::atomic<bool>& stop) {
    // A caller dials again within a second. Its first messages may lack its address, which each digest has.
    constexpr std::uint64_t kListenMs = 1'500, kListenToCallerMs = 20'000;
    const std::uint64_t began_ms = clock.now().monotonic_ms;
    std::uint64_t listen_ms = kListenMs;
    ZmqInbound message;
    for (std::uint64_t now_ms = began_ms; now_ms < began_ms + listen_ms && !stop.load(); now_ms = clock.now().monotonic_ms) {
        peers.watch_links(now_ms, [](NodeId, PeerLane) {});
        while (peers.receive(message)) {
            const auto envelope = message.frames() == 0 ? std::nullopt : decode_peer_envelope(message.bytes(0));
            if (!envelope || !is_mesh_id(envelope->mesh_id)) continue;
            listen_ms = kListenToCallerMs;
            if (const auto request = envelope->kind == PeerKind::join_request ? decode_join_request(envelope->payload) : std::nullopt)
                return request->self.facts.peer_address;
            const auto gossip = envelope->kind == PeerKind::gossip ? decode_gossip(envelope->payload) : std::nullopt;
            if (!gossip) continue;
            const auto caller = std::ranges::find(gossip->rumours, envelope->from, &Member::id);
            if (caller != gossip->rumours.end() && !caller->facts.peer_address.empty()) return caller->facts.peer_address;
        }
        wait_for_peers(peers, began_ms + listen_ms - now_ms);
    }
    return {};
}

Result<JoinAnswer> join_mesh(const JoinOptions& options, PeerTransport& peers, WallClock& clock, const std::atomic<bool>& stop) {
    log_info("joining", {{"members", listed(options.members) + options.caller}, {"answers_to", options.self.facts.peer_address}});
    ZmqInbound message;
    Joiner joiner(options, peers);
    std::uint64_t ask_ms = 0, tell_ms = clock.now().monotonic_ms + options.tell_every_ms;
    const std::uint64_t give_up_ms = clock.now().monotonic_ms + options.caller_patience_ms;
    while (true) {
        const std::uint64_t now_ms = clock.now().monotonic_ms;
        if (!options.caller.empty() && now_ms >= give_up_ms) return JoinAnswer{};
        if (now_ms >= ask_ms) {
            options.keep_waiting();
            joiner.ask(now_ms);
            ask_ms = now_ms + options.ask_again_ms;
        }
        if (now_ms >= tell_ms) {
            tell_ms = now_ms + options.tell_every_ms;
            log_warning("still_joining", {{"members", listed(options.members) + options.caller}, {"hint", joiner.hint()}});
        }
        peers.watch_links(now_ms, [](NodeId, PeerLane) {});
        if (joiner.is_locked_out()) return Status{ErrorCode::invalid_config, "cannot join: " + joiner.key_mismatch()};
        while (peers.receive(message)) {
            const auto envelope = message.frames() == 0 ? std::nullopt : decode_peer_envelope(message.bytes(0));
            auto answer = envelope ? joiner.take(*envelope, now_ms) : std::nullopt;
            if (!answer) continue;
            if (!answer->refused.empty() && !options.caller.empty()) return JoinAnswer{};
            if (!answer->refused.empty()) return Status{ErrorCode::invalid_config, "the mesh refuses this node: " + answer->refused};
            return std::move(*answer);
        }
        wait_for_peers(peers, ask_ms - now_ms);
        if (stop.load()) return Status{ErrorCode::shutting_down, "stopped while joining"};
    }
}

}  // namespace sedge::node
