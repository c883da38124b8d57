#include "node/core/cluster/survivor_survey.h"

#include <utility>

#include "node/core/base/mesh_limits.h"

namespace sedge::node {
namespace {

// A member that is silent for so long is left out, unless gossip still calls it alive.
constexpr std::uint64_t kSurveyListenMs = 2'000;

}  // namespace

void SurvivorSurvey::begin(Now now, std::uint64_t nonce) {
    const std::uint64_t listen_ms = cluster_.links().slowest_timeout_ms(kSurveyListenMs, RoundTrips::stall);
    running_ = Running{nonce, now.monotonic_ms + listen_ms, now.monotonic_ms + cluster_.request_timeout_ms()};
}

// An older disk does not vote until a majority has admitted its new acceptor.
AcceptorId SurvivorSurvey::own_vote() const {
    const Registers& registers = cluster_.registers();
    const bool is_stale = lifecycle_.stage() == Lifecycle::Stage::claiming && registers.is_silent();
    return is_stale ? AcceptorId{} : registers.acceptor_id();
}

SurvivorSurvey::Finding SurvivorSurvey::review(Now now) {
    std::set<AcceptorId> votes{own_vote()};
    bool is_awaited = false, is_any_silent = false, is_any_heard = false;
    for (const Member& member : cluster_.members()) {
        if (member.id == options_.node_id) continue;
        Peer& peer = running_->peers[member.id];
        if (!peer.is_done && now.monotonic_ms >= peer.resend_ms) request(now, member.id, peer);
        votes.insert(peer.voter);
        is_any_silent = is_any_silent || !peer.has_responded;
        is_any_heard = is_any_heard || peer.has_responded;
        const bool is_alive = peer.has_responded || (lifecycle_.may_gossip() && member.is_living());
        is_awaited = is_awaited || (is_alive && !peer.is_done);
    }
    // The voter of two nodes decides alone, but its partitions may still wait for the other node's logs.
    const bool is_last_node = cluster_.registers().is_only_voter() && is_any_silent && !is_any_heard;
    if (cluster_.registers().voters().is_quorum(votes) && !is_last_node) return Finding::majority_alive;
    if (running_->yields) return Finding::yields;
    if (is_awaited) return now.monotonic_ms < running_->deadline_ms ? Finding::none_yet : Finding::incomplete;
    return is_any_silent && now.monotonic_ms < running_->listens_until_ms ? Finding::none_yet : Finding::no_majority;
}

void SurvivorSurvey::request(Now now, NodeId node, Peer& peer) {
    peer.resend_ms = now.monotonic_ms + cluster_.links().timeout_ms(node, mesh_limits::kAskAgainMs);
    Buffer payload;
    encode_vote_request({running_->nonce, {}, peer.next}, payload);
    peers_.send(node, PeerKind::survey_request, payload);
}

bool SurvivorSurvey::on_request(const PeerEnvelope& envelope) {
    const auto asked = decode_vote_request(envelope.payload);
    if (!asked) return false;
    const bool is_listing = asked->acceptor != AcceptorId{};
    if (running_ && !is_listing && envelope.from < options_.node_id) running_->yields = true;
    SurveyPage page{own_vote(), running_.has_value(), cluster_.registers().newest_values(asked->from)};
    page.values.nonce = asked->nonce;
    const RegisterKey family = is_listing ? asked->from.substr(0, asked->from.find('/') + 1) : RegisterKey();
    std::erase_if(page.values.accepted, [&](const auto& each) { return !each.first.starts_with(family); });
    Buffer payload;
    encode_survey_page(page, payload);
    peers_.send(envelope.from, PeerKind::survey_page, payload);
    return true;
}

bool SurvivorSurvey::on_page(Now now, const PeerEnvelope& envelope) {
    auto page = decode_survey_page(envelope.payload);
    if (!page) return false;
    if (!running_ || page->values.nonce != running_->nonce) return true;
    const auto found = running_->peers.find(envelope.from);
    if (found == running_->peers.end() || found->second.is_done || page->values.from != found->second.next) return true;
    running_->yields = running_->yields || (page->is_forcing && envelope.from < options_.node_id);
    cluster_.registers().learn_voters(now.monotonic_ms, page->values.fence.voters);
    merge(std::move(page->values.accepted));
    Peer& peer = found->second;
    peer = {page->voter, page->values.next, true, page->values.next.empty(), 0};
    if (!peer.is_done) request(now, envelope.from, peer);
    return true;
}

void SurvivorSurvey::merge(RegisterNews&& values) {
    for (auto& [key, value] : values) {
        if (running_->newest.size() >= mesh_limits::kMaxRegisterKeys && !running_->newest.contains(key)) continue;
        ChosenValue& newest = running_->newest[key];
        if (value.ballot > newest.ballot) newest = std::move(value);
    }
}

std::set<NodeId> SurvivorSurvey::survivors() const {
    std::set<NodeId> nodes{options_.node_id};
    for (const auto& [node, peer] : running_->peers) {
        if (peer.is_done) nodes.insert(node);
    }
    return nodes;
}

// A survivor may have sent values before it, or this node, had heard of their floor.
std::map<RegisterKey, RegisterValue> SurvivorSurvey::values() {
    RegisterKey from;
    do {
        VotePage own = cluster_.registers().newest_values(from);
        from = own.next;
        merge(std::move(own.accepted));
    } while (!from.empty());
    std::map<RegisterKey, RegisterValue> out;
    for (const auto& [key, newest] : running_->newest) {
        if (!cluster_.registers().is_void(key, newest.ballot)) out.emplace(key, newest.value);
    }
    return out;
}

}  // namespace sedge::node
