// What one node is allowed to use and how it behaves: budgets with their defaults, all in one place.
// Limits of the protocol itself are in schema/limits.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "node/core/api/feature_level.h"
#include "node/core/api/membership_options.h"
#include "node/core/api/message_limit.h"
#include "schema/access.h"
#include "schema/ids.h"
#include "schema/mqtt_rules.h"
#include "schema/version.h"

namespace sedge::node {

// What the core needs to know of the node's keys. It never sees a secret.
struct SecurityOptions {
    bool has_keys = false;             // --mesh-secret
    bool allows_plain = false;         // --allow-plain
    bool has_previous_secret = false;  // --previous-mesh-secret
    bool listens_beyond_loopback = false;
    std::vector<PublicKey> admin_keys;
    std::vector<PublicKey> mesh_keys;  // the current and the previous one; no user may have them
};

struct BrokerOptions {
    std::string node_name = "sedge";
    std::string mesh_id;             // 32 hex digits
    std::string advertised_address;  // "tcp://host:port" for clients
    std::string software = kSoftware;
    std::uint32_t feature_level = kNewestFeatureLevel;  // the highest that this node understands; tests lower it
    std::uint64_t random_seed = 0;                      // from the shell; the core draws topic ids from it
    // Who this node is in its mesh.
    NodeId node_id{1};               // random, made with the data directory
    std::uint64_t start_nonce = 1;   // random, of this start of the process
    std::uint64_t starts = 1;        // counts starts, durably
    std::uint64_t machine_boot = 0;  // random, of this start of the machine; 0: not known
    std::string peer_address;        // "tcp://host:port" for other nodes; empty: a node that no other can join
    std::string
        stream_address;  // "tcp://host:port" for followers' subscriptions; empty: the node does not use the stream
    std::vector<std::pair<std::string, std::string>> labels;
    bool founds = true;  // its mesh was founded by this node; false: it joined one
    std::vector<std::string>
        join_addresses;                 // where peers may be, "tcp://host:port"; asked while this node knows nobody
    std::vector<Member> known_members;  // who let this node in; asked for all the others
    std::size_t expected_nodes = 0;     // bootstrap_expect
    MembershipOptions membership;
    SecurityOptions security;
    // Batches that this node takes, with acks=leader, for partitions where fewer than min_insync replicas are in sync.
    // Every checkpoint holds what is needed to cut them off, and has to fit a segment of its followers, too, who may
    // follow other leaders as well.
    std::size_t max_uncommitted_batches = 16'384;
    std::uint64_t replica_lag_ms = 5'000;  // a replica that is not up to date for so long leaves the ISR
    // How long a restarted replica waits for another log of the ISR to compare with before it leads alone. UINT64_MAX:
    // for ever.
    std::uint64_t isr_wait_ms = 120'000;
    std::uint64_t restore_leader_ms =
        10'000;  // a leader that is not the preferred one gives way to it after this time in sync
    std::uint64_t replace_voter_ms =
        30'000;  // a voter that is dead for so long gives its vote to another node, if there is one
    std::optional<std::uint32_t> default_replicas{};  // of a topic whose creator names no number; absent: automatic
    bool reclaims_name = false;  // from the node that has replaced this one
    std::vector<MqttRule> mqtt_file_rules;            // of the configuration file, on a node with an MQTT port
    // The topics and groups of the outputs in this node's file that begin at their topic's start.
    std::vector<std::pair<std::string, std::string>> zmq_file_groups{};
    std::uint64_t move_bytes_per_second = 32u << 20;  // that this node sends for moves, unless a move names a rate
    std::uint64_t rebuild_after_ms =
        UINT64_MAX;                             // the replicas of a node that is dead for so long are rebuilt elsewhere
    std::size_t min_concurrent_elections = 32;  // see election_pacer.h
    bool forgets_eagerly = false;  // tests: every deletion leads to a round of forgetting, see name_collector.h
    std::size_t voters = 5;        // how many memories are to vote, once there are as many nodes: 1, 3 or 5

