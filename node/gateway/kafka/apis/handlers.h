// The handler of each served API. A handler starts its call's native requests, and responds now or in their handlers.
#pragma once

#include <functional>
#include <string_view>

#include "node/gateway/kafka/session/kafka_call.h"

namespace sedge::gateway::kafka {

void serve_call(KafkaCall& call);

// connection_apis.cc
void write_api_versions(KafkaWriter& out, KafkaError error);
void serve_api_versions(KafkaCall& call);
void serve_sasl_handshake(KafkaCall& call);
void serve_sasl_authenticate(KafkaCall& call);
// Passes a token to the environment, and records a completed login in the session.
void continue_sasl(SessionState& session, std::string_view token, std::function<void(const SaslStep&)> done);
void serve_describe_acls(KafkaCall& call);

// metadata_apis.cc
void serve_metadata(KafkaCall& call);
void serve_describe_cluster(KafkaCall& call);

// coordinator_api.cc
void serve_find_coordinator(KafkaCall& call);

// produce_api.cc, fetch_api.cc
void serve_produce(KafkaCall& call);
void serve_fetch(KafkaCall& call);

// offset_apis.cc
void serve_list_offsets(KafkaCall& call);
void serve_offset_for_leader_epoch(KafkaCall& call);
void serve_delete_records(KafkaCall& call);

// commit_apis.cc
void serve_offset_commit(KafkaCall& call);  // also within a transaction
void serve_offset_fetch(KafkaCall& call);
void serve_offset_delete(KafkaCall& call);

// member_apis.cc
void serve_join_group(KafkaCall& call);
void serve_sync_group(KafkaCall& call);
void serve_heartbeat(KafkaCall& call);
void serve_leave_group(KafkaCall& call);

// consumer_heartbeat_api.cc
void serve_consumer_group_heartbeat(KafkaCall& call);
void serve_share_group_heartbeat(KafkaCall& call);

// group_apis.cc
void serve_consumer_group_describe(KafkaCall& call);
void serve_describe_groups(KafkaCall& call);
void serve_list_groups(KafkaCall& call);
void serve_delete_groups(KafkaCall& call);

// topic_apis.cc
void serve_create_topics(KafkaCall& call);
void serve_delete_topics(KafkaCall& call);
void serve_create_partitions(KafkaCall& call);

// log_dirs_api.cc
void serve_describe_log_dirs(KafkaCall& call);

// config_apis.cc
void serve_describe_configs(KafkaCall& call);
void serve_alter_configs(KafkaCall& call);  // also the incremental form

// transaction_apis.cc
void serve_init_producer_id(KafkaCall& call);
void serve_add_partitions_to_txn(KafkaCall& call);
void serve_add_offsets_to_txn(KafkaCall& call);
void serve_end_txn(KafkaCall& call);

}  // namespace sedge::gateway::kafka
