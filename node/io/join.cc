#include "node/io/join.h"

#include <poll.h>

#include <algorithm>

#include "node/core/startup/join_refusals.h"
#include "node/core/peer/peer_envelope.h"
#include "node/io/os/log.h"
#include "node/io/security_report.h"
#include "node/io/storage/node_identity.h"

namespace sedge::node {
namespace {

SendPeer request_to(const JoinOptions& options, const HostPort& member) {
    Buffer payload;
    encode_join_request({options.self}, payload);
    SendPeer request{NodeId{}, "tcp://" + to_string(port_above(member, kPeerPortDistance)), {}, {}};
    encode_peer_envelope({kPeerVersion, {}, options.self.id, options.start_nonce, NodeId{}, PeerKind::join_request, payload}, request.header);
    return request;
}

// It goes into the data directory, to stay.
bool is_mesh_id(std::string_view text) {
    return text.size() == std::string_view(kNoMesh).size() && text != kNoMesh &&
           text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::optional<JoinAnswer> answer_in(ZmqInbound& message, NodeId self) {
    const auto envelope = message.frames() == 0 ? std::nullopt : decode_peer_envelope(message.bytes(0));
    if (!envelope || envelope->kind != PeerKind::join_answer || envelope->to != self) return std::nullopt;
    auto answer = decode_join_answer(envelope->payload);
    if (answer && answer->refused.empty() && !is_mesh_id(answer->mesh_id)) return std::nullopt;
    return answer;
}

bool is_join_request(ZmqInbound& message) {
    const auto envelope = message.frames() == 0 ? std::nullopt : decode_peer_envelope(message.bytes(0));
    return envelope && envelope->kind == PeerKind::join_request;
}

std::string listed(const std::vector<HostPort>& members) {
    std::string out;
    for (const HostPort& each : members) out += (out.empty() ? "" : ",") + to_string(each);
    return out;
}

}  // namespace

Result<JoinAnswer> join_mesh(const JoinOptions& options, PeerTransport& peers, WallClock& clock, const std::atomic<bool>& stop) {
    log_info("joining", {{"members", listed(options.members)}, {"answers_to", options.self.facts.peer_address}});
    ZmqInbound message;
    std::size_t next = 0;
    bool others_wait = false;  // somebody asks this node to let it in
    std::uint64_t ask_ms = 0, tell_ms = clock.now().monotonic_ms + options.tell_every_ms;
    JoinRefusals refusals(options.accept_refusal_after_ms);
    while (true) {
        const std::uint64_t now_ms = clock.now().monotonic_ms;
        if (now_ms >= ask_ms) {
            peers.send(request_to(options, options.members[next++ % options.members.size()]), now_ms);
            ask_ms = now_ms + options.ask_again_ms;
        }
        if (now_ms >= tell_ms) {
            tell_ms = now_ms + options.tell_every_ms;
            log_warning("still_joining", {{"members", listed(options.members)},
                                          {"hint", others_wait ? "others only wait to join, too: if there is no mesh yet, start one of them without --join" :
                                                                 "is one of them running, is that the port of its --listen, and does it reach " +
                                                                     options.self.facts.peer_address + "?"}});
        }
        peers.watch_links(now_ms, [](NodeId) {});
        // Another member may still take this node's keys, so each is asked twice first.
        if (const auto refusing = peers.refusing_peers(); !refusing.empty() && next > 2 * options.members.size() && peers.statistics().connected == 0)
            return Status{ErrorCode::invalid_config, "cannot join: " + key_mismatch_text(refusing.front().address, refusing.front().refusal)};
        while (peers.receive(message)) {
            others_wait = others_wait || is_join_request(message);
            auto answer = answer_in(message, options.self.id);
            if (!answer || (!answer->refused.empty() && !refusals.is_final(now_ms))) continue;
            if (!answer->refused.empty()) return Status{ErrorCode::invalid_config, "the mesh refuses this node: " + answer->refused};
            return std::move(*answer);
        }
        std::vector<pollfd> polled{{peers.fd(), POLLIN, 0}};
        for (const int fd : peers.monitor_fds()) polled.push_back({fd, POLLIN, 0});
        if (!peers.has_input()) ::poll(polled.data(), polled.size(), static_cast<int>(std::min<std::uint64_t>(ask_ms - now_ms, 100)));
        if (stop.load()) return Status{ErrorCode::shutting_down, "stopped while joining"};
    }
}

}  // namespace sedge::node
