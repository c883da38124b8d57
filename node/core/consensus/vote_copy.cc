// A restarted voter copies what the other living voters have accepted, before it votes again.
//
// Its disk may have lost its last votes without anybody noticing. Together with a voter that missed those proposals it
// would form a majority that has forgotten a chosen value, such as a smaller ISR. Copying is safe: the acceptor takes a
// value only under the rule for an accept request, so the copy has the effect of that request arriving late.
#include <algorithm>

#include "node/core/consensus/registers_state.h"

namespace sedge::node {

bool Registers::copy_votes(std::uint64_t now_ms, const std::function<bool(NodeId)>& may_ask) {
    State& s = *state_;
    bool is_done = true;
    // An only voter that has lost a value above the floor would take it for forgotten. The other nodes store the topics
    // too.
    const bool asks_everyone = s.is_only_voter();
    for (const auto& [acceptor, home] : s.homes) {
        if (acceptor == s.id || !(asks_everyone || s.voters.contains(acceptor)) || !may_ask(home)) continue;
        VoteCopy& copy = s.vote_copies[home];
        is_done = is_done && copy.is_done;
        if (!copy.is_done && now_ms >= copy.resend_ms) s.request_votes(now_ms, home, copy);
    }
    return is_done;
}

bool Registers::has_votes_of(NodeId node) const {
    const auto copy = state_->vote_copies.find(node);
    return copy != state_->vote_copies.end() && copy->second.is_done;
}

VotePage Registers::newest_values(const RegisterKey& from) const {
    const State& s = *state_;
    VotePage page{0, from, {}, {s.acceptor.fence(), {}}, {}, {}};
    if (const ChosenValue* chosen = known(RegisterKey(kVotersKey))) page.fence.voters = *chosen;
    auto record = s.acceptor.records().lower_bound(from);
    auto chosen = s.known.lower_bound(from);
    const auto has_record = [&] { return record != s.acceptor.records().end(); };
    for (std::size_t bytes = 0; has_record() || chosen != s.known.end();) {
        const bool takes_record = chosen == s.known.end() || (has_record() && record->first < chosen->first);
        const RegisterKey& key = takes_record ? record->first : chosen->first;
        if (bytes >= register_limits::kCopyPageBytes || page.accepted.size() == register_limits::kNewsKeys) {
            page.next = key;
            break;
        }
        ChosenValue newest = takes_record ? ChosenValue{} : (chosen++)->second;
        if (has_record() && record->first == key) {
            if (record->second.accepted > newest.ballot) newest = {record->second.accepted, record->second.value};
            ++record;
        }
        if (newest.value.empty() || is_void(key, newest.ballot)) continue;
        bytes += key.size() + newest.value.size() + sizeof(Ballot);
        page.accepted.emplace_back(key, std::move(newest));
    }
    return page;
}

void Registers::State::request_votes(std::uint64_t now_ms, NodeId from, VoteCopy& copy) {
    // The wait grows, because a page takes seconds on a slow link.
    copy.resend_ms =
        now_ms +
        scaled_timeout_ms(register_limits::kCopyAgainMs, round_trip_ms(from), RoundTrips::prompt) * ++copy.requests;
    Buffer payload;
    encode_vote_request({options.start_nonce, id, copy.next}, payload);
    send(from, PeerKind::vote_request, std::move(payload));
}

void Registers::State::on_vote_request(NodeId from, const VoteRequest& request) {
    VotePage page{request.nonce, request.from, {}, {acceptor.fence(), chosen_voters}, {}, {}};
    const auto& records = acceptor.records();
    // An only voter has nobody else to ask.
    const bool may_copy = voters.contains(request.acceptor) && (voters.contains(id) || voters.voters.size() == 1);
    std::size_t bytes = 0;
    for (auto at = records.lower_bound(request.from); may_copy && at != records.end(); ++at) {
        const auto& [key, record] = *at;
        if (bytes >= register_limits::kCopyPageBytes || page.promised.size() == register_limits::kDigestKeys) {
            page.next = key;
            break;
        }
        bytes += key.size() + record.value.size() + 2 * sizeof(Ballot);
        if (!record.value.empty()) page.accepted.emplace_back(key, ChosenValue{record.accepted, record.value});
        if (record.promised > record.accepted) page.promised.emplace_back(key, record.promised);
    }
    Buffer payload;
    encode_vote_page(page, payload);
    send(from, PeerKind::vote_page, std::move(payload));
}

void Registers::State::on_vote_page(std::uint64_t now_ms, NodeId from, const VotePage& page) {
    const auto found = vote_copies.find(from);
    if (!is_silent || found == vote_copies.end() || page.nonce != options.start_nonce) return;
    VoteCopy& copy = found->second;
    if (copy.is_done || page.from != copy.next) return;
    if (!page.fence.voters.value.empty()) learn(now_ms, RegisterKey(kVotersKey), page.fence.voters, false);
    // Votes under an older set of voters would be rejected as accept requests, too. A round of forgetting keeps the
    // set.
    const auto theirs = decode_voter_set(page.fence.voters.value);
    const bool has_same_voters = theirs && voters.has_floor() && theirs->everyone() == voters.everyone();
    if (page.fence.number >= acceptor.fence() || has_same_voters) {
        // A former voter may hold a proposal that was never chosen, so its values only fill gaps.
        const bool fills_gaps = is_only_voter() && !recalls;
        for (const auto& [key, accepted] : page.accepted) {
            const auto own = acceptor.records().find(key);
            const bool is_gap = own == acceptor.records().end() || forgetting.is_void(key, own->second.accepted);
            if (is_gap || !fills_gaps) adopt_vote(now_ms, key, accepted);
        }
    }
    for (const auto& [key, ballot] : page.promised) {
        if (copied_promises.size() >= options.max_keys) break;
        Ballot& highest = copied_promises[key];
        highest = std::max(highest, ballot);
    }
    if (page.fence.number > acceptor.fence() && page.fence.number <= voters.number) {
        acceptor.restore_fence(page.fence.number);
        store_fence();
    }
    copy = {page.next, page.next.empty(), 0, 0};
    if (!copy.is_done) request_votes(now_ms, from, copy);
}

void Registers::State::adopt_vote(std::uint64_t now_ms, const RegisterKey& key, const ChosenValue& accepted) {
    if (forgetting.is_void(key, accepted.ballot)) return;
    const auto own = acceptor.records().find(key);
    if (own == acceptor.records().end()) {
        if (acceptor.records().size() >= options.max_keys) return;
    } else if (accepted.ballot <= own->second.accepted || accepted.ballot < own->second.promised) {
        return;
    }
    AcceptorRecord record{key, accepted.ballot, accepted.ballot, accepted.value,
                          is_tentative_vote(makes_tentative, acceptor, known, key, accepted.value)};
    acceptor.restore(record);
    store(now_ms, {{}, false, std::move(record)});
}

// The disk may have lost these promises too, and the proposer's accept request may still be on its way. They come last,
// because a higher promise would keep an accepted value out.
void Registers::State::adopt_promises(std::uint64_t now_ms) {
    for (const auto& [key, ballot] : std::exchange(copied_promises, {})) {
        const auto own = acceptor.records().find(key);
        const bool is_new = own == acceptor.records().end();
        if (is_new ? acceptor.records().size() >= options.max_keys : own->second.promised >= ballot) continue;
        AcceptorRecord record = is_new ? AcceptorRecord{key, {}, {}, {}} : own->second;
        record.promised = ballot;
        acceptor.restore(record);
        store(now_ms, {{}, false, std::move(record)});
    }
}

}  // namespace sedge::node
