// Every kind of problem, notice and note that health reports, once. docs/reference/health.md explains them.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "node/core/api/feature_level.h"

namespace sedge::node {

// How long health tells of a loss that has left no trace in the logs.
inline constexpr std::uint64_t kLossNoticeMs = 86'400'000;

namespace health_table {

enum class Severity : std::uint8_t {
    problem,  // needs action
    loss,     // a problem until somebody acknowledges it; see losses/loss_list.h
    notice,   // worth knowing, but the mesh is healthy with it
    note,     // about a node's configuration; listed apart
};
// Which nodes know of it.
enum class Witness : std::uint8_t {
    node,     // only the one that reports it
    several,  // some, which report it in the same words
    subject,  // all, but the node that is its subject knows best
    mesh,     // each works it out from gossip and registers
};
// What its subject and its message may name, and so who may see it.
enum class Names : std::uint8_t {
    nothing,        // but nodes and files
    subject_topic,  // the subject is TOPIC or TOPIC/PARTITION
    sources,        // the same, and the message names what others copy into it
    any_topic,
    transaction,  // a topic and a transactional id
    reader,       // a topic, and a group or a device
    limit,        // see LimitRow::holder
    user,         // which only the admin may see
};

struct HealthRow {
    std::string_view name;
    Severity severity;
    Witness witness;
    Names names;
    bool is_always_counted = false;  // sedge_health_problems has it at 0 too, so that alerts find the series
    // An older node takes an unknown kind for a problem, so it is not told of a newer notice.
    std::uint32_t since_level = 0;
};

inline constexpr std::array kRows{
    // Nodes
    HealthRow{"node_dead", Severity::problem, Witness::mesh, Names::nothing, true},
    HealthRow{"retirement_stuck", Severity::problem, Witness::mesh, Names::any_topic},
    HealthRow{"node_not_answering", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"path_broken", Severity::problem, Witness::mesh, Names::nothing},
    HealthRow{"nodes_missing", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"cannot_join", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"key_mismatch", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"name_taken", Severity::problem, Witness::several, Names::nothing},
    HealthRow{"duplicate_name", Severity::problem, Witness::mesh, Names::nothing},
    HealthRow{"other_mesh", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"node_too_old", Severity::problem, Witness::mesh, Names::nothing},
    HealthRow{"clock_off", Severity::problem, Witness::mesh, Names::nothing, true},
    HealthRow{"node_stopped", Severity::notice, Witness::mesh, Names::nothing},
    HealthRow{"two_nodes", Severity::notice, Witness::mesh, Names::nothing},
    HealthRow{"versions_differ", Severity::notice, Witness::mesh, Names::nothing},
    HealthRow{"stream_blocked", Severity::notice, Witness::node, Names::nothing},
    HealthRow{"stream_port_unavailable", Severity::notice, Witness::node, Names::nothing},
    HealthRow{"discovery_unavailable", Severity::notice, Witness::node, Names::nothing},
    // Voters
    HealthRow{"no_majority", Severity::problem, Witness::mesh, Names::nothing, true},
    HealthRow{"waiting_for_voters", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"one_voter", Severity::problem, Witness::mesh, Names::nothing},
    HealthRow{"vote_lost", Severity::problem, Witness::mesh, Names::nothing},
    HealthRow{"topics_nearly_full", Severity::problem, Witness::mesh, Names::nothing},
    // Partitions
    HealthRow{"partition_without_leader", Severity::problem, Witness::mesh, Names::subject_topic, true},
    HealthRow{"waiting_for_isr", Severity::problem, Witness::node, Names::subject_topic},
    HealthRow{"unclean_election", Severity::problem, Witness::node, Names::subject_topic},
    HealthRow{"records_set_aside", Severity::problem, Witness::node, Names::any_topic},
    HealthRow{"cannot_set_aside", Severity::problem, Witness::node, Names::subject_topic},
    HealthRow{"too_few_in_sync", Severity::problem, Witness::mesh, Names::subject_topic, true},
    HealthRow{"transaction_open", Severity::problem, Witness::node, Names::transaction},
    HealthRow{"move_stuck", Severity::problem, Witness::node, Names::subject_topic},
    HealthRow{"replicas_not_in_sync", Severity::problem, Witness::mesh, Names::subject_topic, true},
    HealthRow{"replica_damaged", Severity::problem, Witness::node, Names::subject_topic, true},
    HealthRow{"replicas_differ", Severity::problem, Witness::node, Names::subject_topic},
    HealthRow{"records_damaged", Severity::problem, Witness::mesh, Names::subject_topic, true},
    HealthRow{"log_end_lost", Severity::notice, Witness::several, Names::subject_topic},
    HealthRow{"offsets_reused", Severity::notice, Witness::node, Names::any_topic},
    HealthRow{"restore_unfinished", Severity::problem, Witness::node, Names::subject_topic},
    HealthRow{"gaining_copies", Severity::notice, Witness::mesh, Names::any_topic, false, kFeatureLevel5},
    HealthRow{"no_space_for_copies", Severity::problem, Witness::mesh, Names::any_topic},
    HealthRow{"node_too_small", Severity::problem, Witness::node, Names::subject_topic},
    HealthRow{"groups_on_one_node", Severity::notice, Witness::mesh, Names::any_topic},
    // Storage
    HealthRow{"compaction_lacks_space", Severity::problem, Witness::node, Names::subject_topic},
    HealthRow{"disk_full", Severity::problem, Witness::subject, Names::nothing, true},
    HealthRow{"disk_stalled", Severity::problem, Witness::subject, Names::nothing},
    HealthRow{"quarantine", Severity::problem, Witness::node, Names::any_topic, true},
    HealthRow{"damaged_segment", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"missing_segment", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"damaged_index", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"manifest", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"foreign_segment", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"kept_segments", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"dropping_oldest", Severity::notice, Witness::node, Names::nothing},
    HealthRow{"reader_keeps_records", Severity::notice, Witness::several, Names::reader, false, kFeatureLevel5},
    HealthRow{"disk_wear", Severity::notice, Witness::node, Names::nothing, false, 4},
    HealthRow{"clock_not_synchronised", Severity::notice, Witness::node, Names::any_topic},
    // Limits
    HealthRow{"at_limit", Severity::problem, Witness::node, Names::limit, true},
    HealthRow{"memory_short", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"near_limit", Severity::notice, Witness::node, Names::limit},
    HealthRow{"user_over_share", Severity::notice, Witness::node, Names::user},
    // Listeners
    HealthRow{"certificate_expired", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"certificate_expiring", Severity::notice, Witness::node, Names::nothing},
    HealthRow{"certificate_unusable", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"zmq_stuck", Severity::problem, Witness::node, Names::any_topic},
    HealthRow{"zmq_not_running", Severity::problem, Witness::node, Names::any_topic},
    HealthRow{"zmq_not_resumed", Severity::problem, Witness::mesh, Names::any_topic},
    HealthRow{"zmq_no_node", Severity::problem, Witness::mesh, Names::any_topic},
    HealthRow{"zmq_skipping", Severity::notice, Witness::node, Names::any_topic, false, kFeatureLevel5},
    HealthRow{"mqtt_rules_differ", Severity::problem, Witness::mesh, Names::nothing},
    HealthRow{"mqtt_not_stored", Severity::problem, Witness::node, Names::nothing},
    HealthRow{"mqtt_share_stalled", Severity::notice, Witness::node, Names::any_topic},
    HealthRow{"mqtt_falling_behind", Severity::notice, Witness::node, Names::any_topic, false, kFeatureLevel5},
    HealthRow{"mqtt_on_one_node", Severity::notice, Witness::mesh, Names::subject_topic},
    HealthRow{"mqtt_skipping", Severity::notice, Witness::node, Names::nothing, false, kFeatureLevel5},
    // Links
    HealthRow{"link_not_resumed", Severity::problem, Witness::mesh, Names::any_topic},
    HealthRow{"link_stalled", Severity::problem, Witness::mesh, Names::any_topic},
    HealthRow{"link_diverged", Severity::problem, Witness::mesh, Names::any_topic},
    HealthRow{"copy_cloned", Severity::problem, Witness::node, Names::sources},
    HealthRow{"link_cursor_forgotten", Severity::notice, Witness::mesh, Names::any_topic},
    HealthRow{"link_dead_letters", Severity::notice, Witness::mesh, Names::any_topic},
    HealthRow{"link_secret_unsealed", Severity::notice, Witness::mesh, Names::any_topic},
    // A hub's sites
    HealthRow{"site_silent", Severity::problem, Witness::mesh, Names::any_topic},
    HealthRow{"site_problem", Severity::problem, Witness::mesh, Names::any_topic, false, kFeatureLevel5},
    HealthRow{"site_away", Severity::notice, Witness::mesh, Names::any_topic},
    HealthRow{"site_unhealthy", Severity::notice, Witness::mesh, Names::any_topic},
    // Losses
    HealthRow{"records_lost", Severity::loss, Witness::several, Names::subject_topic},
    HealthRow{"group_gap", Severity::loss, Witness::several, Names::reader, false, kFeatureLevel5},
    HealthRow{"link_gap", Severity::loss, Witness::several, Names::any_topic},
    HealthRow{"copy_gap", Severity::loss, Witness::several, Names::sources},
    HealthRow{"mqtt_gap", Severity::loss, Witness::several, Names::reader},
    HealthRow{"zmq_dropping", Severity::loss, Witness::several, Names::any_topic},
    HealthRow{"site_loss", Severity::loss, Witness::several, Names::any_topic, false, kFeatureLevel5},
    HealthRow{"hidden_losses", Severity::loss, Witness::node, Names::nothing},
    // The list itself
    HealthRow{"more_problems", Severity::notice, Witness::node, Names::nothing},
    HealthRow{"hidden_problems", Severity::problem, Witness::node, Names::nothing},
    // Notes on a node's configuration
    HealthRow{"no_keys", Severity::note, Witness::node, Names::nothing},
    HealthRow{"plain_allowed", Severity::note, Witness::node, Names::nothing},
    HealthRow{"previous_mesh_secret", Severity::note, Witness::node, Names::nothing},
    HealthRow{"http_open", Severity::note, Witness::node, Names::nothing},
    HealthRow{"kafka_open", Severity::note, Witness::node, Names::nothing},
    HealthRow{"kafka_plaintext", Severity::note, Witness::node, Names::nothing},
    HealthRow{"kafka_name_unresolved", Severity::note, Witness::node, Names::nothing},
    HealthRow{"mqtt_open", Severity::note, Witness::node, Names::nothing},
    HealthRow{"mqtt_plaintext", Severity::note, Witness::node, Names::nothing},
    HealthRow{"mqtt_drops_refused", Severity::note, Witness::node, Names::nothing},
    HealthRow{"zmq_no_peer", Severity::note, Witness::node, Names::any_topic},
    HealthRow{"zmq_unprotected", Severity::note, Witness::node, Names::any_topic},
};

}  // namespace health_table

using health_table::HealthRow;

// Null for a kind of a later release.
constexpr const HealthRow* find_health_row(std::string_view name) {
    const auto* const row = std::ranges::find(health_table::kRows, name, &HealthRow::name);
    return row == health_table::kRows.end() ? nullptr : row;
}

// A kind of the table. A name that the table lacks does not compile.
class HealthKind {
  public:
    consteval HealthKind(const char* name) : name_(find_health_row(name)->name) {}
    operator std::string() const { return std::string(name_); }
    bool operator==(std::string_view name) const { return name == name_; }

  private:
    std::string_view name_;
};

}  // namespace sedge::node
