// The Kafka APIs that a node serves, with their versions and the layouts of their messages.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "node/gateway/kafka/codec/layout.h"

namespace sedge::gateway::kafka {

enum class ApiKey : std::int16_t {
    produce = 0,
    fetch = 1,
    list_offsets = 2,
    metadata = 3,
    offset_commit = 8,
    offset_fetch = 9,
    find_coordinator = 10,
    join_group = 11,
    heartbeat = 12,
    leave_group = 13,
    sync_group = 14,
    describe_groups = 15,
    list_groups = 16,
    sasl_handshake = 17,
    api_versions = 18,
    create_topics = 19,
    delete_topics = 20,
    delete_records = 21,
    init_producer_id = 22,
    offset_for_leader_epoch = 23,
    add_partitions_to_txn = 24,
    add_offsets_to_txn = 25,
    end_txn = 26,
    txn_offset_commit = 28,
    describe_acls = 29,
    describe_configs = 32,
    alter_configs = 33,
    describe_log_dirs = 35,
    sasl_authenticate = 36,
    create_partitions = 37,
    delete_groups = 42,
    incremental_alter_configs = 44,
    offset_delete = 47,
    describe_cluster = 60,
    consumer_group_heartbeat = 68,
    consumer_group_describe = 69,
    share_group_heartbeat = 76,
};

struct KafkaApi {
    ApiKey key;
    std::string_view name;
    int min_version;
    int max_version;
    int first_flexible_version;
    Layout request;
    Layout response;

    Encoding encoding(int version) const { return {version, version >= first_flexible_version}; }
};

// Sorted by key. The first call builds the table, so a node without a Kafka port has none.
const std::vector<KafkaApi>& served_apis();
// Null if the API is not served.
const KafkaApi* find_api(std::int64_t key);

}  // namespace sedge::gateway::kafka
