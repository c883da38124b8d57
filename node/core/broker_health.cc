// What is wrong, for people: in `sedge cluster health`, on /healthz and in the log. Each problem names what has it, and says what to do.
#include <algorithm>
#include <map>
#include <set>

#include "node/core/broker_monitor.h"

namespace sedge::node {

std::vector<HealthProblem> Broker::State::problems(Now now) const {
    std::vector<HealthProblem> all;
    monitor->storage().add_problems(all);
    if (writes.segment().disk_full())
        all.push_back({"disk_full", options.node_name,
                       "no room for the next log segment: free space, lower retention or delete topics; reads go on"});
    if (!waits_for_clock.empty())
        all.push_back({"clock_not_synchronised", options.node_name,
                       "records of topic '" + waits_for_clock + "' are past their retention by this machine's clock, which is not synchronised. "
                       "They stay until the node has run for that long. To count time without power too, synchronise the clock or set --trust-clock"});
    if (!cluster.has_started()) return all;
    if (cluster.registers().is_full(most_register_bytes() / 4 * 3))
        all.push_back({"topics_nearly_full", "mesh",
                       "so many topics and partitions were made and deleted that soon no more can be made: use topics that exist, or start the nodes with "
                       "larger segments (--segment-bytes)"});
    voter_manager.add_problems(now, all);
    fencing.add_problems(now, all);
    incarnations.add_problems(all);
    replicas.add_election_problems(now, all);
    add_node_problems(all);
    add_noticed_problems(now, all);
    replicas.add_disk_problems(all);
    replicas.add_damage_problems(all);
    add_partition_problems(now, all);
    add_groups_problem(all);
    return all;
}

// --- Nodes ---

namespace {

// With what is to be done about it: node_dead names the address.
bool is_told_as_dead(const Member& member, std::string_view address) {
    return member.state == MemberState::dead && member.facts.peer_address == address;
}

}  // namespace

void Broker::State::add_node_problems(std::vector<HealthProblem>& all) const {
    const std::vector<Member> members = cluster.members();
    std::map<std::string, std::vector<std::string>> versions;
    for (const Member& each : members) {
        const NodeFacts& facts = each.facts;
        const Member& known = *cluster.member(facts.name);
        if (each.state == MemberState::dead && known.id == each.id)
            all.push_back({"node_dead", facts.name,
                           "it does not answer at " + facts.peer_address + ": start it again, or join a new node of the same name. "
                           "If it runs, make that address reachable, or tell others a better one (--advertise)"});
        if (!each.is_living()) continue;
        if (known.id != each.id)
            all.push_back({"duplicate_name", facts.name,
                           "the nodes at " + facts.peer_address + " and " + known.facts.peer_address +
                               " both have this name: start one of them anew, with an empty --data and another --name"});
        versions[facts.version].push_back(facts.name);
    }
    if (versions.size() > 1) {
        std::string text;
        for (const auto& [version, names] : versions) text += (text.empty() ? "" : "; ") + version + ": " + listed(names);
        all.push_back({std::string(kVersionsDiffer), "mesh", text + ". They work together while you upgrade one after the other"});
    }
    const std::vector<AcceptorId>& voters = cluster.registers().voters().voters;
    if (cluster.membership().living() != 2 || voters.size() != 1) return;
    const auto voter = std::find_if(members.begin(), members.end(),
                                    [&](const Member& each) { return each.facts.acceptor == voters.front(); });
    all.push_back({std::string(kTwoNodes), "mesh",
                   "two nodes cannot tell a dead one from a cut link, so only " + (voter == members.end() ? "one" : voter->facts.name) +
                       " decides: without it, topics with replicas take no records. A third node ends that, even one without data "
                       "(sedged --label witness=true)"});
}

void Broker::State::add_noticed_problems(Now now, std::vector<HealthProblem>& all) const {
    std::vector<NodeId> living;
    for (const Member& each : cluster.members())
        if (each.is_living()) living.push_back(each.id);
    for (const PeerNotes::ClockOff& each : mesh.notes.clocks_off(options.node_id, living)) {
        const std::string difference = duration_text(static_cast<std::uint64_t>(each.ahead_ms > 0 ? each.ahead_ms : -each.ahead_ms));
        all.push_back({"clock_off", cluster.name_of(each.node),
                       "its clock is " + difference + (each.ahead_ms > 0 ? " ahead of" : " behind") + " the others': set it (does its time "
                       "service run?). Records get wrong timestamps there, and age only while that node runs"});
    }
    for (const auto& [id, asker] : mesh.notes.askers(now.monotonic_ms)) {
        const Member* namesake = cluster.member(asker.name);
        if (namesake != nullptr && namesake->is_living() && namesake->facts.peer_address == asker.address) continue;  // it got in, with another disk
        if (asker.was_refused && namesake != nullptr && namesake->id != id && namesake->is_living())
            all.push_back({"name_taken", asker.name,
                           "another node of this name, at " + asker.address + ", asked to join and was refused: give it another --name"});
        else if (asker.asks_in_vain() && !cluster.is_alive(id) && !(namesake != nullptr && namesake->id == id && is_told_as_dead(*namesake, asker.address)))
            all.push_back({"cannot_join", asker.name,
                           "it asks to join and does not get in: this node has to reach it at " + asker.address + ", and it this one at " +
                               options.peer_address + " (--advertise, firewalls)"});
    }
    if (const auto other = mesh.notes.other_mesh(now.monotonic_ms, true))
        all.push_back({"other_mesh", options.node_name,
                       "--join leads to another mesh, " + *other + "; a node stays in its own, " + options.mesh_id +
                           ". To move it, start it with an empty --data; else leave that --join out"});
    if (const auto other = mesh.notes.other_mesh(now.monotonic_ms, false))
        all.push_back({"other_mesh", options.node_name,
                       "nodes of another mesh, " + *other + ", take this one for theirs. If it should be, start it with an empty --data "
                       "and --join; else give it another address"});
}

// --- Partitions ---

namespace {

void add_lost_records(const std::string& subject, const Partition& partition, std::vector<HealthProblem>& all) {
    if (partition.log == nullptr) return;
    for (const ReplicaLog::Lost& lost : partition.log->lost)
        all.push_back({std::string(kRecordsLost), subject,
                       "offsets " + std::to_string(lost.from.value) + " to " + std::to_string(lost.to.value - 1) +
                           " were lost with every replica that had them; this note goes when retention has passed them"});
}

}  // namespace

void Broker::State::add_partition_problems(Now now, std::vector<HealthProblem>& all) const {
    constexpr std::size_t kMostNamed = 100;
    const std::size_t most = all.size() + kMostNamed;
    const bool can_decide = cluster.has_majority(now);
    std::vector<HealthProblem> not_in_sync;  // listed last: these partitions work
    std::set<std::string> living;
    for (const Member& each : cluster.members())
        if (each.is_living()) living.insert(each.facts.name);
    for (const auto& [name, topic] : catalogue.topics()) {
        if (topic->is_local) continue;
        const std::size_t min_insync = topic->description.config.min_insync;
        for (const auto& partition : topic->partitions) {
            if (all.size() >= most) return;
            const PartitionInfo info = describe(*topic, *partition);
            const auto is_living = [&](const std::string& each) { return living.contains(each); };
            const bool is_forming = now.monotonic_ms < topic->is_new_until_ms && info.epoch <= Epoch{1} && partition->end == Offset{};
            if (is_forming && can_decide && std::ranges::all_of(info.replicas, is_living)) continue;
            const std::string subject = name + "/" + std::to_string(info.partition.value);
            // The dead are in the ISR until that is agreed.
            const auto in_sync = static_cast<std::size_t>(std::ranges::count_if(info.isr, is_living));
            const std::string count = std::to_string(in_sync) + " of " + std::to_string(info.replicas.size()) + " replicas are in sync";
            if (!info.leader)
                all.push_back({"partition_without_leader", subject,
                               can_decide ? directory.advice_without_leader(*topic, *partition)
                                          : "none can be chosen before a majority of the voting nodes is back"});
            else if (in_sync < min_insync)
                all.push_back({"too_few_in_sync", subject,
                               count + " and min_insync is " + std::to_string(min_insync) +
                                   ": producers with acks=all are refused until the others are back and have caught up"});
            else if (in_sync < info.replicas.size() && not_in_sync.size() < kMostNamed)
                not_in_sync.push_back({"replicas_not_in_sync", subject, count + "; the others are down or catch up"});
            add_lost_records(subject, *partition, all);
        }
    }
    for (HealthProblem& each : not_in_sync)
        if (all.size() < most) all.push_back(std::move(each));
}

}  // namespace sedge::node
