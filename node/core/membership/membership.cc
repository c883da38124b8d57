// What a node learns and tells. Probing is in membership_probe.cc.
#include "node/core/membership/membership.h"

#include <algorithm>
#include <utility>

#include "schema/batch/crc32c.h"
#include "schema/limits.h"

namespace sedge::node {
namespace {

// With more members than this the dead are forgotten in any case.
constexpr std::size_t kManyMembers = limits::kMaxNodes / 2;

// Makes `peer` the next of the round. The others keep their order.
void give_next_turn(std::vector<NodeId>& round, std::size_t& next, NodeId peer) {
    const auto found = std::ranges::find(round, peer);
    if (found == round.end()) return;
    if (static_cast<std::size_t>(found - round.begin()) < next) --next;
    round.erase(found);
    round.insert(round.begin() + static_cast<std::ptrdiff_t>(next), peer);
}

}  // namespace

Membership::Membership(Member self, MembershipOptions options, std::uint64_t seed)
    : self_id_(self.id), options_(options), random_(seed), link_times_(options.max_round_trip_ms) {
    self.state = MemberState::alive;
    members_[self_id_].member = self;
    rumours_.add(self);
}

void Membership::meet(std::uint64_t now_ms, const std::vector<Member>& others) {
    discount_own_stall(now_ms);
    for (const Member& each : others)
        if (each.id != self_id_) learn(now_ms, each, each.id);
    // Everything from everybody would cost the square of the mesh for each node that joins.
    const std::vector<NodeId> asked = pick_others(options_.indirect_probes, self_id_);
    for (const NodeId each : asked) send_everything(each, true);
    for (const Member& each : others)
        if (each.id != self_id_ && std::find(asked.begin(), asked.end(), each.id) == asked.end()) send(each.id, {Ack{0}, {self()}});
}

void Membership::on_message(std::uint64_t now_ms, NodeId from, const GossipMessage& message) {
    discount_own_stall(now_ms);
    bool is_worth_probing = false;  // the sender, if this node's time-outs are stretched
    for (const Member& rumour : message.rumours) {
        learn(now_ms, rumour, from);
        is_worth_probing |= rumour.state == MemberState::suspect && rumour.id != self_id_ &&
                            link_times_.round_trip_ms(from) < options_.ping_timeout_ms;
    }
    if (const auto* ping = std::get_if<Ping>(&message.body)) {
        if (ping->target == self_id_) answer_ping(from, *ping, message.rumours);
        if (ping->target == self_id_) await_next_ping(now_ms, from);
    } else if (const auto* indirect = std::get_if<IndirectPing>(&message.body)) {
        if (find(indirect->target) == nullptr || relays_.size() >= gossip_limits::kMaxMembers) return;
        const std::uint64_t sequence = next_sequence_++;
        relays_[sequence] = Relay{from, indirect->sequence, now_ms + ping_timeout_ms(indirect->target), false};
        send_ping(now_ms, indirect->target, sequence);
    } else if (const auto* ack = std::get_if<Ack>(&message.body)) {
        link_times_.on_ack(now_ms, from, ack->sequence);
        if (ack->sequence != 0) paths_.on_direct_ack(from);
        if (const auto relay = relays_.find(ack->sequence); relay != relays_.end()) {
            send(relay->second.asker, {Ack{relay->second.asked_sequence}, {}});
            relays_.erase(relay);
        } else if (const auto probe = probes_.extract(ack->sequence)) {
            is_worth_probing = !probe.mapped().asked_others && now_ms < probe.mapped().started_ms + options_.ping_timeout_ms;
            health_.better();
            if (const NodeId target = probe.mapped().target; target != from)
                paths_.on_relayed_ack(now_ms, target, link_times_.timeout_ms(target, PathWatch::kBrokenAfterMs, RoundTrips::stall));
        }
    } else if (const auto* nack = std::get_if<Nack>(&message.body)) {
        const auto probe = probes_.find(nack->sequence);
        if (probe != probes_.end() && probe->second.nacks_due > 0) --probe->second.nacks_due;
    } else if (const auto* digest = std::get_if<Digest>(&message.body)) {
        if (digest->fingerprint != fingerprint()) send_everything(from, true);
    } else if (std::get<FullState>(message.body).answer_wanted) {
        send_everything(from, false);
    }
    // A node that is prompt again must not stay slow for seconds: the others need its confirmations to replace a leader.
    // Only an answered probe helps, and the next node of the round may be that silent leader.
    if (is_worth_probing && health_.stretch(1) > 1) {
        give_next_turn(round_, next_in_round_, from);
        next_probe_ms_ = std::min(next_probe_ms_, now_ms + options_.ping_timeout_ms);
    }
    measure_link(now_ms, from);
}

// A suspect's refutation travels with the response, because other gossip may wait behind votes.
void Membership::answer_ping(NodeId from, const Ping& ping, const std::vector<Member>& rumours) {
    GossipMessage response{Ack{ping.sequence}, {}};
    if ((ping.sequence & kMeasuringPing) != 0) return outgoing_.push_back({from, std::move(response)});
    const auto accuses = [this](const Member& each) { return each.id == self_id_ && each.state != MemberState::alive; };
    if (std::ranges::any_of(rumours, accuses)) response.rumours.push_back(self());
    send(from, std::move(response));
}

void Membership::learn(std::uint64_t now_ms, const Member& news, NodeId teller) {
    if (news.id == self_id_) return refute(news, teller);
    const auto found = members_.find(news.id);
    if (found == members_.end()) {
        if (members_.size() >= gossip_limits::kMaxMembers || is_settled(news) || retirements_.is_removed(news.id)) return;
        Entry& entry = members_[news.id];
        entry.member = news;
        entry.since_ms = now_ms;
        if (news.state == MemberState::suspect) entry.suspected_by.push_back(teller);
        rumours_.add(news);
        changes_.push_back({news, std::nullopt});
        return;
    }
    Entry& entry = found->second;
    if (supersedes(news, entry.member)) {
        store(now_ms, entry, news, teller);
        if (news.state == MemberState::suspect) start_probe(now_ms, news.id);
    } else if (news.state == MemberState::suspect && news == entry.member) {
        // Another node's own suspicion: it shortens ours, and is worth telling again (Lifeguard, section IV-B).
        auto& by = entry.suspected_by;
        if (by.size() < options_.indirect_probes && std::find(by.begin(), by.end(), teller) == by.end()) {
            if (teller == self_id_)
                for (const NodeId each : by) send(each, {Ack{0}, {news}});
            by.push_back(teller);
            rumours_.add(news);
        }
    }
}

void Membership::store(std::uint64_t now_ms, Entry& entry, const Member& news, NodeId teller) {
    const MemberState before = entry.member.state;
    const bool visible = before != news.state || entry.member.facts != news.facts;
    entry.member = news;
    entry.since_ms = now_ms;
    entry.connection_broke = false;
    link_times_.set_living(news.id, news.is_living());
    entry.suspected_by.clear();
    if (news.state == MemberState::suspect) entry.suspected_by.push_back(teller);
    rumours_.add(news);
    if (visible) changes_.push_back({news, before});
    // Leaders are replaced on this: it need not wait for other messages to ride on.
    if (!news.is_living() && before < MemberState::dead) tell_some(news);
}

void Membership::refute(const Member& claim, NodeId teller) {
    Member& self = members_.at(self_id_).member;
    const bool about_this_life = claim.incarnation >= self.incarnation;
    // Refuted long ago, but the teller has not heard of it, and other news may have taken its place on our messages.
    if (!about_this_life && claim.state != MemberState::alive) send(teller, {Ack{0}, {self}});
    if (!about_this_life || claim == self || self.state == MemberState::left) return;
    if (claim.state != MemberState::alive) health_.worse();
    self.incarnation = claim.incarnation + 1;
    rumours_.add(self);
    // Time runs: who suspects, and some others, hear of it at once.
    send(teller, {Ack{0}, {self}});
    tell_some(self);
}

void Membership::tell_some(const Member& news) {
    for (const NodeId each : pick_others(options_.indirect_probes, news.id)) send(each, {Ack{0}, {news}});
}

void Membership::update_facts(NodeFacts facts) {
    Member& self = members_.at(self_id_).member;
    self.facts = std::move(facts);
    ++self.incarnation;
    rumours_.add(self);
    for (const auto& [id, entry] : members_)
        if (id != self_id_ && entry.member.is_living()) send(id, {Ack{0}, {self}});
}

void Membership::set_retirements(Retirements retirements) {
    retirements_ = std::move(retirements);
    for (const RemovedNode& each : retirements_.removed) {
        const auto found = members_.find(each.id);
        if (found == members_.end() || each.id == self_id_) continue;
        Change change{std::move(found->second.member), {}};
        change.before = std::exchange(change.now.state, MemberState::left);
        changes_.push_back(std::move(change));
        members_.erase(found);
        link_times_.forget(each.id);
        std::erase_if(probes_, [&each](const auto& entry) { return entry.second.target == each.id; });
    }
}

void Membership::outlive(const Member& earlier) {
    Member& self = members_.at(self_id_).member;
    if (earlier.facts.start_nonce == self.facts.start_nonce || earlier.incarnation < self.incarnation) return;
    self.incarnation = earlier.incarnation + 1;
    rumours_.add(self);
}

void Membership::leave() {
    Member& self = members_.at(self_id_).member;
    self.state = MemberState::left;
    rumours_.add(self);
    for (const auto& [id, entry] : members_)
        if (id != self_id_ && entry.member.is_living()) send(id, {FullState{false}, {self}});
}

void Membership::send(NodeId to, GossipMessage message) {
    const std::uint32_t limit = Rumours::limit(living(), options_.retell_multiplier);
    const auto target = members_.find(to);
    // The suspected must hear of it from us, or they cannot refute (Lifeguard's buddy system).
    if (target != members_.end() && target->second.member.state != MemberState::alive)
        message.rumours.push_back(target->second.member);
    // A rumour is told only a few times, and would be lost on a broken path.
    for (Member& rumour : rumours_.take(paths_.broken().contains(to) ? 0 : options_.rumours_per_message, limit))
        if (rumour.id != to) message.rumours.push_back(std::move(rumour));
    outgoing_.push_back({to, std::move(message)});
}

void Membership::send_everything(NodeId to, bool answer_wanted) {
    GossipMessage message{FullState{answer_wanted}, {}};
    for (const auto& [id, entry] : members_) message.rumours.push_back(entry.member);
    outgoing_.push_back({to, std::move(message)});
}

std::vector<Membership::Outgoing> Membership::take_messages() { return std::exchange(outgoing_, {}); }

std::vector<Membership::Change> Membership::take_changes() { return std::exchange(changes_, {}); }

const Member* Membership::find(NodeId id) const {
    const auto found = members_.find(id);
    return found == members_.end() ? nullptr : &found->second.member;
}

const Member* Membership::find(std::string_view name) const {
    const Member* found = nullptr;
    for (const auto& [id, entry] : members_)
        if (entry.member.facts.name == name && (found == nullptr || stands_before(entry.member, *found))) found = &entry.member;
    return found;
}

bool Membership::is_settled(const Member& member) const {
    if (member.is_living()) return false;
    if (member.state == MemberState::left || members_.size() > kManyMembers) return true;
    // Who is dead may be the other half of a split mesh, which calls this half dead: they meet again only while one remembers the other.
    const Member* namesake = find(member.facts.name);
    return namesake != nullptr && namesake->id != member.id && namesake->is_living();
}

std::vector<Member> Membership::members() const {
    std::vector<Member> out;
    for (const auto& [id, entry] : members_) out.push_back(entry.member);
    return out;
}

std::size_t Membership::living() const {
    return static_cast<std::size_t>(std::count_if(members_.begin(), members_.end(), [](const auto& entry) {
        return entry.second.member.is_living();
    }));
}

std::uint64_t Membership::fingerprint() const {
    // The sum does not depend on the order, and each term covers what supersedes() looks at.
    std::uint64_t sum = 0;
    for (const auto& [id, entry] : members_) {
        if (is_settled(entry.member)) continue;
        const std::uint64_t words[] = {id.value, entry.member.incarnation, static_cast<std::uint64_t>(entry.member.state),
                                       entry.member.facts.start_nonce};
        const ByteView bytes = std::as_bytes(std::span(words));
        sum += (std::uint64_t{crc32c(bytes)} << 32) | crc32c(bytes, 1);
    }
    return sum;
}

}  // namespace sedge::node
