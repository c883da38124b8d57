// What a run is about: how many nodes it has, and how often what goes wrong. Most runs are mixed. A scenario leans towards one of the faults
// that Sedge promises to survive, and demands that it has really happened.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "tests/sim/mesh/mesh_links.h"

namespace sedge::sim {

enum class Fault : std::uint8_t {
    crash,             // killed or without power, and back soon or after a while
    leave_for_long,    // long enough to be removed, or for its replicas to be rebuilt
    pause,             // stopped and continued
    cut_links,         // one link, one node or one side; both ways or one
    split_three_ways,  // three groups that do not reach each other, for long
    lose_messages,
    lose_stream,       // only what leaders and followers say to each other is lost, on some links
    break_stream_port,  // it is blocked, loses publications or a subscription, or a stranger subscribes
    delay_lane,        // the stream or the peer lane, so that the other one overtakes it
    jump_clock,        // and links take longer or less long
    wrong_clock,       // one node's is a year ahead or behind, and its system calls it synchronised
    stop_cleanly,
    blackout,          // all lose power at once
    wipe,              // a disk is lost for good
    slow_disk,
    fail_sync,         // the process has to end
    full_disk,         // for a while
    flip_bits,         // in a batch that another log in sync has too
    damage_last,       // in a batch of the only log that is in sync; somebody accepts the loss
    rot,               // in committed batches of any replicas, as long as each batch is intact somewhere
    change_voters,     // the option, as nodes restart with it
    lone_leader,       // a leader whose followers fell out of the ISR loses power
    power_beside_paused,  // one node loses power while all others are paused
    forget_promise,    // power is lost before what an acceptor promised is synced
    fail_twice,        // the leader dies, and the next one too as soon as it leads
    old_disk,          // a backup is put back in place
    copied_disk,       // a copy runs beside its original
};

struct FaultWeight {
    Fault fault;
    std::uint64_t weight;
};

struct MeshScenario {
    std::string_view name;
    std::string_view about;
    std::vector<FaultWeight> faults;
    std::uint64_t least_nodes = 1, most_nodes = 7;
    std::uint64_t duration_ms = 20'000;
    std::uint64_t tombstone_ms = 24ull * 3600 * 1000;  // how long the dead stay known
    bool keeps_topics = false;                         // none is deleted
    std::vector<std::string_view> demands = {};        // marks that must have been set, over all its seeds
    bool has_group = false;                            // consumers who share the partitions
    std::optional<SlowLinks> slow_links = {};          // see mesh_slow_links.cc
    std::uint32_t wide_partitions = 0;                 // of one more topic, which has no clients
    bool has_users = false;                            // see user_ledger.h
    bool has_moves = false;                            // see mesh_mover.h
    bool alters_topics = false;                        // with has_moves
    bool has_many_clients = false;                     // see many/many_clients.h
    bool has_budgets = false;                          // see mesh_budget.h
    bool has_retirements = false;                      // see mesh_retirements.cc
    bool has_restorers = false;                        // in place of producers; see mesh_restorer.h
    bool has_compaction = false;                       // see compaction/compaction_ledger.h
    bool has_static_members = false;                   // see mesh_fenced_members.h
    bool has_classic_members = false;                  // likewise
    bool has_transactions = false;                     // see transactions/mesh_transactions.h
    bool replays_transactions = false;                 // their requests and messages arrive again, much later
    bool kills_coordinators = false;                   // at some step of a commit
    bool has_key_clients = false;                      // with has_compaction; see keys/key_history.h
};

// Then the peer lane is as reliable as TCP, and the faults must not cost a follower its place in the ISR.
bool has_only_stream_faults(const MeshScenario& scenario);

const MeshScenario& mixed_scenario();
std::span<const MeshScenario> scenarios();
// nullptr: there is none of that name.
const MeshScenario* find_scenario(std::string_view name);

}  // namespace sedge::sim
