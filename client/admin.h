// Looking after topics and the mesh.
//
//     sedge::Admin admin({.nodes = {"edge-1:7701"}});
//     const auto topic = admin.create_topic({.name = "readings", .partitions = 4});
//     if (!topic.ok()) complain(topic.status().message);
//
// Every call waits for its answer, and repeats what may succeed later until `timeout_ms` have passed.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/connect_options.h"
#include "client/consumer.h"
#include "schema/ids.h"
#include "schema/request.h"
#include "schema/response.h"
#include "schema/status.h"

namespace sedge {

// Keys: min_insync, retention, retention_bytes, cleanup, durability, max_batch_bytes.
using TopicConfig = std::vector<std::pair<std::string, std::string>>;

struct NewTopic {
    std::string name;
    std::uint32_t partitions = 1;
    std::uint32_t replicas = kDefaultReplicas;  // the node's default_replicas
    TopicConfig config{};
};

// What add_user() and alter_user() set. An absent field is left as it is; an empty key or password removes it.
struct UserSettings {
    std::optional<std::string> public_key{};  // Z85
    std::optional<std::vector<ScramVerifier>> password{};
    QuotaChange quota{};
    std::optional<bool> keeps_old{};  // see AlterUserRequest
};

struct NewLink {
    LinkDefinition definition;
    std::optional<ClientKeys> remote_keys{};  // for a far mesh with keys; they replace the keys in `definition`
    bool replace = false;                     // a link of this name, if there is one
    LinkCredentials credentials{};
    bool keeps_secrets = false, check_only = false;  // see CreateLinkRequest
};

// Thread-safe.
class Admin {
  public:
    explicit Admin(ConnectOptions connect = {}, std::uint32_t timeout_ms = 10'000);
    ~Admin();
    Admin(const Admin&) = delete;
    Admin& operator=(const Admin&) = delete;

    // A failure is what a node answered last (unknown_topic, topic_exists, invalid_config, ...); or unreachable or timed_out, if none did.
    Result<TopicInfo> create_topic(const NewTopic& topic);
    // Also takes the keys partitions (they only grow) and replicas (it starts moves; see list_moves()).
    Result<TopicInfo> alter_topic(std::string_view name, const TopicConfig& config);
    Status delete_topic(std::string_view name);
    // Brings back partitions whose in-sync replicas are all lost or damaged (all such partitions, unless one is named) from the most complete
    // replica left. Acknowledged records may be lost.
    // `damaged`: gives up only records that are damaged on the leader's disk and that no living replica has.
    Result<std::vector<RecoveredPartition>> recover_topic(std::string_view name, std::optional<PartitionIndex> partition = std::nullopt, bool damaged = false);
    // With configuration, and each partition's offsets.
    Result<TopicInfo> describe_topic(std::string_view name);
    // The same, but not_authorized unless the user has this permission on the topic.
    Result<TopicInfo> describe_topic_for(Operation operation, std::string_view name);
    // The same of many topics, in their order, with few round trips. Each fails by itself.
    std::vector<Result<TopicInfo>> describe_topics(const std::vector<std::string>& names);
    // All topics, by name; without configuration and offsets.
    Result<std::vector<TopicInfo>> list_topics();

    // Consumer groups, by name.
    Result<std::vector<GroupSummary>> list_groups();
    // unknown_group: there is none of this name.
    Result<DescribeGroupResponse> describe_group(std::string_view group);
    std::vector<Result<DescribeGroupResponse>> describe_groups(const std::vector<std::string>& groups);
    // Sets where a group goes on, forwards or back, and makes the group if there is none. group_in_use: it has members. Offsets are not checked: a
    // reader that is sent beyond the end of a partition takes the log for another one, and begins at its start.
    Status seek_group(std::string_view group, const std::vector<CommittedOffset>& offsets);
    // Forgets what it has committed, too. group_in_use, unknown_group.
    Status delete_group(std::string_view group);

    // The unfinished transactions, by transactional id; with `all`, the idle ids too. A transaction appears about 100 ms after its first record.
    Result<std::vector<TransactionInfo>> list_transactions(bool all = false);
    // Aborts the open transaction of an id and returns it; nullopt if it has none. Its producer may begin the next one.
    Result<std::optional<TransactionInfo>> abort_transaction(std::string_view transactional_id);

    Result<Offset> start_offset(std::string_view topic, PartitionIndex partition);
    // Where a consumer of this isolation ends: the last stable offset, or the high watermark.
    Result<Offset> end_offset(std::string_view topic, PartitionIndex partition, Isolation isolation = Isolation::committed);
    // Of several partitions at once, in their order.
    Result<std::vector<Offset>> end_offsets(std::string_view topic, const std::vector<PartitionIndex>& partitions, Isolation isolation = Isolation::committed);
    // Of the first record not older than `unix_ms`; the high watermark if all are older.
    Result<Offset> offset_at(std::string_view topic, PartitionIndex partition, std::uint64_t unix_ms);
    // Where reading would begin in each of several partitions, asked for at once; an offset is taken as it is.
    Result<std::vector<Offset>> offsets_at(std::string_view topic, const std::vector<PartitionIndex>& partitions, StartAt start,
                                           Isolation isolation = Isolation::committed);

    // The same of each by itself: one that nobody leads fails alone, after the time-out.
    std::vector<Result<Offset>> each_offset_at(std::string_view topic, const std::vector<PartitionIndex>& partitions, StartAt start,
                                               Isolation isolation = Isolation::committed);
    // From now on end_offsets(), offsets_at() and each_offset_at() take the offsets of a replica that cannot reach a leader. They may be behind.
    void accept_offsets_of_replicas(bool accepts);

    // Only the admin may change users. Each call returns the user as it is afterwards. `unconfirmed`: the change may have
    // been made; after any other failure it was not.
    Result<UserResponse> add_user(std::string_view name, const UserSettings& settings);
    Result<UserResponse> alter_user(std::string_view name, const UserSettings& settings);
    // `user` may be kEveryUser.
    Result<UserResponse> add_permission(std::string_view user, const Permission& permission);
    // `changed` is false, and remove_user() fails with unknown_user, also if an attempt whose response was lost has removed it.
    Result<UserResponse> remove_permission(std::string_view user, const Permission& permission);
    Status remove_user(std::string_view name);
    // By name, with their permissions. An ordinary user sees only itself.
    Result<std::vector<UserInfo>> list_users();
    Result<UserInfo> describe_user(std::string_view name);

    // Links to other meshes; only the admin may change them. Repeating a change does no harm. `unconfirmed`: it may have been made.
    Result<LinkResponse> create_link(const NewLink& link);
    // Pauses or resumes a link, or sets its rate or its priority.
    Result<LinkResponse> alter_link(const AlterLinkRequest& change);
    Status delete_link(std::string_view name);
    // All links by name, without their topics. With a name: exactly that link with its topics, or unknown_link.
    Result<std::vector<LinkInfo>> list_links(std::string_view name = {});

    // These start moves and return at once; list_moves() shows their progress.
    Result<MovesResponse> move_partition(const MovePartitionRequest& move);
    Result<MovesResponse> rebalance(const RebalanceRequest& options = {});
    Result<MovesResponse> drain_node(const DrainNodeRequest& drain);
    Result<MovesResponse> remove_node(const RemoveNodeRequest& removal);
    Result<MovesResponse> list_moves();
    Result<MovesResponse> cancel_moves(const CancelMovesRequest& which = {});
    // Lets the living voters go on without a majority that is gone for good. Acknowledged records may be lost.
    Result<ForceQuorumResponse> force_quorum();

    // Deletes the records below `before`, by default all that are committed, and returns the new start offset.
    Result<Offset> purge(std::string_view topic, PartitionIndex partition, std::optional<Offset> before = std::nullopt);
    // Starts a compaction pass and returns its progress. Call again with the response's `up_to` until it is `done`.
    Result<CompactResponse> compact(std::string_view topic, PartitionIndex partition, std::optional<Offset> up_to = std::nullopt);
    // Moves the end offset from `from` to `to` without records.
    Status skip_offsets(std::string_view topic, PartitionIndex partition, Offset from, Offset to);
    // The configuration, metrics and recent log lines of a node; by default of the one that responds.
    Result<DiagnosticsResponse> diagnostics(std::string_view node = {});

    // Nodes by name.
    Result<ClusterInfoResponse> cluster_info();
    Result<ClusterHealthResponse> cluster_health();
    Result<HelloResponse> hello();

    // Who gave the last answer, "host:port"; empty if nobody did.
    std::string last_node() const;

  private:
    friend struct AdminAccess;  // for the functions that take an Admin
    class Impl;
    std::unique_ptr<Impl> impl_;
};

// Voids the user's key, its password, and its client certificates that begin at or before the returned time.
Result<Revocation> revoke_user(Admin& admin, std::string_view name);

// Each returns all invitations. Only the admin may call them.
Result<InvitationsResponse> create_invitation(Admin& admin, const CreateInvitationRequest& invitation);
Result<InvitationsResponse> delete_invitation(Admin& admin, std::string_view name);
Result<InvitationsResponse> list_invitations(Admin& admin);

}  // namespace sedge
