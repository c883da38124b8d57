// How a node finds out who is alive: probes, probes through others, suspicions and their end.
#include <algorithm>
#include <utility>

#include "node/core/membership/membership.h"

namespace sedge::node {
namespace {

// A timer that fires later than this shows that the node itself was paused or overloaded.
constexpr std::uint64_t kOwnStallMs = 50;
constexpr std::uint64_t kLatePingMs = 20, kCalmAfterMs = 5'000;
// The others still measure the link, and show whether this node is heard.
constexpr std::uint32_t kMaxSparedProbes = 7;

}  // namespace

// While this node does not run, responses wait unread in its queues, so that time does not count against a peer. The
// first kOwnStallMs do count, or a node that is always late would never detect a failure.
void Membership::discount_own_stall(std::uint64_t now_ms) {
    const std::uint64_t last_ms = std::exchange(last_event_ms_, std::max(last_event_ms_, now_ms));
    if (now_ms <= last_ms + kOwnStallMs || now_ms <= next_tick_ms() + kOwnStallMs) return;
    const std::uint64_t stall_ms = now_ms - last_ms - kOwnStallMs;
    for (auto& [sequence, probe] : probes_) probe.started_ms += stall_ms;
    for (auto& [id, entry] : members_)
        if (entry.member.state == MemberState::suspect) entry.since_ms += stall_ms;
}

// Until others are asked to probe too.
std::uint64_t Membership::ping_timeout_ms(NodeId target) const {
    return link_times_.timeout_ms(target, health_.stretch(options_.ping_timeout_ms), RoundTrips::prompt);
}

// Until the target is a suspect.
std::uint64_t Membership::probe_timeout_ms(NodeId target) const {
    return link_times_.timeout_ms(target, health_.stretch(options_.probe_interval_ms), RoundTrips::reconnect);
}

void Membership::send_ping(std::uint64_t now_ms, NodeId target, std::uint64_t sequence) {
    link_times_.on_ping_sent(now_ms, target, sequence);
    send(target, {Ping{sequence, target}, {}});
}

// The regular probes are too rare for a new link, or one that has changed. Nobody is suspected if this ping is lost.
void Membership::measure_link(std::uint64_t now_ms, NodeId peer) {
    const Member* member = find(peer);
    if (member == nullptr || peer == self_id_ || !member->is_living()) return;
    if (!link_times_.wants_sample(now_ms, peer)) return;
    const std::uint64_t sequence = kMeasuringPing | next_sequence_++;
    link_times_.on_ping_sent(now_ms, peer, sequence);
    outgoing_.push_back({peer, {Ping{sequence, peer}, {}}});
}

// Two nodes need not probe each other. The one with the higher id probes when the other's ping is missing, which is as soon.
void Membership::await_next_ping(std::uint64_t now_ms, NodeId from) {
    const auto found = members_.find(from);
    if (found == members_.end() || from >= self_id_ || found->second.member.state != MemberState::alive) return;
    found->second.ping_due_ms = now_ms + (living() - 1) * options_.probe_interval_ms + kLatePingMs;
}

bool Membership::spare_probe(NodeId target) {
    Entry& entry = members_.at(target);
    const auto is_unchanged = [this](const auto& each) { return last_event_ms_ >= each.second.since_ms + kCalmAfterMs; };
    const bool is_calm = health_.stretch(1) == 1 && rumours_.size() == 0 && entry.member.state == MemberState::alive &&
                         std::all_of(members_.begin(), members_.end(), is_unchanged);
    const bool spares = is_calm && entry.ping_due_ms != UINT64_MAX && entry.spared_probes < kMaxSparedProbes;
    entry.spared_probes = spares ? entry.spared_probes + 1 : 0;
    return spares;
}

void Membership::on_tick(std::uint64_t now_ms) {
    discount_own_stall(now_ms);
    tick_relays(now_ms);
    tick_probes(now_ms);
    tick_suspicions(now_ms);
    for (auto& [id, entry] : members_) {
        if (now_ms < entry.ping_due_ms) continue;
        entry.ping_due_ms = UINT64_MAX;
        if (entry.spared_probes != 0 && entry.member.is_living()) start_probe(now_ms, id);
    }
    if (now_ms >= next_probe_ms_) {
        next_probe_ms_ = now_ms + health_.stretch(options_.probe_interval_ms);
        if (const auto target = next_probe_target(); target && !spare_probe(*target)) start_probe(now_ms, *target);
        forget_tombstones(now_ms);
    }
    if (now_ms >= next_digest_ms_) {
        // A random part of the interval, so that nodes that started together do not all ask at once.
        next_digest_ms_ = now_ms + options_.digest_interval_ms / 2 + random_.below(options_.digest_interval_ms);
        // With this node's own facts: the other may have forgotten whom to answer.
        for (const NodeId other : pick_others(1, self_id_)) send(other, {Digest{fingerprint()}, {self()}});
        if (const auto other = pick_dead()) send(*other, {Digest{fingerprint()}, {self()}});
    }
}

std::uint64_t Membership::next_tick_ms() const {
    std::uint64_t next = std::min(next_probe_ms_, next_digest_ms_);
    for (const auto& [sequence, probe] : probes_) {
        const std::uint64_t patience = probe.asked_others ? probe_timeout_ms(probe.target) : ping_timeout_ms(probe.target);
        next = std::min(next, probe.started_ms + patience);
    }
    for (const auto& [sequence, relay] : relays_) next = std::min(next, relay.nack_at_ms);
    for (const auto& [id, entry] : members_)
        if (entry.member.state == MemberState::suspect) next = std::min({next, suspicion_deadline_ms(entry), entry.remind_ms});
    for (const auto& [id, entry] : members_) next = std::min(next, entry.ping_due_ms);
    return next;
}

// Everybody once a round, in a random order that stays: so nobody waits longer than a round for its next probe (SWIM, section 4.3, draws a new
// order each round, and may leave somebody alone for two).
std::optional<NodeId> Membership::next_probe_target() {
    for (std::size_t looked_at = 0; looked_at <= round_.size(); ++looked_at) {
        if (next_in_round_ >= round_.size()) begin_round();
        if (round_.empty()) break;
        const NodeId target = round_[next_in_round_++];
        const Member* member = find(target);
        if (member != nullptr && member->is_living()) return target;
    }
    return std::nullopt;
}

void Membership::begin_round() {
    next_in_round_ = 0;
    std::erase_if(round_, [this](NodeId id) { return !members_.contains(id); });
    for (const auto& [id, entry] : members_) {
        if (id == self_id_ || std::find(round_.begin(), round_.end(), id) != round_.end()) continue;
        round_.insert(round_.begin() + static_cast<std::ptrdiff_t>(random_.below(round_.size() + 1)), id);
    }
}

void Membership::start_probe(std::uint64_t now_ms, NodeId target) {
    const bool under_way = std::any_of(probes_.begin(), probes_.end(),
                                       [target](const auto& entry) { return entry.second.target == target; });
    if (under_way) return;
    const std::uint64_t sequence = next_sequence_++;
    probes_[sequence] = Probe{target, sequence, now_ms, false, 0};
    send_ping(now_ms, target, sequence);
}

void Membership::on_connection_lost(std::uint64_t now_ms, NodeId peer) {
    discount_own_stall(now_ms);
    const Member* member = find(peer);
    if (member == nullptr || peer == self_id_ || !member->is_living()) return;
    start_probe(now_ms, peer);
    for (auto& [sequence, probe] : probes_)
        if (probe.target == peer && !probe.asked_others) ask_others(probe);
    suspect(now_ms, peer);
    members_.at(peer).connection_broke = true;
}

void Membership::on_silence(std::uint64_t now_ms, NodeId peer) {
    discount_own_stall(now_ms);
    const Member* member = find(peer);
    if (member != nullptr && peer != self_id_ && member->is_living()) start_probe(now_ms, peer);
}

void Membership::ask_others(Probe& probe) {
    probe.asked_others = true;
    for (const NodeId other : pick_others(options_.indirect_probes, probe.target)) {
        send(other, {IndirectPing{probe.sequence, probe.target}, {}});
        ++probe.nacks_due;
    }
}

void Membership::tick_probes(std::uint64_t now_ms) {
    std::vector<NodeId> silent;
    for (auto& [sequence, probe] : probes_) {
        if (!probe.asked_others && now_ms >= probe.started_ms + ping_timeout_ms(probe.target))
            ask_others(probe);
        if (now_ms < probe.started_ms + probe_timeout_ms(probe.target)) continue;
        silent.push_back(probe.target);
        // Helpers that sent not even a Nack hint that the trouble is here.
        health_.worse(static_cast<std::uint32_t>(probe.nacks_due));
    }
    for (const NodeId target : silent) {
        std::erase_if(probes_, [target](const auto& entry) { return entry.second.target == target; });
        suspect(now_ms, target);
    }
}

void Membership::suspect(std::uint64_t now_ms, NodeId target) {
    Entry& entry = members_.at(target);
    if (entry.member.state == MemberState::alive) {
        Member news = entry.member;
        news.state = MemberState::suspect;
        store(now_ms, entry, news, self_id_);
        tell_some(news);  // they probe it too: what several find out needs less time than what one suspects alone
    } else if (entry.member.state == MemberState::suspect) {
        learn(now_ms, Member(entry.member), self_id_);  // our own confirmation
    }
}

std::uint64_t Membership::suspicion_deadline_ms(const Entry& entry) const {
    const NodeId id = entry.member.id;
    if (entry.connection_broke) return entry.since_ms + link_times_.timeout_ms(id, options_.broken_connection_ms, RoundTrips::reconnect);
    const std::size_t nodes = living();
    const std::uint64_t min_ms = suspicion_min_ms(options_.probe_interval_ms, nodes, options_.suspicion_multiplier);
    const auto max_ms = static_cast<std::uint64_t>(static_cast<double>(min_ms) * options_.suspicion_max_factor);
    // The suspect, the first to suspect it: so many others could confirm at most.
    const std::size_t others = nodes > 2 ? nodes - 2 : 0;
    const auto wanted = static_cast<std::uint32_t>(std::min(others, options_.indirect_probes - 1));
    const auto confirmations = static_cast<std::uint32_t>(entry.suspected_by.empty() ? 0 : entry.suspected_by.size() - 1);
    return entry.since_ms + suspicion_timeout_ms(link_times_.timeout_ms(id, min_ms, RoundTrips::stall),
                                                 link_times_.timeout_ms(id, max_ms, RoundTrips::failure), wanted, confirmations);
}

void Membership::tick_suspicions(std::uint64_t now_ms) {
    for (auto& [id, entry] : members_) {
        if (entry.member.state != MemberState::suspect) continue;
        if (now_ms < suspicion_deadline_ms(entry)) {
            // One lost message must not cost a life: the suspect is told again and again, until it refutes.
            if (now_ms < entry.remind_ms) continue;
            entry.remind_ms = now_ms + std::max(options_.ping_timeout_ms, link_times_.round_trip_ms(id) / 2);
            send_ping(now_ms, id, next_sequence_++);
            continue;
        }
        Member news = entry.member;
        news.state = MemberState::dead;
        store(now_ms, entry, news, self_id_);
    }
}

void Membership::tick_relays(std::uint64_t now_ms) {
    for (auto& [sequence, relay] : relays_) {
        if (relay.nacked || now_ms < relay.nack_at_ms) continue;
        relay.nacked = true;
        relay.nack_at_ms = now_ms + link_times_.slowest_timeout_ms(health_.stretch(options_.probe_interval_ms));  // a late Ack is still passed on
        send(relay.asker, {Nack{relay.asked_sequence}, {}});
    }
    std::erase_if(relays_, [now_ms](const auto& entry) { return entry.second.nacked && now_ms >= entry.second.nack_at_ms; });
}

void Membership::forget_tombstones(std::uint64_t now_ms) {
    std::erase_if(members_, [&](const auto& entry) {
        const bool is_over = now_ms >= entry.second.since_ms + options_.tombstone_ms && entry.first != self_id_ && is_settled(entry.second.member);
        if (is_over) link_times_.forget(entry.first);
        return is_over;
    });
}

// Two halves of a mesh that called each other dead meet again only if somebody still talks to the dead.
// A node that left may return with a restored disk that knows no other node.
std::optional<NodeId> Membership::pick_dead() {
    std::vector<NodeId> dead;
    for (const auto& [id, entry] : members_)
        if (id != self_id_ && !entry.member.is_living()) dead.push_back(id);
    if (dead.empty()) return std::nullopt;
    return dead[static_cast<std::size_t>(random_.below(dead.size()))];
}

std::vector<NodeId> Membership::pick_others(std::size_t count, NodeId except) {
    std::vector<NodeId> candidates;
    for (const auto& [id, entry] : members_)
        if (id != self_id_ && id != except && entry.member.state == MemberState::alive && !paths_.broken().contains(id))
            candidates.push_back(id);
    std::vector<NodeId> picked;
    while (picked.size() < count && !candidates.empty()) {
        const auto at = static_cast<std::ptrdiff_t>(random_.below(candidates.size()));
        picked.push_back(candidates[static_cast<std::size_t>(at)]);
        candidates.erase(candidates.begin() + at);
    }
    return picked;
}

}  // namespace sedge::node
