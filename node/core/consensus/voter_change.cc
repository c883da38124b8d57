// Changing who votes (docs/design/replication.md), in four steps that any node may take up where another left off:
//   1. the register "voters" goes from {n, old} to {n+1, old, next}, chosen by the old ones;
//   2. acceptors of both sets are fenced by n+1 and name their keys: no value is chosen by the old ones alone any more;
//   3. every key is read once under n+1, which needs majorities of both sets: so the new ones have every chosen value;
//   4. the register goes to {n+2, next}, chosen under n+1.
// Invariant: a value that was chosen under any of the three configurations is found by every later quorum of the next ones.
//
// When a majority of `next` is lost for good nothing is chosen under n+1 any more. Then the register goes back, to {n+2, old}, decided by a
// majority of `old` alone. That is safe because every quorum so far had a majority of `old` in it, the last step's too: so either that step or
// the way back is chosen, never both, and the old ones have every chosen value. Where an old one has accepted the last step it may have been
// chosen, and the way back is barred: its finder must not choose it again either, since the new ones would not know.
//
// A round of forgetting (forgetting.h) takes the same four steps, with a next floor in place of the next voters. Step 3 reads only the keys
// that are still needed.
#include <algorithm>

#include "node/core/consensus/registers_state.h"

namespace sedge::node {

using namespace register_limits;

namespace {

RegisterValue encoded(const VoterSet& set) {
    RegisterValue value;
    encode_voter_set(set, value);
    return value;
}

}  // namespace

void Registers::State::want_voters(std::uint64_t now_ms, std::vector<AcceptorId> wanted) {
    if (voter_change || voters.number == 0) return;
    if (voters.changing() || voters.is_forgetting()) return begin_fencing(voters);
    std::sort(wanted.begin(), wanted.end());
    const bool is_doubled = std::adjacent_find(wanted.begin(), wanted.end()) != wanted.end();
    if (wanted == voters.voters || wanted.size() % 2 == 0 || is_doubled || wanted.front() == AcceptorId{}) return;
    VoterSet joint = voters.followed_by(voters.voters);
    joint.next = std::move(wanted);
    propose_voters(now_ms, std::move(joint));
}

void Registers::forget_unneeded(std::uint64_t now_ms, bool includes_users) {
    State& s = *state_;
    if (s.voter_change || s.voters.number == 0 || s.voters.changing()) return;
    if (s.voters.is_forgetting()) return s.begin_fencing(s.voters);
    VoterSet announced = s.voters.followed_by(s.voters.voters);
    announced.next_floor = ++s.counter;
    announced.forgets_users = includes_users;
    s.propose_voters(now_ms, std::move(announced));
}

void Registers::State::propose_voters(std::uint64_t now_ms, VoterSet first_step) {
    if (!decode_voter_set(encoded(first_step))) return;
    voter_change.emplace();
    voter_change->resend_ms = UINT64_MAX;
    enqueue(now_ms, std::string(kVotersKey),
            {[first_step = std::move(first_step)](const RegisterValue& current) -> std::optional<RegisterValue> {
                 const auto set = decode_voter_set(current);
                 if (!set || set->number + 1 != first_step.number || set->changing()) return std::nullopt;
                 return encoded(first_step);
             },
             [this](const Outcome& outcome) {
                 const auto set = decode_voter_set(outcome.chosen.value);
                 voter_change.reset();
                 if (set && (set->changing() || set->is_forgetting()) && set->number == voters.number) begin_fencing(*set);
             }});
}

void Registers::State::revert_voters(std::uint64_t now_ms) {
    if (!voters.changing() || (voter_change && voter_change->phase == VoterChange::Phase::reverting)) return;
    voter_change.emplace();
    voter_change->phase = VoterChange::Phase::reverting;
    voter_change->joint = voters;
    voter_change->resend_ms = UINT64_MAX;
    const RegisterKey key(kVotersKey);
    // What needs the new ones would keep it waiting for ever.
    if (const auto stuck = running.find(key); stuck != running.end()) take_back(stuck->second);
    const VoterSet back = voters.followed_by(voters.voters);
    queued[key].push_front({[joint = voters, back](const RegisterValue& current) -> std::optional<RegisterValue> {
                                const auto set = decode_voter_set(current);
                                // `back` already: somebody chose it, and was gone before anybody was told.
                                if (!set || (*set != joint && *set != back)) return std::nullopt;
                                return encoded(back);
                            },
                            [this](const Outcome&) { voter_change.reset(); }, true});
    start_next(now_ms, key);
}

void Registers::State::begin_fencing(VoterSet joint) {
    voter_change.emplace();
    voter_change->phase = VoterChange::Phase::fencing;
    voter_change->joint = std::move(joint);
    voter_change->attempt = ++voter_attempts;
    voter_change->resend_ms = 0;  // sent at the next tick
}

void Registers::State::send_fences(std::uint64_t now_ms) {
    voter_change->resend_ms = now_ms + scaled_timeout_ms(kFenceAgainMs, quorum_round_trip_ms(), RoundTrips::retry);
    std::vector<AddressedRequest> requests;
    for (const AcceptorId each : voter_change->joint.everyone())
        if (!voter_change->fenced.contains(each)) requests.push_back({each, Fence{voter_change->joint.number}});
    send_requests(requests);
}

void Registers::State::on_fenced(std::uint64_t now_ms, AcceptorId from, const Fenced& fenced) {
    if (!voter_change || voter_change->phase != VoterChange::Phase::fencing || fenced.voter_set != voter_change->joint.number) return;
    if (!voter_change->joint.contains(from)) return;
    voter_change->fenced.insert(from);
    for (const RegisterKey& key : fenced.keys) {
        const bool is_dependent = voter_change->joint.is_forgetting() && !forgetting.owner_of(key).empty();
        (is_dependent ? voter_change->dependents : voter_change->to_copy).insert(key);
    }
    if (!voter_change->joint.is_quorum(voter_change->fenced)) return;
    voter_change->phase = VoterChange::Phase::copying;
    voter_change->resend_ms = UINT64_MAX;
    voter_change->to_copy.erase(std::string(kVotersKey));  // the last step writes it
    copy_keys(now_ms);
}

void Registers::State::copy_keys(std::uint64_t now_ms) {
    if (!voter_change || voter_change->phase != VoterChange::Phase::copying) return;
    // Without the new ballots, the other nodes would have to ask for each value once the floor is committed.
    for (const NodeId other : others) send_news(other, voter_change->copied);
    voter_change->copied.clear();
    if (voter_change->to_copy.empty() && voter_change->copies_under_way == 0) {
        for (const RegisterKey& key : std::exchange(voter_change->dependents, {}))
            if (voter_change->owners.contains(forgetting.owner_of(key))) voter_change->to_copy.insert(key);
    }
    while (!voter_change->to_copy.empty() && voter_change->copies_under_way < kReadsUnderWay) {
        const RegisterKey key = *voter_change->to_copy.begin();
        voter_change->to_copy.erase(voter_change->to_copy.begin());
        ++voter_change->copies_under_way;
        enqueue(now_ms, key,
                {[](const RegisterValue&) { return std::nullopt; },
                 [this, key, attempt = voter_change->attempt](const Outcome& outcome) {
                     if (!voter_change || voter_change->attempt != attempt) return;
                     if (voter_change->joint.is_forgetting() && !outcome.chosen.value.empty()) {
                         voter_change->owners.insert(forgetting.owner_in(key, outcome.chosen.value));
                         voter_change->copied.emplace_back(key, outcome.chosen);
                         if (RegisterKey claim = forgetting.claim_in(key, outcome.chosen.value); !claim.empty())
                             voter_change->to_copy.insert(std::move(claim));
                     }
                     --voter_change->copies_under_way;
                     voter_change->resend_ms = 0;  // goes on at the next tick
                 }});
    }
    if (voter_change->to_copy.empty() && voter_change->copies_under_way == 0) commit_voters(now_ms);
}

void Registers::State::commit_voters(std::uint64_t now_ms) {
    voter_change->phase = VoterChange::Phase::committing;
    voter_change->resend_ms = UINT64_MAX;
    enqueue(now_ms, std::string(kVotersKey),
            {[joint = voter_change->joint](const RegisterValue& current) -> std::optional<RegisterValue> {
                 const auto set = decode_voter_set(current);
                 if (!set || *set != joint) return std::nullopt;
                 VoterSet committed = joint.followed_by(joint.changing() ? joint.next : joint.voters);
                 committed.floor = std::max(joint.floor, joint.next_floor);
                 committed.users_floor = joint.announced_users_floor();
                 return encoded(committed);
             },
             [this](const Outcome&) { voter_change.reset(); }});
}

void Registers::State::tick_voters(std::uint64_t now_ms) {
    if (!voter_change) return;
    if (voter_change->phase != VoterChange::Phase::proposing && voters.number > voter_change->joint.number &&
        voter_change->phase != VoterChange::Phase::committing) {
        voter_change.reset();  // another node has finished it
        return;
    }
    if (now_ms < voter_change->resend_ms) return;
    if (voter_change->phase == VoterChange::Phase::fencing) send_fences(now_ms);
    if (voter_change && voter_change->phase == VoterChange::Phase::copying) {
        voter_change->resend_ms = UINT64_MAX;
        copy_keys(now_ms);
    }
}

}  // namespace sedge::node
