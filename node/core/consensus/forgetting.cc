#include "node/core/consensus/forgetting.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/core/consensus/registers_state.h"

namespace sedge::node {

// --- Floors ---

std::uint64_t Registers::Forgetting::floor_of(const RegisterKey& key) const {
    const VoterSet& voters = s_.voters;
    if (voters.floor <= voters.forced_floor() || !is_forgettable(key)) return voters.forced_floor();
    return std::max(rules_->is_of_users(key) ? voters.users_floor : voters.floor, voters.forced_floor());
}

void Registers::Forgetting::on_voters(const VoterSet& before) {
    const VoterSet& now = s_.voters;
    if (now.floor == before.floor && now.forces == before.forces) {
        s_.counter = std::max(s_.counter, now.next_floor);
        return;
    }
    s_.acceptor.restore_fence(now.number);
    if (now.forces == before.forces) keep_own_values(before);
    sweep();
}

// The only voter hears of a floor that it has not accepted, so its disk is an older one, and it started while its
// peers were away (otherwise it would be silent, and copy their values). It cannot tell which of its values that round
// dropped, and keeps them all. Its ballot is the lowest above the floor, so that every value of that round replaces
// them. It keeps no users, because one of them may have been removed. The living ones return from its peers.
void Registers::Forgetting::keep_own_values(const VoterSet& before) {
    const auto& records = s_.acceptor.records();
    const auto own = records.find(RegisterKey(kVotersKey));
    const bool took_part = own != records.end() && own->second.value == s_.chosen_voters.value;
    if (took_part || s_.is_silent || !s_.is_only_voter() || before.everyone() != s_.voters.voters) return;
    const Ballot ballot{s_.voters.floor + 1, {}, s_.options.start_nonce};
    for (const auto& [key, chosen] : std::map(s_.known)) {
        if (!is_void(key, chosen.ballot) || rules_->is_of_users(key)) continue;
        s_.know(key, {ballot, chosen.value});
        s_.remember(key);
    }
}

void Registers::Forgetting::sweep() {
    s_.counter = std::max({s_.counter, s_.voters.floor, s_.voters.next_floor, s_.voters.forced_floor()});
    if (!s_.voters.has_floor()) return;
    std::vector<RegisterKey> keys;
    for (const auto& [key, chosen] : s_.known) {
        if (is_void(key, chosen.ballot)) keys.push_back(key);
    }
    for (const RegisterKey& key : keys) s_.unknow(key);

    keys.clear();
    for (const auto& [key, record] : s_.acceptor.records()) {
        if (is_void(key, record.accepted)) keys.push_back(key);
    }
    for (const RegisterKey& key : keys) {
        s_.trust(key);
        if (s_.known.contains(key)) {
            s_.remember(key);
        } else if (is_forgettable(key) && !rules_->is_in_use(key)) {
            // The journal needs no entry for this, because a restart sweeps again.
            s_.acceptor.forget(key, floor_of(key));
        }
    }
}

// Without the entry, a restart would find the value in use again.
void Registers::Forgetting::discard_void(const RegisterKey& key) {
    const auto own = s_.acceptor.records().find(key);
    if (own == s_.acceptor.records().end() || own->second.value.empty() || !is_void(key, own->second.accepted)) return;
    add_record_entries({key, own->second.promised, {}, {}}, s_.output.entries);
    s_.acceptor.forget(key, floor_of(key));
}

// An attempt that was given up may have been chosen, and the value may have been deleted and forgotten since.
Registers::Change Registers::Forgetting::guard(const RegisterKey& key, Change change) {
    if (!is_forgettable(key)) return change;
    return [this, key, change = std::move(change)](const RegisterValue& current) -> std::optional<RegisterValue> {
        State::Running& running = s_.running.find(key)->second;
        std::optional<Ballot>& first_write = running.job.first_write;
        if (current.empty() && s_.voters.has_floor()) {
            if ((first_write && is_void(key, *first_write)) || !rules_->may_create(key)) return std::nullopt;
        }
        auto next = change(current);
        if (next && !first_write) first_write = running.proposer.ballot();
        return next;
    };
}

// --- A round of forgetting ---

// A value that is still needed was accepted by a majority, so one of the listing acceptors names its key.
//
// The round reads the claimant of every claim. A write of the claimant that relies on the claim is then either found,
// and the claim is copied, or outbid for good. Otherwise a write that a minority has accepted could be chosen after its
// claim was dropped.
void Registers::Forgetting::drop_unneeded(Fenced& fenced) const {
    const bool is_round = fenced.voter_set == s_.voters.number && s_.voters.is_forgetting();
    std::set<RegisterKey> claimants;
    std::erase_if(fenced.keys, [&](const RegisterKey& key) {
        const AcceptorRecord& record = s_.acceptor.records().at(key);
        if (record.value.empty() || is_void(key, record.accepted)) return true;
        if (!is_round) return false;
        if (!is_forgettable(key) || (rules_->is_of_users(key) && !s_.voters.forgets_users)) return true;
        if (RegisterKey claimant = rules_->claimant_in(key, record.value); !claimant.empty()) {
            claimants.insert(std::move(claimant));
            return true;
        }
        const auto known = s_.known.find(key);
        return known != s_.known.end() && known->second.ballot >= record.accepted &&
               known->second.ballot.counter <= s_.voters.next_floor && rules_->is_tombstone(key, known->second.value);
    });
    fenced.keys.insert(fenced.keys.end(), claimants.begin(), claimants.end());
}

// --- A forced quorum ---

// The acceptor changes at once, so that a checkpoint holds all of the change. The known values follow when it is
// durable: if a peer adopted a generation that a power cut then erased here, all values would be void.
void Registers::Forgetting::force(const std::map<RegisterKey, RegisterValue>& values, std::uint64_t force_id) {
    assert(!is_storing_force_);
    const VoterSet forced = forced_voter_set(s_.voters, s_.id, force_id);
    const Ballot ballot{forced.forced_floor() + 1, s_.id, s_.options.start_nonce};
    const auto store = [&](const RegisterKey& key, const RegisterValue& value) {
        AcceptorRecord record{key, ballot, ballot, value};
        add_record_entries(record, s_.output.entries);
        s_.acceptor.restore(std::move(record));
    };
    s_.chosen_voters = {ballot, {}};
    encode_voter_set(forced, s_.chosen_voters.value);
    s_.acceptor.restore_fence(forced.number);
    s_.store_fence();
    for (const auto& [key, value] : values) {
        if (key != kVotersKey) store(key, value);
    }
    store(RegisterKey(kVotersKey), s_.chosen_voters.value);
    s_.output.messages_when_durable.push_back({s_.options.self, PeerKind::register_summary, {}});
    is_storing_force_ = true;
}

void Registers::Forgetting::on_message_while_storing(std::uint64_t now_ms, NodeId from, PeerKind kind) {
    if (from != s_.options.self || kind != PeerKind::register_summary) return;
    is_storing_force_ = false;
    s_.learn(now_ms, RegisterKey(kVotersKey), ChosenValue(s_.chosen_voters), true);
    for (const auto& [key, record] : s_.acceptor.records()) {
        if (!record.value.empty()) s_.learn(now_ms, key, {record.accepted, record.value}, false);
    }
}

bool Registers::Forgetting::may_adopt(const VoterSet& next) {
    if (next.descends_from(s_.voters)) return true;
    is_outranked_ = is_outranked_ || next.generation() > s_.voters.generation();
    return false;
}

}  // namespace sedge::node
