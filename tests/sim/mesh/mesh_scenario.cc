#include "tests/sim/mesh/mesh_scenario.h"

#include <algorithm>

namespace sedge::sim {

const MeshScenario& mixed_scenario() {
    static const MeshScenario kMixed{
        "mixed",
        "everything, now and then",
        {{Fault::crash, 12}, {Fault::pause, 8}, {Fault::cut_links, 12}, {Fault::split_three_ways, 2}, {Fault::lose_messages, 4},
         {Fault::lose_stream, 3}, {Fault::jump_clock, 4}, {Fault::stop_cleanly, 2}, {Fault::blackout, 2}, {Fault::wipe, 5}, {Fault::slow_disk, 4},
         {Fault::fail_sync, 3}, {Fault::full_disk, 3}, {Fault::flip_bits, 4}, {Fault::change_voters, 2}, {Fault::lone_leader, 1},
         {Fault::power_beside_paused, 1}, {Fault::forget_promise, 2}, {Fault::fail_twice, 2},
         {Fault::old_disk, 6}, {Fault::copied_disk, 2}, {Fault::wrong_clock, 2}, {Fault::break_stream_port, 5}, {Fault::delay_lane, 2}}};
    return kMixed;
}

namespace {

std::vector<FaultWeight> mixed_faults_and(FaultWeight more) {
    std::vector<FaultWeight> faults = mixed_scenario().faults;
    faults.push_back(more);
    return faults;
}

}  // namespace

// One for each fault of the project's list of those that must be survived in simulation: the tests sim.fault_*.
std::span<const MeshScenario> scenarios() {
    static const std::vector<MeshScenario> kAll{
        {"isr_of_one",
         "the ISR shrinks to its leader, which then loses power: nobody else may lead before it is back",
         {{Fault::lone_leader, 8}, {Fault::crash, 1}, {Fault::lose_stream, 1}}, 3, 5, 20'000, 86'400'000, true,
         {"lone leaders lost power"}},
        {"power_beside_paused",
         "one node loses power while the others are paused: afterwards the replicas are equal",
         {{Fault::power_beside_paused, 8}, {Fault::slow_disk, 1}, {Fault::crash, 1}}, 3, 5, 20'000, 86'400'000, true,
         {"power lost while others paused"}},
        {"empty_disk",
         "nodes come back with their name and an empty disk while replicas fall out of sync and return: none counts before it has caught up",
         {{Fault::wipe, 8}, {Fault::lose_stream, 3}, {Fault::slow_disk, 2}, {Fault::crash, 1}}, 3, 5, 20'000, 86'400'000, true,
         {"wiped disks", "isr shrinks", "isr grows"}},
        {"forgotten_promises",
         "acceptors lose power between a promise and its sync: no ballot carries two values, no promise is forgotten",
         {{Fault::forget_promise, 8}, {Fault::slow_disk, 2}, {Fault::cut_links, 2}, {Fault::lose_messages, 1}}, 3, 7, 20'000, 86'400'000, false,
         {"promises lost with the power", "ballots outbid"}},
        {"voters_change",
         "the set of voters changes while the mesh is divided: nothing that was agreed is lost",
         {{Fault::change_voters, 6}, {Fault::cut_links, 6}, {Fault::crash, 4}, {Fault::wipe, 4}, {Fault::split_three_ways, 1}}, 3, 7, 20'000, 86'400'000, false,
         {"voters changed while links were cut", "wiped disks"}},
        {"fail_twice",
         "a leader dies, and its successor too at once: afterwards the logs have one history",
         {{Fault::fail_twice, 8}, {Fault::lose_stream, 1}, {Fault::slow_disk, 1}}, 3, 5, 20'000, 86'400'000, true,
         {"successors lost at once", "truncations"}},
        {"lossy_stream",
         "from 1 to 50 % of what leaders and followers say to each other is lost: the watermark passes no gap",
         {{Fault::lose_stream, 8}, {Fault::crash, 1}, {Fault::pause, 1}}, 2, 5, 20'000, 86'400'000, true,
         {"replication messages lost", "gaps repaired"}},
        {"blocked_stream",
         "stream ports are blocked, or lose publications and subscriptions: followers fall back to the peer lane, stay in the ISR, and return",
         {{Fault::break_stream_port, 8}, {Fault::delay_lane, 1}}, 2, 7, 20'000, 86'400'000, true,
         {"publications at a blocked port", "publications lost for one subscriber", "publications without their subscription",
          "stream ports that could not be bound", "strangers subscribed", "fallbacks to the peer lane"}},
        {"overtaking",
         "the stream and the peer lane overtake each other, and nothing is lost: no follower sees a gap",
         {{Fault::delay_lane, 1}}, 2, 7, 10'000, 86'400'000, true,
         {"the stream overtook the peer lane", "the peer lane overtook the stream", "publications shared"}},
        {"paused_leader",
         "leaders are paused and resumed: another one leads meanwhile, and nothing of theirs is acknowledged",
         {{Fault::pause, 8}, {Fault::lose_stream, 1}}, 3, 5, 20'000, 86'400'000, true,
         {"pauses", "elections"}},
        {"retries",
         "answers are lost and leaders change: what is sent again is stored once",
         {{Fault::lose_messages, 8}, {Fault::crash, 6}, {Fault::cut_links, 2}}, 3, 5, 20'000, 86'400'000, true,
         {"retries recognised", "elections"}},
        {"read_new_leader",
         "a new leader is read before it knows what is committed: no offset goes backwards",
         {{Fault::crash, 6}, {Fault::fail_twice, 4}, {Fault::pause, 4}, {Fault::lose_stream, 2}}, 3, 5, 20'000, 86'400'000, true,
         {"read from a leader that had to catch up"}},
        {"damage_last",
         "records of the only log in sync are damaged, and a user gives them up: all replicas agree on what is lost, and nothing else is",
         {{Fault::damage_last, 6}, {Fault::crash, 6}, {Fault::lone_leader, 2}, {Fault::lose_stream, 1}, {Fault::pause, 1}}, 3, 5, 30'000, 86'400'000, true,
         {"last logs damaged", "records given up", "records given up by others, too", "lost records passed over"}},
        {"rot",
         "leaders and followers are damaged in different places, and die during the repair: every copy is repaired, and no record is lost",
         {{Fault::rot, 10}, {Fault::crash, 5}, {Fault::fail_twice, 1}, {Fault::pause, 1}, {Fault::cut_links, 1}, {Fault::lose_messages, 1}},
         2, 5, 20'000, 86'400'000, true, {"last good copies beside damage", "bad sectors", "records repaired"}},
        {"rebalance",
         "consumers of a group are paused and replaced while leaders change and answers are lost: no partition has two owners, no commit is lost or late",
         {{Fault::crash, 8}, {Fault::pause, 6}, {Fault::cut_links, 6}, {Fault::lose_messages, 4}, {Fault::lose_stream, 2}, {Fault::fail_twice, 2},
          {Fault::jump_clock, 2}, {Fault::slow_disk, 2}, {Fault::stop_cleanly, 2}, {Fault::blackout, 1}, {Fault::full_disk, 1}}, 1, 5, 30'000, 86'400'000, true,
         {"partitions handed over", "members put out", "members paused", "snapshots of groups"}, true},
        {"three_ways",
         "the mesh falls into three and heals after everybody has forgotten the dead: no deleted topic comes back, no minority deletes",
         {{Fault::split_three_ways, 6}, {Fault::crash, 1}}, 3, 7, 60'000, 5'000, false,
         {"three-way splits", "topics deleted while split"}},
        {"lying_disk",
         "one disk loses writes that it had synced, often at a power cut of all: the more complete log of the ISR leads",
         {{Fault::old_disk, 12}, {Fault::crash, 3}, {Fault::cut_links, 4}, {Fault::lose_stream, 1}}, 3, 5, 20'000, 86'400'000, true,
         {"disks that lied at a power cut of all", "restarted replicas that yielded"}},
        {"idle",
         "producers rest while messages are lost and nodes fail: partitions go quiet, and no replica is left behind",
         {{Fault::lose_stream, 6}, {Fault::crash, 4}, {Fault::cut_links, 4}, {Fault::pause, 2}, {Fault::lose_messages, 2}, {Fault::full_disk, 1}},
         2, 5, 20'000, 86'400'000, true,
         {"heartbeats for quiet partitions", "quiet partitions woken by a mismatch", "idle meshes gone quiet"}},
        {"wrong_clock",
         "one node's clock is a year off while it leads and follows: no record expires early",
         {{Fault::wrong_clock, 4}, {Fault::crash, 4}, {Fault::cut_links, 2}}, 3, 5, 10'000, 86'400'000, true,
         {"clocks a year apart"}},
        {"old_disks",
         "backups are put back into nodes, and copies run beside their originals: none passes for the newest disk",
         {{Fault::old_disk, 8}, {Fault::copied_disk, 4}, {Fault::crash, 4}, {Fault::blackout, 1}, {Fault::cut_links, 1}}, 3, 5, 20'000, 86'400'000, false,
         {"old disks put back", "copies refused"}},
        {"forgetting",
         "topics come and go, and their names are forgotten while nodes are away, restored or cloned: none comes back, and no living one goes",
         {{Fault::crash, 10}, {Fault::cut_links, 8}, {Fault::pause, 4}, {Fault::split_three_ways, 2}, {Fault::change_voters, 3}, {Fault::old_disk, 5},
          {Fault::copied_disk, 2}, {Fault::wipe, 3}, {Fault::blackout, 2}, {Fault::lose_messages, 2}, {Fault::forget_promise, 2}, {Fault::slow_disk, 1},
          {Fault::full_disk, 1}}, 1, 7, 15'000, 86'400'000, false,
         {"rounds of forgetting", "topics removed after their names were forgotten", "old disks put back", "voters changed"}},
        {"force_quorum",
         "a majority of the voters is lost, a quorum is forced, and the lost nodes return: the survivors' decisions stand; see forced_quorum.h",
         {}, 2, 5, 20'000, 86'400'000, false,
         {"quorums forced", "fenced nodes rejoined", "records set aside", "topics set aside", "reads without a majority",
          "survivors restarted without a majority", "concurrent requests to force"}},
        {"long_links",
         "links have a round trip of 400 ms and lose 5 % of their packets: only a node that has failed is declared dead",
         {}, 3, 5, 75'000, 86'400'000, true, {"failures detected over slow links", "elections", "leaders restored"}, false, SlowLinks{true, 400, 50, 250'000, 0, 0}},
        {"wide_topic",
         "a wide topic gets its leaders, fails over and moves back while nodes take 4 ms a message: the other topics do not wait behind its votes",
         {}, 3, 3, 60'000, 86'400'000, true, {"failures detected over slow links", "elections", "leaders restored"}, false, SlowLinks{false, 20, 0, 1'000'000, 4'000, 2'000}, 300},
        {.name = "budget",
         .about = "small disks drop their oldest records and an operator purges, while nodes fail: nothing else goes, and a purge is durable",
         .faults = {{Fault::crash, 10}, {Fault::wipe, 5}, {Fault::cut_links, 6}, {Fault::pause, 3}, {Fault::lose_messages, 3}, {Fault::lose_stream, 2},
                    {Fault::blackout, 2}, {Fault::slow_disk, 2}, {Fault::fail_sync, 2}, {Fault::full_disk, 2}, {Fault::flip_bits, 3},
                    {Fault::fail_twice, 2}, {Fault::lone_leader, 1}, {Fault::stop_cleanly, 1}},
         .most_nodes = 5,
         .duration_ms = 12'000,
         .keeps_topics = true,
         .demands = {"starts moved at the budget", "purges acknowledged", "purges beyond the end refused", "new logs that begin inside a batch",
                     "partitions handed over"},
         .has_group = true,
         .has_budgets = true},
        {.name = "users",
         .about = "admins compete for users and keys while nodes and voters come and go: no key has two users, and no revoked one works again",
         .faults = {{Fault::crash, 8}, {Fault::cut_links, 6}, {Fault::change_voters, 3}, {Fault::old_disk, 4}, {Fault::wipe, 2}, {Fault::blackout, 2},
                    {Fault::lose_messages, 2}, {Fault::forget_promise, 2}, {Fault::pause, 2}, {Fault::slow_disk, 1}, {Fault::full_disk, 1},
                    {Fault::split_three_ways, 1}},
         .duration_ms = 12'000,
         .keeps_topics = true,
         .demands = {"changes of users acknowledged", "users removed", "keys refused to a second user", "restarts after a revocation",
                     "fetches of users", "fetches refused", "waiting fetches revoked", "revocations timed", "voters changed", "old disks put back"},
         .has_users = true},
        {.name = "moves",
         .about = "partitions move, grow, shrink and move back under all faults: no record is lost, and no move costs a copy",
         .faults = mixed_scenario().faults,
         .least_nodes = 2,
         .duration_ms = 15'000,
         .demands = {"moves switched", "moves cancelled", "moves listed in part", "replicas dropped", "lone logs replicated"},
         .has_moves = true},
        {.name = "growing",
         .about = "topics get more partitions and other numbers of replicas under all faults: all nodes agree on them, and each gets a leader",
         .faults = mixed_scenario().faults,
         .least_nodes = 2,
         .duration_ms = 15'000,
         .demands = {"topics altered", "moves switched"},
         .has_moves = true,
         .alters_topics = true},
        {.name = "retirements",
         .about = "nodes are drained, removed, replaced and rebuilt under all faults: none is forgotten while the mesh needs its log or its vote",
         .faults = mixed_faults_and({Fault::leave_for_long, 10}),
         .least_nodes = 4,
         .demands = {"nodes drained", "living nodes removed", "dead nodes removed", "removed nodes stopped", "fresh nodes under removed names",
                     "replicas rebuilt", "rebalances with moves", "retirements refused"},
         .has_retirements = true},
        {.name = "moving_groups",
         .about = "the coordinator's log moves while a group reads and nodes fail: no partition has two owners, no commit is lost",
         .faults = {{Fault::crash, 8}, {Fault::pause, 4}, {Fault::cut_links, 4}, {Fault::lose_messages, 2}, {Fault::stop_cleanly, 2}, {Fault::blackout, 1}},
         .least_nodes = 2,
         .most_nodes = 5,
         .duration_ms = 15'000,
         .keeps_topics = true,
         .demands = {"moves switched", "partitions handed over", "snapshots of groups"},
         .has_group = true,
         .has_moves = true},
    };
    return kAll;
}

bool has_only_stream_faults(const MeshScenario& scenario) {
    return !scenario.faults.empty() && std::ranges::all_of(scenario.faults, [](const FaultWeight& each) { return each.fault == Fault::break_stream_port || each.fault == Fault::delay_lane; });
}

const MeshScenario* find_scenario(std::string_view name) {
    if (name == mixed_scenario().name) return &mixed_scenario();
    const auto found = std::find_if(scenarios().begin(), scenarios().end(), [name](const MeshScenario& each) { return each.name == name; });
    return found == scenarios().end() ? nullptr : &*found;
}

}  // namespace sedge::sim
