// What a client may ask, as values, and how they are written as frames. PROTOCOL.md is the same for people.
//
//   request   = frame 1: header [version, api, correlation_id, fields] and, directly behind it, the body (if any)
//             | frame 1: header; frame 2: body
//   version   = uint; api = str; correlation_id = uint (64 bits, the client's own); fields = map of str to value
//
// Unknown fields are skipped. A field may be absent where its type here is optional or has a default. Views point into the frame that was
// decoded, or into what the caller of encode_request keeps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "schema/access.h"
#include "schema/bytes.h"
#include "schema/classic_groups.h"
#include "schema/group_offset.h"
#include "schema/ids.h"
#include "schema/invitations.h"
#include "schema/isolation.h"
#include "schema/kafka_members.h"
#include "schema/key_condition.h"
#include "schema/last_values.h"
#include "schema/limits.h"
#include "schema/link_checks.h"
#include "schema/links.h"
#include "schema/losses.h"
#include "schema/many_partitions.h"
#include "schema/message_body.h"
#include "schema/mqtt_clients.h"
#include "schema/mqtt_retained.h"
#include "schema/mqtt_rules.h"
#include "schema/operations.h"
#include "schema/origin_cursors.h"
#include "schema/origin_history.h"
#include "schema/record_filter.h"
#include "schema/revocations.h"
#include "schema/sites.h"
#include "schema/status.h"
#include "schema/transactions.h"
#include "schema/zmq_entries.h"

namespace sedge {

// Made when a group is first asked for. It has one partition: whoever leads that coordinates all groups and transactions.
inline constexpr std::string_view kGroupsTopic = "__groups";

// "hello": which versions, limits and name has this node? May be sent in any version.
struct HelloRequest {
    // From a link with a key prefix: its own mesh. The hub then refuses the mesh that another has replaced as that user.
    std::string_view site_mesh{};
};

// "metadata": nodes, and the topics named (all if none are): id, partitions, leaders.
struct MetadataRequest {
    std::vector<std::string_view> topics;
    std::optional<std::string_view> after{};  // asks for one page of the topics whose names sort after this one
};

// As a number of replicas: the node's default_replicas. On the wire the field is left out.
inline constexpr std::uint32_t kDefaultReplicas = UINT32_MAX;

// "create_topic"; the keys of config are min_insync, retention, retention_bytes, cleanup, durability and max_batch_bytes.
struct CreateTopicRequest {
    std::string_view topic;
    std::uint32_t partitions = 1;
    std::uint32_t replicas = 1;
    std::vector<std::pair<std::string_view, std::string_view>> config;
};

// "alter_topic"; config may also have the keys partitions and replicas.
struct AlterTopicRequest {
    std::string_view topic;
    std::vector<std::pair<std::string_view, std::string_view>> config;
};

// "delete_topic"
struct DeleteTopicRequest {
    std::string_view topic;
};

// "describe_topic": configuration, and per partition leader, epoch, replicas, isr, start, end, high watermark.
struct DescribeTopicRequest {
    std::string_view topic;
    std::optional<Operation> operation{};  // what the client is about to do; absent: any permission on the topic will do
};

// "recover_topic": lets partitions go on that lost every log which was in sync, with what other replicas have.
struct RecoverTopicRequest {
    std::string_view topic;
    std::optional<PartitionIndex> partition{};  // absent: all that need it
    bool accept_loss = false;                   // has to be true
    bool damaged = false;                       // only what is damaged on a living leader's disk, nothing that is lost with a dead one
};

// "produce": a body that is one record batch; or, without a body, the one record given by key, value, headers, timestamp_ms.
struct ProduceRequest {
    std::string_view topic;
    std::optional<PartitionIndex> partition;  // absent: by the key's hash, or any if there is no key; needs the plain form
    Acks acks = Acks::all;
    bool merge_answers = false;               // "merge": one answer may cover many requests, see ProduceResponse
    // The plain form:
    std::optional<ByteView> key;
    std::optional<ByteView> value;
    std::optional<std::uint64_t> timestamp_ms;
    std::optional<ByteView> headers;          // msgpack: map of str to bin, as it stands in the frame
    // With a batch: it is appended only if this is the partition's end offset.
    std::optional<Offset> at_offset{};
    // Of a single record with a key. With a condition the request is sent as "produce_if".
    KeyCondition condition{};
    Offset min_offset{};  // with a condition: the leader skips the offsets below it
    // For a topic with stamp_writer. The client's node sets it, whatever the client has sent.
    std::string_view writer{};
    // "put": the record is a key's value, which must stay until it is replaced. The leader refuses it if the default retention would delete it.
    bool is_put = false;
};

// What a reader knows of the log below its offset. The leader responds with log_changed if the log no longer has that.
struct KnownLog {
    static constexpr std::size_t kMaxEpochs = 8;

