#include "tests/sim/mesh/register_rules.h"

#include <algorithm>

#include "node/core/access/user_record.h"
#include "node/core/log/epoch_jump.h"
#include "node/core/log/partition_register.h"
#include "node/core/log/topic/topic_register.h"
#include "node/core/membership/retirements.h"

namespace sedge::sim {

using namespace sedge::node;

namespace {

bool topic_may_follow(const RegisterValue& before, const RegisterValue& after) {
    const auto next = decode_topic_register(after);
    if (!next) return false;
    const auto last = before.empty() ? std::nullopt : decode_topic_register(before);
    if (!last || last->deleted) return !next->deleted && (!last || last->topic.id != next->topic.id);  // a deleted topic stays deleted
    const TopicPlacement& was = last->topic.placement;
    if (next->topic.placement != was && next->topic.placement.version <= was.version) return false;
    return last->topic.id == next->topic.id && (!next->deleted || last->topic == next->topic);
}

bool voters_may_follow(const RegisterValue& before, const RegisterValue& after) {
    const auto last = before.empty() ? std::nullopt : decode_voter_set(before);
    const auto next = decode_voter_set(after);
    if (!next) return false;
    if (!last) return next->number == 1;
    if (next->number != last->number + 1 || next->users_floor != last->announced_users_floor()) return false;
    if (last->is_forgetting()) return next->voters == last->voters && !next->changing() && !next->is_forgetting() && next->floor == last->next_floor;
    if (next->floor != last->floor) return false;
    if (next->is_forgetting()) return !last->changing() && !next->changing() && next->voters == last->voters && next->next_floor > last->floor;
    if (last->changing()) return !next->changing() && (next->voters == last->next || next->voters == last->voters);
    return next->changing() && next->voters == last->voters;
}

// The leader of an epoch changes one log of the ISR, switches for a move, or resigns.
bool same_epoch_may_follow(const PartitionRegister& last, const PartitionRegister& next) {
    if (next.leader != last.leader || next.leader_nonce != last.leader_nonce || last.resigned) return false;
    if (next.placement != last.placement) {
        return next.placement > last.placement && std::ranges::includes(last.isr, next.isr) &&
               std::ranges::count(next.isr, next.leader, &Replica::node) == 1;
    }
    if (next.resigned || (last.begins_at && !next.begins_at)) return next.isr == last.isr;
    std::vector<Replica> added, removed;
    std::set_difference(next.isr.begin(), next.isr.end(), last.isr.begin(), last.isr.end(), std::back_inserter(added));
    std::set_difference(last.isr.begin(), last.isr.end(), next.isr.begin(), next.isr.end(), std::back_inserter(removed));
    if (added.empty()) return removed.size() == 1 && removed.front().node != last.leader;
    // A log that takes the place of an earlier one on the same node.
    return added.size() == 1 && std::all_of(removed.begin(), removed.end(), [&](const Replica& gone) { return gone.node == added.front().node; });
}

bool partition_may_follow(const RegisterValue& before, const RegisterValue& after) {
    const auto last = before.empty() ? std::nullopt : decode_partition_register(before);
    const auto next = decode_partition_register(after);
    if (!next) return false;
    // A log that had no replicas founds the register above its own epochs.
    const bool leads_alone = next->isr.size() == 1 && next->isr.front().node == next->leader;
    if (!last) return next->epoch >= Epoch{1} && leads_alone;
    if (next->epoch == last->epoch) return same_epoch_may_follow(*last, *next);
    if (next->placement != last->placement) return next->placement > last->placement && next->epoch > last->epoch && leads_alone;  // abandoned
    // Only a log that is in sync takes over, and it brings nobody in.
    const auto is_leaders = [&](const Replica& each) { return each.node == next->leader; };
    const bool gives_up_damage = next->resigned && next->begins_at;  // a damaged log goes on, when a user says so
    return next->epoch > last->epoch && next->epoch.value - last->epoch.value <= epoch_window(last->epoch) && (!next->resigned || gives_up_damage) && std::any_of(next->isr.begin(), next->isr.end(), is_leaders) &&
           std::includes(last->isr.begin(), last->isr.end(), next->isr.begin(), next->isr.end());
}

// Each write builds on the one before it.
bool user_may_follow(const RegisterValue& before, const RegisterValue& after) {
    const auto next = decode_user_record(after);
    return next && next->revision == decode_user_record(before).value_or(UserRecord{}).revision + 1;
}

// A removed node stays removed.
bool retirements_may_follow(const RegisterValue& before, const RegisterValue& after) {
    const auto last = decode_retirements(before), next = decode_retirements(after);
    return last && next && next->revision == last->revision + 1 &&
           std::ranges::mismatch(last->removed, next->removed).in1 == last->removed.end();
}

}  // namespace

bool may_follow(const RegisterKey& key, const RegisterValue& before, const RegisterValue& after) {
    if (key == kVotersKey) return voters_may_follow(before, after);
    if (key == kRetirementsKey) return retirements_may_follow(before, after);
    if (is_topic_key(key)) return topic_may_follow(before, after);
    if (user_of_register(key)) return user_may_follow(before, after);
    return !partition_of_register(key) || partition_may_follow(before, after);
}

}  // namespace sedge::sim
