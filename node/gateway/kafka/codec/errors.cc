#include "node/gateway/kafka/codec/errors.h"

namespace sedge::gateway::kafka {
namespace {

bool may_pass(ErrorCode code) { return is_retriable(code) || is_maybe_done(code); }

// One request can need permissions on several kinds of resource.
KafkaError authorization_error(const Status& status, KafkaError otherwise) {
    if (status.reason == ErrorReason::topic_permission) return KafkaError::topic_authorization_failed;
    if (status.reason == ErrorReason::group_permission) return KafkaError::group_authorization_failed;
    return otherwise;
}

}  // namespace

KafkaError produce_error(ErrorCode code) {
    switch (code) {
        case ErrorCode::invalid_topic_name: return KafkaError::invalid_topic;
        case ErrorCode::record_too_large: return KafkaError::message_too_large;
        // The gateway has verified the checksum, so a retry would not help.
        case ErrorCode::corrupt_batch:
        case ErrorCode::bad_request:
        case ErrorCode::invalid_record: return KafkaError::invalid_record;
        case ErrorCode::invalid_config: return KafkaError::unsupported_for_message_format;
        case ErrorCode::out_of_order_sequence: return KafkaError::out_of_order_sequence_number;
        case ErrorCode::unknown_producer: return KafkaError::unknown_producer_id;
        case ErrorCode::stale_producer_epoch:
        case ErrorCode::fenced:
        case ErrorCode::transaction_aborted: return KafkaError::invalid_producer_epoch;
        case ErrorCode::not_enough_replicas: return KafkaError::not_enough_replicas;
        case ErrorCode::timed_out:
        case ErrorCode::unconfirmed: return KafkaError::request_timed_out;
        default: return read_error(code);
    }
}

KafkaError read_error(ErrorCode code) {
    switch (code) {
        case ErrorCode::ok: return KafkaError::none;
        case ErrorCode::unknown_topic:
        case ErrorCode::unknown_partition:
        case ErrorCode::invalid_topic_name: return KafkaError::unknown_topic_or_partition;
        case ErrorCode::offset_out_of_range: return KafkaError::offset_out_of_range;
        case ErrorCode::not_authorized: return KafkaError::topic_authorization_failed;
        case ErrorCode::damaged:
        case ErrorCode::disk_full:
        case ErrorCode::storage_failed: return KafkaError::kafka_storage_error;
        default: return may_pass(code) ? KafkaError::not_leader_or_follower : KafkaError::unknown_server_error;
    }
}

KafkaError topic_error(const Status& status) {
    switch (status.code) {
        case ErrorCode::topic_exists: return KafkaError::topic_already_exists;
        case ErrorCode::invalid_topic_name: return KafkaError::invalid_topic;
        case ErrorCode::bad_request: return KafkaError::invalid_request;
        case ErrorCode::invalid_config:
            if (status.reason == ErrorReason::partition_count) return KafkaError::invalid_partitions;
            if (status.reason == ErrorReason::replica_count) return KafkaError::invalid_replication_factor;
            return KafkaError::invalid_config;
        case ErrorCode::disk_full: return KafkaError::kafka_storage_error;
        default: return may_pass(status.code) ? KafkaError::request_timed_out : read_error(status.code);
    }
}

KafkaError group_error(const Status& status) {
    switch (status.code) {
        case ErrorCode::unknown_group:
        case ErrorCode::unknown_member:
        case ErrorCode::not_assigned:
        case ErrorCode::group_in_use: return KafkaError::unknown_member_id;
        case ErrorCode::rebalancing: return KafkaError::rebalance_in_progress;
        case ErrorCode::stale_generation: return KafkaError::illegal_generation;
        case ErrorCode::inconsistent_protocol: return KafkaError::inconsistent_group_protocol;
        case ErrorCode::fenced: return KafkaError::fenced_instance_id;
        case ErrorCode::not_authorized: return authorization_error(status, KafkaError::group_authorization_failed);
        case ErrorCode::bad_request:
        case ErrorCode::record_too_large: return KafkaError::invalid_request;
        case ErrorCode::invalid_config: return KafkaError::unsupported_for_message_format;
        default: return may_pass(status.code) ? KafkaError::coordinator_not_available : read_error(status.code);
    }
}

KafkaError transaction_error(const Status& status, bool knows_fenced) {
    switch (status.code) {
        case ErrorCode::fenced:
        case ErrorCode::stale_producer_epoch:
            return knows_fenced ? KafkaError::producer_fenced : KafkaError::invalid_producer_epoch;
        // Kafka raises the epoch when it aborts a transaction.
        case ErrorCode::transaction_aborted: return KafkaError::invalid_producer_epoch;
        case ErrorCode::transaction_pending: return KafkaError::concurrent_transactions;
        case ErrorCode::unknown_transaction: return KafkaError::invalid_producer_id_mapping;
        case ErrorCode::not_authorized:
            return authorization_error(status, KafkaError::transactional_id_authorization_failed);
        default: return group_error(status);
    }
}

}  // namespace sedge::gateway::kafka