    std::vector<EpochEnd> epochs{};  // rising; the last one ends at the reader's position. Empty: it knows none.
    TopicId topic_id{};              // zeros: it knows none
    bool at_most = false;            // of the last epoch it knows only that no record below its position has a higher one
};

// "fetch": batches from `offset` on. A long poll: answers at once if there is a record, else within max_wait_ms.
struct FetchRequest {
    std::string_view topic;
    PartitionIndex partition;
    Offset offset;
    std::uint32_t max_bytes = limits::kDefaultFetchBytes;
    std::uint32_t max_wait_ms = 0;
    bool plain = false;                       // answer with records in the header, not with batches in the body
    bool any_replica = false;                 // an in-sync follower may answer by itself, up to its own high watermark
    // Absent in version 1, whose clients get the committed records in batches of version 1.
    std::optional<Isolation> isolation{};
    bool as_stored = false;                   // version 2: the client also reads Kafka's record encoding, gzip and snappy
    // Version 2. With either of these the request is sent as "fetch_filtered".
    RecordFilter filter{};
    // The keys that the client may read; empty: all. The client's node sets it, whatever the client has sent.
    std::vector<std::string> permitted{};
    std::optional<KnownLog> known{};
};

// "list_offsets": `at` is "start", "end", or a time: the first record with a timestamp at or after it.
struct ListOffsetsRequest {
    std::string_view topic;
    PartitionIndex partition;
    enum class At : std::uint8_t { start, end, time } at = At::end;
    std::uint64_t timestamp_ms = 0;
    bool any_replica = false;  // a replica that cannot reach a leader may answer by itself
    std::optional<Isolation> isolation{};  // absent in version 1
    // With `end`: the reader has waited this long for a leader. One that has begun since tells the end that it began with.
    std::uint64_t waited_ms = 0;
};

// "cluster_info", "cluster_health"
struct ClusterInfoRequest {};
struct ClusterHealthRequest {};

// "group_heartbeat": a member of a consumer group says that it lives, and is told which partitions are its own.
struct GroupHeartbeatRequest {
    std::string_view group;
    std::string_view member;               // its own name for itself, drawn anew each time that it joins
    std::uint64_t epoch = 0;               // of the newest answer that it has acted on; 0: it joins
    std::optional<std::vector<std::string_view>> topics;   // names, or patterns with '*', that it wants to read; only heard when it joins
    std::uint32_t session_ms = limits::kDefaultSessionMs;  // heard when it joins; in each request it also limits max_wait_ms, to a third
    std::uint32_t max_wait_ms = 0;         // a long poll: answers when its partitions change, or after this time
    bool leave = false;
    std::string_view instance{};           // version 2: the name of a static member, which stays the same over its restarts
    RecordFilter filter{};                 // of its fetches; all members of a group must have the same
};

// "commit_offsets": how far a group has read.
struct CommitOffsetsRequest {
    std::string_view group;
    std::string_view member;               // empty: nobody's, while the group has no members
    std::uint64_t epoch = 0;               // as in its heartbeats
    std::vector<GroupOffset> offsets;
    bool rewind = false;                   // may go back; else what is below the committed offset is a late request, and changes nothing
    bool is_classic = false;               // version 2: by the rules of classic groups; `epoch` is the member's generation
    std::string_view instance{};
};

// "list_groups", "describe_group", "delete_group"
struct ListGroupsRequest {};
struct DescribeGroupRequest {
    std::string_view group;
};
struct DeleteGroupRequest {
    std::string_view group;
};

// "add_user"
struct AddUserRequest {
    std::string_view user;
    std::optional<std::string_view> public_key{};  // Z85
    std::optional<std::vector<ScramVerifier>> password{};
    QuotaChange quota{};
};

// "alter_user": replaces what is given. An empty key or password removes it.
struct AlterUserRequest {
    std::string_view user;
    std::optional<std::string_view> public_key{};
    std::optional<std::vector<ScramVerifier>> password{};
    QuotaChange quota{};
    // True: the key or password that this replaces stays valid beside the new one. False: that ends. Absent: it ends for what is replaced.
    std::optional<bool> keeps_old{};
};

// "remove_user"
struct RemoveUserRequest {
    std::string_view user;
};

// "list_users": one page of the users whose names sort after `after`, or only `user`.
struct ListUsersRequest {
    std::string_view user{};
    std::string_view after{};
    bool with_passwords = false;  // for a backup; only the admin may ask for the verifiers
    bool effective = false;       // with `user`: also the permissions of every user, and the name in place of {user}
    bool with_ids = false;        // see ListUsersResponse::ids
};

// "add_permission", "remove_permission". With a key they are sent as "add_key_permission" and "remove_key_permission".
struct AddPermissionRequest {
    std::string_view user;
    Operation operation = Operation::read;
    ResourceKind resource = ResourceKind::topic;
    std::string_view pattern{};
    std::string_view key{};
};
struct RemovePermissionRequest {
    std::string_view user;
    Operation operation = Operation::read;
    ResourceKind resource = ResourceKind::topic;
    std::string_view pattern{};
    std::string_view key{};
};

using RequestVariant =
    std::variant<HelloRequest, MetadataRequest, CreateTopicRequest, AlterTopicRequest, DeleteTopicRequest,
                 DescribeTopicRequest, ProduceRequest, FetchRequest, ListOffsetsRequest, ClusterInfoRequest,
                 ClusterHealthRequest, RecoverTopicRequest, GroupHeartbeatRequest, CommitOffsetsRequest, ListGroupsRequest,
                 DescribeGroupRequest, DeleteGroupRequest, AddUserRequest, AlterUserRequest, RemoveUserRequest,
                 ListUsersRequest, AddPermissionRequest, RemovePermissionRequest, MovePartitionRequest, CancelMovesRequest,
                 ListMovesRequest, RebalanceRequest, DrainNodeRequest, RemoveNodeRequest, ForceQuorumRequest, PurgeRequest,
                 SkipOffsetsRequest, DiagnosticsRequest,
                 // Version 2:
                 ProduceManyRequest, FetchManyRequest, CompactRequest, InitTransactionsRequest, AddToTransactionRequest,
                 EndTransactionRequest, ListTransactionsRequest, AbortTransactionRequest, JoinGroupRequest, SyncGroupRequest,
                 ClassicHeartbeatRequest, LeaveGroupRequest, DeleteOffsetsRequest, CreateLinkRequest, AlterLinkRequest,
                 DeleteLinkRequest, ListLinksRequest, OriginCursorsRequest, RevokeUserRequest, ListRevocationsRequest,
                 OriginHistoryRequest, AddMqttRuleRequest, RemoveMqttRuleRequest, ListMqttRulesRequest, GetKeyRequest,
                 CreateInvitationRequest, DeleteInvitationRequest, ListInvitationsRequest, EnrolRequest, FindMqttTopicRequest,
                 ReadMqttRetainedRequest, NoteLinkRequest, WatchTopicsRequest, DigestKeysRequest, AddZmqEntryRequest,
                 RemoveZmqEntryRequest, ListZmqEntriesRequest, ReportSiteRequest, ExpectSitesRequest, ForgetSiteRequest,
                 ListSitesRequest, ListMqttClientsRequest, ConsumerHeartbeatRequest, DescribeMembersRequest,
                 ListLossesRequest, AcknowledgeLossesRequest, NotePositionsRequest, FindSlowestGroupsRequest,
                 ExportLinksRequest, RestoreLinkRequest, RestoreZmqEntryRequest, ResumeZmqEntryRequest>;
using RequestBody = MessageBody<RequestVariant>;

struct Request {
    std::uint64_t correlation_id = 0;
    RequestBody body;
    std::size_t header_bytes = 0;  // where the header ends in frame 1; what follows is the body
};

// A request that could not be understood. The correlation id is there when that much could be read: then an answer is due.
struct RequestError {
    std::optional<std::uint64_t> correlation_id;
    Status status;
};

// Reads a request's header from frame 1.
std::variant<Request, RequestError> decode_request(ByteView frame);

// Appends the header of a request to `out`, in the lowest version that can express it.
void encode_request(std::uint64_t correlation_id, const RequestBody& body, Buffer& out);

// The api's name on the wire, for example "create_topic".
std::string_view api_name(const RequestBody& body);

// Is `name` a legal name of a consumer group? bad_request that says what would be right otherwise.
Status check_group_name(std::string_view name);
// The same for a transactional id, and for the name of a group in version 2: any short text. `what` names it in the message.
Status check_free_name(std::string_view name, std::string_view what);

// Is `name` a legal topic name? invalid_topic_name that says what would be right otherwise.
Status check_topic_name(std::string_view name);

}  // namespace sedge