    Epoch epoch{
        1};  // of what this start of the process appends to partitions without replicas: no earlier start had it

    // A journal segment takes writes until their journal_cost() sum reaches this; then the core rolls it.
    std::uint64_t segment_bytes = 256ull << 20;
    std::uint64_t memory_bytes = MessageLimit::kAmpleMemoryBytes;  // max_memory
    std::uint64_t journal_page_bytes = 4096;  // of the file system's cache here, and so of the journal
    std::uint64_t max_disk_bytes = 0;         // of the whole data directory; 0: only the disk bounds it
    bool drops_oldest_when_full = false;      // else the node rejects new records
    // Kept free in each segment for what must get through on a full disk, see RoomFor.
    std::uint64_t admin_reserve_bytes = 512u << 10;
    // Records kept in memory so that consumers at the end never touch the disk; over all partitions.
    std::size_t recent_bytes = 12u << 20;
    // Records accepted but not yet durable; above it wants_input() is false and the shell stops reading its clients.
    std::size_t max_unsynced_bytes = 12u << 20;
    // Answers handed to the shell that a client has not taken yet: per connection and over all. Above it: busy.
    std::size_t max_reply_bytes_per_connection = 8u << 20;
    std::size_t max_reply_bytes = 24u << 20;
    // Fetches that wait for records: per connection and over all.
    std::size_t max_waiting_fetches_per_connection = 1024;
    std::size_t max_waiting_fetches = 65'536;
    // Cold reads under way in the read pool; more wait in the core, so that their memory stays bounded.
    std::size_t max_cold_reads = 8;
    // Idempotent producers remembered per partition; the one idle for the longest goes first.
    std::size_t max_producers_per_partition = 1'000;
    std::size_t max_producers = 50'000;  // over all partitions; then each makes room for a new one from its own
    std::uint64_t producer_expiry_ms = 7ull * 24 * 3600 * 1000;
    // Consumer groups, over all of the mesh.
    std::size_t max_groups = 10'000;
    std::size_t max_group_members = 10'000;
    std::size_t max_group_partitions = 100'000;  // that they share out
    std::size_t max_group_offsets = 100'000;
    std::uint64_t group_expiry_ms = UINT64_MAX;  // a group without members and commits for so long is deleted
    std::uint64_t group_expiry_at_limit_ms = UINT64_MAX;  // such a group gives up its place at a limit after this time
    std::size_t max_transactional_ids = 10'000;
    std::uint64_t transactional_id_expiry_ms = 7ull * 24 * 3600 * 1000;
    std::uint64_t transaction_warning_ms = 30'000;  // health names a transaction that is open for so long
    // Their topic is rewritten as a snapshot once it has grown by this much, or by four times the last snapshot if that
    // is more. A quarter of it is written at each tick.
    std::size_t group_log_bytes = 4u << 20;
    // Files with records that were cut off from this node's logs; the oldest go. 0: none are kept.
    std::uint64_t cut_off_bytes = 64u << 20;
    // The background scrub reads and verifies stored records at this rate at most, see scrubber.h. 0: no scrub.
    std::uint64_t scrub_bytes_per_second = 1u << 20;
    std::uint64_t scrub_min_pause_ms = 30'000;  // between two passes
    // Background compaction reads at this rate at most, and keeps its keys in so much memory.
    std::uint64_t compaction_bytes_per_second = 16u << 20;
    std::size_t compaction_memory_bytes = 8u << 20;
    std::size_t key_index_bytes = 64u << 20;  // for the indexes of all compacted logs, see key_indexes.h
    std::uint64_t default_retention_ms = 7ull * 24 * 3600 * 1000;
    // A segment that holds records is rolled after this time, so that its dead records can leave the disk.
    std::uint64_t segment_max_age_ms = 24ull * 3600 * 1000;
    std::uint64_t retention_check_interval_ms = 10'000;

    MessageLimit message_limit() const { return {segment_bytes, memory_bytes}; }
};

}  // namespace sedge::node
