// What the parts of a simulated mesh share: its time, its nodes and clients, and the models that the checks consult.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/core/consensus/registers.h"
#include "node/core/log/partition_register.h"
#include "node/core/membership/retirements.h"
#include "node/core/peer/peer_envelope.h"
#include "tests/sim/event_queue.h"
#include "tests/sim/mesh/compaction/compaction_ledger.h"
#include "tests/sim/mesh/group_ledger.h"
#include "tests/sim/mesh/mesh_clients.h"
#include "tests/sim/mesh/mesh_committed.h"
#include "tests/sim/mesh/mesh_history.h"
#include "tests/sim/mesh/mesh_node.h"
#include "tests/sim/mesh/mesh_placement.h"
#include "tests/sim/mesh/mesh_run.h"
#include "tests/sim/mesh/mesh_stream.h"
#include "tests/sim/mesh/mesh_topics.h"
#include "tests/sim/mesh/register_ledger.h"
#include "tests/sim/mesh/register_rules.h"
#include "tests/sim/mesh/retention_ledger.h"
#include "tests/sim/mesh/transactions/mesh_transactions.h"
#include "tests/sim/mesh/user_ledger.h"
#include "tests/sim/random.h"
#include "tests/sim/virtual_clock.h"

namespace sedge::sim {

using Link = std::pair<std::size_t, std::size_t>;  // from, to

// A disk that has lost synced writes.
struct Lie {
    std::size_t node = 0;
    std::uint64_t id = 0;
    std::uint64_t commits = 0;                    // of the disk before it went back
    std::map<std::uint64_t, std::uint64_t> logs;  // by log id: whole again once the high watermark is there
};

// A partition with replicas that a node leads.
struct MeshLed {
    std::size_t node = 0;
    PartitionId partition;
    Epoch epoch;
    std::size_t in_sync = 0;
};

struct MeshState {
    explicit MeshState(const MeshOptions& run)
        : options(run), scenario(*run.scenario), random(run.seed), ledger(may_follow), known_topics(ledger) {}

    MeshNode& node_at(std::size_t index) { return index == nodes.size() ? *twin : *nodes[index]; }
    bool in_peace() const { return calm || clock.now_us() < peace_until_us; }
    void note(const std::string& what);
    void mark(std::string_view what, std::uint64_t by = 1);
    void collect_marks(MeshNode& node);

    const MeshOptions options;
    const MeshScenario& scenario;
    Random random;
    VirtualClock clock;
    EventQueue events;
    std::map<std::string, std::uint64_t, std::less<>> marks;
    Fingerprint fingerprint;
    RegisterLedger ledger;
    MeshTopics known_topics;
    MeshPlacement placement{ledger, known_topics};
    node::Retirements retirements;  // as they are chosen
    bool may_shrink = false;        // a removal was requested
    MeshHistory history;
    MeshCommitted committed;
    RetentionLedger retention;
    CompactionLedger compaction{known_topics, clock, [this](const char* what) { mark(what); }};
    std::unique_ptr<StartLedger> starts;  // only in a scenario with budgets
    std::unique_ptr<UserLedger> users;    // only in a scenario with users
    ClientWorld client_world;
    std::vector<MeshTopic> topics;
    std::vector<std::unique_ptr<MeshClient>> clients;
    std::vector<std::unique_ptr<MeshNode>> nodes;
    MeshSettings settings;
    std::unique_ptr<MeshNode> twin;  // runs on a copy of another node's disk, at the address behind the last one's
    std::size_t twin_of = 0;
    std::set<std::uint64_t> incomplete_logs;
    std::optional<Lie> lie;
    std::uint64_t peace_until_us = 0;                // no fault begins before
    std::unique_ptr<MeshTransactions> transactions;  // only in some worlds
    std::unique_ptr<MeshStream> stream;
    std::optional<MeshLinks> links;
    std::set<Link> cut;
    std::map<Link, std::uint64_t> stream_loss_per_mille;
    std::uint64_t loss_per_mille = 0, delay_us = 2'000;
    std::uint64_t split_until_us = 0;
    std::set<std::size_t> stopping;
    bool calm = false;
    std::optional<std::size_t> forgets_promise;   // loses power as soon as it has one that is not synced
    std::optional<MeshLed> fails_with_successor;  // who leads next in this partition ends at once
    std::uint64_t turns = 0, voters_number = 0;
    bool may_go_quiet = false;
    std::uint64_t last_per_partition_us = 0;  // of the last expiry, or message that lists partitions or register keys
};

}  // namespace sedge::sim
