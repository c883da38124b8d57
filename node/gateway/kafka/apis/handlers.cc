#include "node/gateway/kafka/apis/handlers.h"

namespace sedge::gateway::kafka {

void serve_call(KafkaCall& call) {
    switch (call.key()) {
        case ApiKey::api_versions: return serve_api_versions(call);
        case ApiKey::produce: return serve_produce(call);
        case ApiKey::fetch: return serve_fetch(call);
        case ApiKey::list_offsets: return serve_list_offsets(call);
        case ApiKey::metadata: return serve_metadata(call);
        case ApiKey::txn_offset_commit:
        case ApiKey::offset_commit: return serve_offset_commit(call);
        case ApiKey::offset_fetch: return serve_offset_fetch(call);
        case ApiKey::find_coordinator: return serve_find_coordinator(call);
        case ApiKey::join_group: return serve_join_group(call);
        case ApiKey::heartbeat: return serve_heartbeat(call);
        case ApiKey::leave_group: return serve_leave_group(call);
        case ApiKey::sync_group: return serve_sync_group(call);
        case ApiKey::describe_groups: return serve_describe_groups(call);
        case ApiKey::list_groups: return serve_list_groups(call);
        case ApiKey::sasl_handshake: return serve_sasl_handshake(call);
        case ApiKey::create_topics: return serve_create_topics(call);
        case ApiKey::delete_topics: return serve_delete_topics(call);
        case ApiKey::delete_records: return serve_delete_records(call);
        case ApiKey::init_producer_id: return serve_init_producer_id(call);
        case ApiKey::offset_for_leader_epoch: return serve_offset_for_leader_epoch(call);
        case ApiKey::add_partitions_to_txn: return serve_add_partitions_to_txn(call);
        case ApiKey::add_offsets_to_txn: return serve_add_offsets_to_txn(call);
        case ApiKey::end_txn: return serve_end_txn(call);
        case ApiKey::describe_acls: return serve_describe_acls(call);
        case ApiKey::describe_configs: return serve_describe_configs(call);
        case ApiKey::incremental_alter_configs:
        case ApiKey::alter_configs: return serve_alter_configs(call);
        case ApiKey::describe_log_dirs: return serve_describe_log_dirs(call);
        case ApiKey::sasl_authenticate: return serve_sasl_authenticate(call);
        case ApiKey::create_partitions: return serve_create_partitions(call);
        case ApiKey::delete_groups: return serve_delete_groups(call);
        case ApiKey::offset_delete: return serve_offset_delete(call);
        case ApiKey::describe_cluster: return serve_describe_cluster(call);
        case ApiKey::consumer_group_heartbeat: return serve_consumer_group_heartbeat(call);
        case ApiKey::consumer_group_describe: return serve_consumer_group_describe(call);
        case ApiKey::share_group_heartbeat: return serve_share_group_heartbeat(call);
    }
}

}  // namespace sedge::gateway::kafka
