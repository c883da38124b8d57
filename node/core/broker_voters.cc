// Who votes: seen to while the mesh runs, and what is wrong with it.
#include <algorithm>
#include <set>

#include "node/core/broker_state.h"

namespace sedge::node {

VoterFate Broker::State::fate_of_voter(Now now, AcceptorId id) {
    const auto members = mesh.membership->members();
    const auto home = std::find_if(members.begin(), members.end(), [&](const Member& each) { return each.facts.acceptor == id; });
    // Its node lives with another one: the disk was an older one.
    const Member* owner = home == members.end() ? member(mesh.life.marks.node_of(id).value_or(NodeId{})) : nullptr;
    if (owner != nullptr && owner->state == MemberState::alive && owner->facts.acceptor != AcceptorId{}) return VoterFate::lost;
    const bool is_replaced = home != members.end() && member(home->facts.name)->id != home->id;
    if (home != members.end() && !is_replaced && home->is_living()) {
        mesh.voters_missed.erase(id);
        return VoterFate::lives;
    }
    if (is_replaced) return VoterFate::lost;
    const auto since = mesh.voters_missed.emplace(id, now.monotonic_ms).first;
    if (now.monotonic_ms < since->second + options.replace_voter_ms) return VoterFate::away;
    const bool is_given_up = now.monotonic_ms >= since->second + options.membership.tombstone_ms;
    return home == members.end() || is_given_up ? VoterFate::lost : VoterFate::dead;
}

// The living node with the lowest id sees to it that there are as many voters as there should be.
void Broker::State::want_voters(Now now) {
    mesh.next_voters_ms = now.monotonic_ms + mesh_limits::kVotersIntervalMs;
    const VoterSet& voters = mesh.registers->voters();
    if (voters.number == 0 || mesh.life.stage == LifeState::Stage::asking) return;
    std::vector<AcceptorId> living;
    NodeId lowest;
    for (const Member& each : mesh.membership->members()) {
        if (each.state != MemberState::alive || each.facts.acceptor == AcceptorId{}) continue;
        if (member(each.facts.name)->id != each.id) continue;  // it came back with another disk, and not everybody has heard
        if (living.empty()) lowest = each.id;
        living.push_back(each.facts.acceptor);
    }
    if (lowest != options.node_id) return;
    const auto fate_of = [&](AcceptorId id) { return fate_of_voter(now, id); };
    if (voters.changing()) {
        const auto gone = std::count_if(voters.next.begin(), voters.next.end(), [&](AcceptorId id) { return fate_of(id) >= VoterFate::dead; });
        const bool has_majority = static_cast<std::size_t>(gone) * 2 < voters.next.size();
        if (!has_majority) return mesh.registers->revert_voters(now.monotonic_ms);
        return mesh.registers->want_voters(now.monotonic_ms, voters.next);
    }
    auto wanted = choose_voters(voters.voters, living, options.voters, fate_of);
    if (wanted != voters.voters) mesh.registers->want_voters(now.monotonic_ms, std::move(wanted));
}

// --- For people ---

// Do enough voters live to decide anything? As far as this node knows: at its start the others get some time to be heard.
bool Broker::State::has_majority(Now now) const {
    const VoterSet& voters = mesh.registers->voters();
    if (voters.number == 0 || now.monotonic_ms < mesh.started_ms + mesh_limits::kSilenceMs) return true;
    std::set<AcceptorId> living{mesh.registers->acceptor_id()};
    for (const Member& each : mesh.membership->members())
        if (each.is_living()) living.insert(each.facts.acceptor);
    return voters.is_quorum(living);
}

Broker::State::MissingVotes Broker::State::missing_votes() const {
    const std::vector<Member> members = mesh.membership->members();
    MissingVotes missing;
    for (const AcceptorId id : mesh.registers->voters().everyone()) {
        if (id == mesh.registers->acceptor_id()) continue;
        const auto home = std::find_if(members.begin(), members.end(), [id](const Member& each) { return each.facts.acceptor == id; });
        if (home == members.end())
            ++missing.unknown;
        else if (member(home->facts.name)->id != home->id)
            ++missing.lost;
        else if (!home->is_living())
            missing.away.push_back(home->facts.name);
    }
    return missing;
}

std::string Broker::State::advice_without_majority() const {
    const MissingVotes missing = missing_votes();
    const std::size_t voters = mesh.registers->voters().everyone().size();
    std::string text = std::to_string(missing.all()) + " of " + std::to_string(voters) +
                       " voting nodes are away, so nothing can be decided: no topic is made or changed, no leader replaced, no lost replica given up";
    if (!missing.away.empty()) text += ". Start " + listed(missing.away);
    if (missing.unknown > 0)
        text += ". This node never heard of " + std::to_string(missing.unknown) + " of them: see what other nodes say, or put back a disk that was replaced";
    if (2 * missing.lost >= voters)
        text += ". The disks of " + std::to_string(missing.lost) + " were replaced, with their votes: put one back, or begin a new mesh";
    return text;
}

void Broker::State::add_voter_problems(Now now, std::vector<HealthProblem>& all) const {
    if (!has_majority(now)) return all.push_back({"no_majority", "mesh", advice_without_majority()});
    if (mesh.registers->voters().voters.size() == 1 && voters_for(mesh.membership->living(), options.voters) > 1)
        all.push_back({"one_voter", "mesh",
                       "nodes have joined, but still one decides alone, and nothing could take its place. More vote within seconds"});
    const MissingVotes missing = missing_votes();
    if (now.monotonic_ms < mesh.started_ms + mesh_limits::kSilenceMs || missing.lost + missing.unknown == 0) return;
    all.push_back({"vote_lost", "mesh",
                   "a node with a vote is gone or has a new disk, and the vote has not moved to another one yet. It does by itself within a "
                   "minute: do not stop or replace a node before that"});
}

}  // namespace sedge::node
