#include "schema/status.h"

#include <array>

namespace sedge {
namespace {

struct Name {
    ErrorCode code;
    std::string_view text;
    bool retriable;
};

// In the order of ErrorCode.
constexpr std::array kNames = {
    Name{ErrorCode::ok, "ok", false},
    Name{ErrorCode::bad_request, "bad_request", false},
    Name{ErrorCode::unsupported_version, "unsupported_version", false},
    Name{ErrorCode::unknown_api, "unknown_api", false},
    Name{ErrorCode::unknown_topic, "unknown_topic", false},
    Name{ErrorCode::unknown_partition, "unknown_partition", false},
    Name{ErrorCode::topic_exists, "topic_exists", false},
    Name{ErrorCode::invalid_topic_name, "invalid_topic_name", false},
    Name{ErrorCode::invalid_config, "invalid_config", false},
    Name{ErrorCode::record_too_large, "record_too_large", false},
    Name{ErrorCode::corrupt_batch, "corrupt_batch", false},
    Name{ErrorCode::out_of_order_sequence, "out_of_order_sequence", false},
    Name{ErrorCode::unknown_producer, "unknown_producer", false},
    Name{ErrorCode::stale_producer_epoch, "stale_producer_epoch", false},
    Name{ErrorCode::offset_out_of_range, "offset_out_of_range", false},
    Name{ErrorCode::damaged, "damaged", false},
    Name{ErrorCode::disk_full, "disk_full", true},
    Name{ErrorCode::busy, "busy", true},
    Name{ErrorCode::not_leader, "not_leader", true},
    Name{ErrorCode::not_enough_replicas, "not_enough_replicas", true},
    Name{ErrorCode::timed_out, "timed_out", true},
    Name{ErrorCode::shutting_down, "shutting_down", true},
    Name{ErrorCode::storage_failed, "storage_failed", true},
    Name{ErrorCode::unknown_group, "unknown_group", false},
    Name{ErrorCode::unknown_member, "unknown_member", false},
    Name{ErrorCode::not_assigned, "not_assigned", false},
    Name{ErrorCode::group_in_use, "group_in_use", false},
    Name{ErrorCode::unconfirmed, "unconfirmed", true},
    Name{ErrorCode::unreachable, "unreachable", true},
    Name{ErrorCode::not_authorized, "not_authorized", false},
    Name{ErrorCode::unknown_user, "unknown_user", false},
    Name{ErrorCode::user_exists, "user_exists", false},
    Name{ErrorCode::fenced, "fenced", false},
    Name{ErrorCode::transaction_aborted, "transaction_aborted", false},
    Name{ErrorCode::transaction_pending, "transaction_pending", true},
    Name{ErrorCode::unknown_transaction, "unknown_transaction", false},
    Name{ErrorCode::invalid_record, "invalid_record", false},
    Name{ErrorCode::rebalancing, "rebalancing", false},
    Name{ErrorCode::stale_generation, "stale_generation", false},
    Name{ErrorCode::inconsistent_protocol, "inconsistent_protocol", false},
    Name{ErrorCode::unknown_link, "unknown_link", false},
    Name{ErrorCode::link_exists, "link_exists", false},
    Name{ErrorCode::condition_failed, "condition_failed", false},
    Name{ErrorCode::unknown_key, "unknown_key", false},
    Name{ErrorCode::search_incomplete, "search_incomplete", false},
    Name{ErrorCode::log_changed, "log_changed", false},
};

constexpr bool in_order() {
    for (std::size_t i = 0; i < kNames.size(); ++i)
        if (static_cast<std::size_t>(kNames[i].code) != i) return false;
    return kNames.back().code == ErrorCode::log_changed;
}
static_assert(in_order(), "kNames must list every ErrorCode in its order");

// In the order of ErrorReason.
constexpr std::array<std::string_view, 7> kReasonNames = {
    "", "topic_permission", "group_permission", "transaction_permission", "partition_count", "replica_count", "connection_limit"};
static_assert(kReasonNames.size() == static_cast<std::size_t>(ErrorReason::connection_limit) + 1);

const Name& entry(ErrorCode code) { return kNames[static_cast<std::size_t>(code)]; }

}  // namespace

std::string_view to_string(ErrorCode code) { return entry(code).text; }

std::optional<ErrorCode> error_code_from(std::string_view name) {
    for (const Name& candidate : kNames)
        if (candidate.text == name) return candidate.code;
    return std::nullopt;
}

std::string_view to_string(ErrorReason reason) { return kReasonNames[static_cast<std::size_t>(reason)]; }

ErrorReason error_reason_from(std::string_view name) {
    for (std::size_t i = 0; i < kReasonNames.size(); ++i)
        if (kReasonNames[i] == name) return static_cast<ErrorReason>(i);
    return ErrorReason::none;
}

bool is_retriable(ErrorCode code) { return entry(code).retriable; }

bool is_maybe_done(ErrorCode code) { return code == ErrorCode::timed_out || code == ErrorCode::unconfirmed; }

}  // namespace sedge
