// What a node answers, as values, and how they are written as frames. PROTOCOL.md is the same for people.
//
//   response  = frame 1: header [version, correlation_id, error, fields]; further frames: the body
//   error     = str: "ok" or an error's name; on an error fields has "message" (str) and sometimes more
//
// Receivers skip unknown fields.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "schema/access.h"
#include "schema/bytes.h"
#include "schema/classic_groups.h"
#include "schema/ids.h"
#include "schema/invitations.h"
#include "schema/kafka_members.h"
#include "schema/last_values.h"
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
#include "schema/revocations.h"
#include "schema/sites.h"
#include "schema/status.h"
#include "schema/transactions.h"
#include "schema/zmq_entries.h"

namespace sedge {

struct HelloResponse {
    std::uint32_t min_version = 1;
    std::uint32_t max_version = 1;
    std::string node;
    std::string mesh_id;
    std::string software;  // "sedge 0.1.0"
    std::uint64_t max_frame_bytes = 0;
    std::uint64_t max_batch_bytes = 0;
    std::uint64_t bytes_in = 0, bytes_out = 0;  // the quotas of the connection's user, per second; 0: none
};

struct NodeInfo {
    std::string name;
    std::string address;  // "tcp://host:port" for clients
    std::string state;    // "alive", "suspect", "dead", "left"
    std::string version;
    bool voter = false;
    std::vector<std::pair<std::string, std::string>> labels;
    std::string retiring{};  // "draining", "drained" or "removing"; empty if the node takes replicas
};

struct PartitionInfo {
    PartitionIndex partition;
    std::optional<std::string> leader;  // a node's name; absent: nobody leads
    Epoch epoch;
    std::vector<std::string> replicas;  // nodes' names
    std::vector<std::string> isr;
    // In the answer to describe_topic only:
    Offset start;
    Offset end;
    Offset high_watermark;
    std::uint64_t bytes = 0;
    std::vector<std::string> moving_to{};  // during a move: the replicas that will remain. `replicas` lists the old and the new ones
    std::optional<Offset> stable_end{};    // the last stable offset, while a transaction keeps it below the high watermark
};

struct TopicInfo {
    std::string name;
    TopicId id;
    std::vector<std::pair<std::string, std::string>> config;  // every key that is in force
    std::vector<PartitionInfo> partitions;
    // The topic also takes a record up to this size that is alone in its batch; see limits::kMaxMessageBytes. 0: it does not.
    std::uint64_t max_message_bytes = 0;
};

struct MetadataResponse {
    std::vector<NodeInfo> nodes;
    std::vector<TopicInfo> topics;        // without config and offsets
    std::vector<std::string> unknown;     // topics that were asked for and do not exist
    bool more = false;                    // further topics follow: ask again with `after` set to the last name
};

struct TopicResponse {  // to create_topic, alter_topic, describe_topic
    TopicInfo topic;
};

struct DeleteTopicResponse {};

// Where the records went, and on how many disks they are (0: on none for sure, with durability=os).
// With merge_answers an answer may stand for `count` requests with consecutive correlation ids from the one in its header,
// which all went to `partition`, at consecutive offsets from `offset`.
struct ProduceResponse {
    PartitionIndex partition;
    Offset offset;
    std::uint32_t durable_copies = 1;
    std::uint32_t count = 1;
    bool duplicate = false;  // these records were stored before, and were not stored again
    std::uint64_t append_time_ms = 0;  // the records' timestamp, if the topic sets it
    Epoch epoch{};  // of a put's record
};

struct PlainRecord {
    Offset offset;
    std::uint64_t timestamp_ms = 0;
    std::optional<Buffer> key;
    std::optional<Buffer> value;
    std::vector<std::pair<std::string, Buffer>> headers;
};

// Batches follow as body frames (each one or more whole batches); the first may begin before the offset that was asked for.
struct FetchResponse {
    Offset start;
    Offset end;
    Offset high_watermark;
    std::vector<PlainRecord> records;  // when plain was asked for
    TopicId topic_id;                  // another one: the topic was deleted and made anew
    // Only in the response to a request of version 2:
    std::optional<Offset> stable_end{};   // the last stable offset
    std::optional<Offset> next_offset{};  // where a plain fetch goes on; it lies behind offsets that hold no record
    Offset tombstone_horizon{};           // compaction may have removed tombstones below it; it rises with each removal
    // Present if the request had `known`, which the log continues. If not empty, it says more than that did.
    std::optional<std::vector<EpochEnd>> epochs{};
};

struct ListOffsetsResponse {
    Offset offset;  // for a time beyond the last record: the end
    Epoch last_epoch{};  // as in ReadPosition
};

struct ClusterInfoResponse {
    std::string mesh_id;
    std::vector<NodeInfo> nodes;
    std::uint64_t voter_set = 0;           // counts the changes of who votes
    std::uint32_t voters = 0;              // how many vote; some may be of nodes that nobody knows any more
    std::vector<std::string> next_voters{};  // a change is under way: the nodes that are to vote. Else empty
    std::uint32_t feature_level = 0;         // that all nodes understand; 0: the node is of release 0.4
};

struct HealthProblem {
    std::string kind;     // "partition_without_leader", "disk_full", "quarantine", ...
    std::string subject;  // what has it
    std::string message;  // what to do
};

struct ClusterHealthResponse {
    bool healthy = true;
    std::vector<HealthProblem> problems;
    std::vector<HealthProblem> notes{};  // about how nodes are configured; they never affect `healthy`
};

// A partition that goes on with the log of `node`. Records from `lost_from` up to `lost_to` are lost for certain; the two are equal if nobody
// remembers any.
struct RecoveredPartition {
    PartitionIndex partition;
    std::string node;
    Offset lost_from;
    Offset lost_to;
};

struct RecoverTopicResponse {
    std::vector<RecoveredPartition> partitions;  // none: every partition has a log that is in sync
};

// A partition that a member of a group owns: until it hears otherwise, or has heard nothing for the time of its session.
struct OwnedPartition {
    std::string topic;
    PartitionIndex partition;
    std::optional<ReadPosition> committed;  // where the group goes on; absent: it has never committed any
    std::string metadata{};                 // of that commit
};

struct GroupHeartbeatResponse {
    std::uint64_t epoch = 0;  // counts what the member was told; its next request repeats it once it has acted on this
    std::vector<OwnedPartition> partitions;
};

struct CommitOffsetsResponse {
    std::string warning{};  // the commit is stored, but looks wrong
};

struct GroupMemberInfo {
    std::string member;
    std::vector<std::string> topics;
    std::vector<std::pair<std::string, PartitionIndex>> partitions;
    std::string instance{};
    std::optional<ClassicMemberInfo> classic{};
};

struct CommittedOffset {
    std::string topic;
    PartitionIndex partition;
    Offset offset;
    Epoch last_epoch{};
    std::string metadata{};
};

struct DescribeGroupResponse {
    std::vector<GroupMemberInfo> members;
    std::vector<CommittedOffset> offsets;
    std::optional<ClassicGroupInfo> classic{};
    std::vector<TransactionPartition> pending{};  // an open transaction has added offsets of these
};

struct GroupSummary {
    std::string group;
    std::uint32_t members = 0;
    std::optional<ClassicGroupInfo> classic{};
};

struct ListGroupsResponse {
    std::vector<GroupSummary> groups;
};

struct DeleteGroupResponse {};

// To add_user, alter_user, add_permission and remove_permission: the user as it is now.
struct UserResponse {
    UserInfo user;
    bool changed = true;  // false: the user was like this before the request
};

struct RemoveUserResponse {};

struct ListUsersResponse {
    std::vector<UserInfo> users;
    bool more = false;  // further users follow: ask again with `after` set to the last name
    std::vector<std::uint64_t> ids{};  // with `with_ids`: for each of `users`, what tells it from others of its name
};

struct ErrorResponse {
    Status status;
    std::optional<Offset> next_offset;  // damaged, log_changed: where reading goes on; offset_out_of_range: the start; condition_failed: the key's value
    std::optional<std::uint32_t> min_version, max_version;  // unsupported_version
};

using ResponseVariant = std::variant<HelloResponse, MetadataResponse, TopicResponse, DeleteTopicResponse, ProduceResponse,
                                  FetchResponse, ListOffsetsResponse, ClusterInfoResponse, ClusterHealthResponse,
                                  RecoverTopicResponse, GroupHeartbeatResponse, CommitOffsetsResponse, ListGroupsResponse,
                                  DescribeGroupResponse, DeleteGroupResponse, ErrorResponse, UserResponse,
                                  RemoveUserResponse, ListUsersResponse, MovesResponse, ForceQuorumResponse, DiagnosticsResponse,
                                  ProduceManyResponse, FetchManyResponse, CompactResponse, TransactionResponse, ListTransactionsResponse,
                                  JoinGroupResponse, SyncGroupResponse, LinkResponse, ListLinksResponse, OriginCursorsResponse,
                                  RevocationsResponse, OriginHistoryResponse, MqttRulesResponse, GetKeyResponse, InvitationsResponse,
                                  FindMqttTopicResponse, MqttRetainedResponse, WatchTopicsResponse, DigestKeysResponse,
                                  ZmqEntriesResponse, ReportSiteResponse, SitesResponse, MqttClientsResponse,
                                  ConsumerHeartbeatResponse, DescribeMembersResponse, LossesResponse, SlowestGroupsResponse,
                                  ExportLinksResponse>;
using ResponseBody = MessageBody<ResponseVariant>;

struct Response {
    std::uint64_t correlation_id = 0;
    ResponseBody body;
};

// Appends the header frame of a response to `out`.
void encode_response(std::uint64_t correlation_id, const ResponseBody& body, Buffer& out);

// The id of a response, without reading more; nullopt if it is none. A client uses it to find which request it answers.
std::optional<std::uint64_t> response_correlation_id(ByteView frame);

// Reads a response to a request of the type at `request_index` of RequestBody (see request.h): fields do not say their type.
// Any answer may be an ErrorResponse. bad_request if it does not parse.
Result<Response> decode_response(ByteView frame, std::size_t request_index);

}  // namespace sedge
