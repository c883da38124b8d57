// The table of Kafka's APIs: their versions, and their fields in the notation of layout.h.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "node/gateway/kafka/codec/messages.h"

namespace sedge::gateway::kafka {

struct ApiDescription {
    ApiKey key;
    std::string_view name;
    int min_version;
    int max_version;
    int first_flexible_version;
    std::string_view request;
    std::string_view response;
};

inline constexpr int kNeverFlexible = INT16_MAX;

inline constexpr std::string_view kHeartbeatResponseLayout =
    "throttle_ms:i32 error:i16 message:str? member:str? epoch:i32 interval_ms:i32 "
    "assignment:{topics:[id:uuid partitions:<index:i32>]}?";

// librdkafka infers a broker's features from old versions. It compresses only if Produce and FindCoordinator begin at
// 0, and sends message format 2 only if Fetch includes 4. Produce 0 to 2 carry the old formats, which are refused.
//
// -2147483648 as `operations` means that the authorized operations are not reported.
inline constexpr std::array<ApiDescription, 37> kApiDescriptions{{
    {ApiKey::produce, "Produce", 0, 12, 9,
     "transactional_id:str?@3 acks:i16 timeout_ms:i32 topics:[name:str partitions:[index:i32 records:bytes]]",
     "topics:[name:str partitions:[index:i32 error:i16 offset:i64=-1 append_time:i64@2=-1 start:i64@5=-1 "
     "record_errors:[index:i32 message:str?]@8 message:str?@8]] throttle_ms:i32@1"},
    {ApiKey::fetch, "Fetch", 4, 13, 12,
     "replica:i32 max_wait_ms:i32 min_bytes:i32 max_bytes:i32 isolation:i8 session:i32@7 session_epoch:i32@7=-1 "
     "topics:[name:str@0-12 id:uuid@13 partitions:[index:i32 leader_epoch:i32@9 offset:i64 last_epoch:i32@12 "
     "start:i64@5 max_bytes:i32]] forgotten:[name:str@0-12 id:uuid@13 partitions:<index:i32>]@7 rack:str@11",
     "throttle_ms:i32 error:i16@7 session:i32@7 topics:[name:str@0-12 id:uuid@13 partitions:[index:i32 error:i16 "
     "high_watermark:i64=-1 stable_end:i64=-1 start:i64@5=-1 aborted:[producer:i64 offset:i64] "
     "read_replica:i32@11=-1 records:bytes]]"},
    {ApiKey::list_offsets, "ListOffsets", 1, 7, 6,
     "replica:i32 isolation:i8@2 topics:[name:str partitions:[index:i32 leader_epoch:i32@4 timestamp:i64]]",
     "throttle_ms:i32@2 topics:[name:str partitions:[index:i32 error:i16 timestamp:i64=-1 offset:i64=-1 "
     "leader_epoch:i32@4=-1]]"},
    {ApiKey::metadata, "Metadata", 0, 12, 9,
     "topics:[id:uuid@10 name:str]? auto_create:bool@4=1 cluster_operations:bool@8-10 topic_operations:bool@8",
     "throttle_ms:i32@3 brokers:[id:i32 host:str port:i32 rack:str?@1] cluster_id:str?@2 controller:i32@1 "
     "topics:[error:i16 name:str? id:uuid@10 is_internal:bool@1 partitions:[error:i16 index:i32 leader:i32 "
     "leader_epoch:i32@7=-1 replicas:<id:i32> isr:<id:i32> offline:<id:i32>@5] operations:i32@8=-2147483648] "
     "operations:i32@8-10=-2147483648"},
    {ApiKey::offset_commit, "OffsetCommit", 2, 9, 8,
     "group:str generation:i32 member:str instance:str@7 retention_ms:i64@2-4 "
     "topics:[name:str partitions:[index:i32 offset:i64 leader_epoch:i32@6=-1 metadata:str]]",
     "throttle_ms:i32@3 topics:[name:str partitions:[index:i32 error:i16]]"},
    {ApiKey::offset_fetch, "OffsetFetch", 1, 9, 6,
     "group:str@0-7 topics:[name:str partitions:<index:i32>]@0-7 "
     "groups:[group:str member:str?@9 epoch:i32@9=-1 topics:[name:str partitions:<index:i32>]]@8 require_stable:bool@7",
     "throttle_ms:i32@3 topics:[name:str partitions:[index:i32 offset:i64=-1 leader_epoch:i32@5=-1 metadata:str "
     "error:i16]]@0-7 error:i16@2-7 groups:[group:str topics:[name:str partitions:[index:i32 offset:i64=-1 "
     "leader_epoch:i32=-1 metadata:str error:i16]] error:i16]@8"},
    {ApiKey::find_coordinator, "FindCoordinator", 0, 4, 3, "key:str@0-3 key_type:i8@1 keys:<key:str>@4",
     "throttle_ms:i32@1 error:i16@0-3 message:str?@1-3 id:i32@0-3 host:str@0-3 port:i32@0-3 "
     "coordinators:[key:str id:i32 host:str port:i32 error:i16 message:str?]@4"},
    {ApiKey::join_group, "JoinGroup", 0, 7, 6,
     "group:str session_ms:i32 rebalance_ms:i32@1=-1 member:str instance:str@5 protocol_type:str "
     "protocols:[name:str metadata:bytes]",
     "throttle_ms:i32@2 error:i16 generation:i32=-1 protocol_type:str?@7 protocol:str leader:str member:str "
     "members:[member:str instance:str?@5 metadata:bytes]"},
    {ApiKey::heartbeat, "Heartbeat", 0, 4, 4, "group:str generation:i32 member:str instance:str@3",
     "throttle_ms:i32@1 error:i16"},
    {ApiKey::leave_group, "LeaveGroup", 0, 4, 4, "group:str member:str@0-2 members:[member:str instance:str]@3",
     "throttle_ms:i32@1 error:i16 members:[member:str instance:str? error:i16]@3"},
    {ApiKey::sync_group, "SyncGroup", 0, 5, 4,
     "group:str generation:i32 member:str instance:str@3 protocol_type:str@5 protocol:str@5 "
     "assignments:[member:str assignment:bytes]",
     "throttle_ms:i32@1 error:i16 protocol_type:str?@5 protocol:str?@5 assignment:bytes"},
    {ApiKey::describe_groups, "DescribeGroups", 0, 5, 5, "groups:<group:str> operations:bool@3",
     "throttle_ms:i32@1 groups:[error:i16 group:str state:str protocol_type:str protocol:str members:[member:str "
     "instance:str?@4 client_id:str client_host:str metadata:bytes assignment:bytes] operations:i32@3=-2147483648]"},
    {ApiKey::list_groups, "ListGroups", 0, 5, 3, "states:<state:str>@4 types:<type:str>@5",
     "throttle_ms:i32@1 error:i16 groups:[group:str protocol_type:str state:str@4 type:str@5]"},
    {ApiKey::sasl_handshake, "SaslHandshake", 0, 1, kNeverFlexible, "mechanism:str", "error:i16 mechanisms:<name:str>"},
    {ApiKey::api_versions, "ApiVersions", 0, 3, 3, "software:str@3 software_version:str@3",
     "error:i16 apis:[key:i16 min_version:i16 max_version:i16] throttle_ms:i32@1"},
    {ApiKey::create_topics, "CreateTopics", 2, 7, 5,
     "topics:[name:str partitions:i32 replicas:i16 assignments:[index:i32 brokers:<id:i32>] "
     "configs:[name:str value:str]] timeout_ms:i32 validate_only:bool",
     "throttle_ms:i32 topics:[name:str id:uuid@7 error:i16 message:str? partitions:i32@5=-1 replicas:i16@5=-1 "
     "configs:[name:str value:str? read_only:bool source:i8 sensitive:bool]@5]"},
    {ApiKey::delete_topics, "DeleteTopics", 1, 6, 4, "topics:[name:str? id:uuid]@6 names:<name:str>@0-5 timeout_ms:i32",
     "throttle_ms:i32 topics:[name:str? id:uuid@6 error:i16 message:str?@5]"},
    {ApiKey::delete_records, "DeleteRecords", 0, 2, 2,
     "topics:[name:str partitions:[index:i32 offset:i64]] timeout_ms:i32",
     "throttle_ms:i32 topics:[name:str partitions:[index:i32 start:i64=-1 error:i16]]"},
    {ApiKey::init_producer_id, "InitProducerId", 0, 5, 2,
     "transactional_id:str? timeout_ms:i32 producer:i64@3=-1 epoch:i16@3=-1",
     "throttle_ms:i32 error:i16 producer:i64=-1 epoch:i16=-1"},
    {ApiKey::offset_for_leader_epoch, "OffsetForLeaderEpoch", 2, 4, 4,
     "replica:i32@3 topics:[name:str partitions:[index:i32 current_epoch:i32 leader_epoch:i32]]",
     "throttle_ms:i32 topics:[name:str partitions:[error:i16 index:i32 leader_epoch:i32=-1 end:i64=-1]]"},
    {ApiKey::add_partitions_to_txn, "AddPartitionsToTxn", 0, 3, 3,
     "transactional_id:str producer:i64 epoch:i16 topics:[name:str partitions:<index:i32>]",
     "throttle_ms:i32 topics:[name:str partitions:[index:i32 error:i16]]"},
    {ApiKey::add_offsets_to_txn, "AddOffsetsToTxn", 0, 4, 3, "transactional_id:str producer:i64 epoch:i16 group:str",
     "throttle_ms:i32 error:i16"},
    {ApiKey::end_txn, "EndTxn", 0, 5, 3, "transactional_id:str producer:i64 epoch:i16 commit:bool",
     "throttle_ms:i32 error:i16 producer:i64@5=-1 epoch:i16@5=-1"},
    {ApiKey::txn_offset_commit, "TxnOffsetCommit", 0, 5, 3,
     "transactional_id:str group:str producer:i64 epoch:i16 generation:i32@3=-1 member:str@3 instance:str?@3 "
     "topics:[name:str partitions:[index:i32 offset:i64 leader_epoch:i32@2=-1 metadata:str]]",
     "throttle_ms:i32 topics:[name:str partitions:[index:i32 error:i16]]"},
    {ApiKey::describe_acls, "DescribeAcls", 1, 3, 2,
     "resource_type:i8 resource:str pattern_type:i8 principal:str host:str operation:i8 permission:i8",
     "throttle_ms:i32 error:i16 message:str? resources:[type:i8]"},
    {ApiKey::describe_configs, "DescribeConfigs", 1, 4, 4,
     "resources:[type:i8 name:str keys:<key:str>] synonyms:bool documentation:bool@3",
     "throttle_ms:i32 resources:[error:i16 message:str? type:i8 name:str configs:[name:str value:str? read_only:bool "
     "source:i8 sensitive:bool synonyms:[name:str value:str? source:i8] type:i8@3 documentation:str?@3]]"},
    {ApiKey::alter_configs, "AlterConfigs", 0, 2, 2,
     "resources:[type:i8 name:str configs:[name:str value:str]] validate_only:bool",
     "throttle_ms:i32 resources:[error:i16 message:str? type:i8 name:str]"},
    {ApiKey::describe_log_dirs, "DescribeLogDirs", 0, 3, 2, "topics:[name:str partitions:<index:i32>]",
     "throttle_ms:i32 error:i16@3 directories:[error:i16 path:str topics:[name:str partitions:[index:i32 bytes:i64 "
     "offset_lag:i64 is_future:bool]]]"},
    {ApiKey::sasl_authenticate, "SaslAuthenticate", 0, 2, 2, "token:bytes",
     "error:i16 message:str? token:bytes lifetime_ms:i64@1"},
    {ApiKey::create_partitions, "CreatePartitions", 0, 3, 2,
     "topics:[name:str count:i32 assignments:[brokers:<id:i32>]] timeout_ms:i32 validate_only:bool",
     "throttle_ms:i32 topics:[name:str error:i16 message:str?]"},
    {ApiKey::delete_groups, "DeleteGroups", 0, 2, 2, "groups:<group:str>",
     "throttle_ms:i32 groups:[group:str error:i16]"},
    {ApiKey::incremental_alter_configs, "IncrementalAlterConfigs", 0, 1, 1,
     "resources:[type:i8 name:str configs:[name:str operation:i8 value:str]] validate_only:bool",
     "throttle_ms:i32 resources:[error:i16 message:str? type:i8 name:str]"},
    {ApiKey::offset_delete, "OffsetDelete", 0, 0, kNeverFlexible, "group:str topics:[name:str partitions:[index:i32]]",
     "error:i16 throttle_ms:i32 topics:[name:str partitions:[index:i32 error:i16]]"},
    {ApiKey::describe_cluster, "DescribeCluster", 0, 0, 0, "operations:bool",
     "throttle_ms:i32 error:i16 message:str? cluster_id:str controller:i32=-1 brokers:[id:i32 host:str port:i32 "
     "rack:str?] operations:i32=-2147483648"},
    {ApiKey::consumer_group_heartbeat, "ConsumerGroupHeartbeat", 0, 1, 0,
     "group:str member:str epoch:i32 instance:str? rack:str? rebalance_ms:i32=-1 names:<name:str>? regex:str?@1 "
     "assignor:str? topics:[id:uuid partitions:<index:i32>]?",
     kHeartbeatResponseLayout},
    {ApiKey::consumer_group_describe, "ConsumerGroupDescribe", 0, 1, 0, "groups:<group:str> operations:bool",
     "throttle_ms:i32 groups:[error:i16 message:str? group:str state:str epoch:i32 assignment_epoch:i32 assignor:str "
     "members:[member:str instance:str? rack:str? epoch:i32 client_id:str client_host:str names:<name:str> regex:str? "
     "assignment:{topics:[id:uuid name:str partitions:<index:i32>]} "
     "target:{topics:[id:uuid name:str partitions:<index:i32>]} type:i8@1=1] operations:i32=-2147483648]"},
    {ApiKey::share_group_heartbeat, "ShareGroupHeartbeat", 1, 1, 0,
     "group:str member:str epoch:i32 rack:str? names:<name:str>?", kHeartbeatResponseLayout},
}};

// What some messages carry inside a field.
inline constexpr std::string_view kFeaturesLayout = "features:[name:str first:i16 second:i16]";
inline constexpr std::string_view kSubscriptionLayout = "version:i16 topics:<name:str> user_data:bytes?";
inline constexpr std::string_view kAssignmentLayout =
    "version:i16 topics:[name:str partitions:<index:i32>] user:bytes?";

}  // namespace sedge::gateway::kafka
