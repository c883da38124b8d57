// What went wrong, as a value. Expected failures are a Status or a Result; a broken promise of our own code is an assertion.
#pragma once

#include <cassert>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

namespace sedge {

// Each has a name on the wire (see PROTOCOL.md); the numbers are never sent.
enum class ErrorCode : std::uint8_t {
    ok,
    bad_request,           // the header does not parse, or a field is missing or of the wrong type
    unsupported_version,   // the answer names the versions that are supported
    unknown_api,
    unknown_topic,
    unknown_partition,
    topic_exists,
    invalid_topic_name,
    invalid_config,        // unknown key, or a value outside its range; also: replicas above the number of nodes
    record_too_large,      // a record, batch or frame above its limit
    corrupt_batch,         // checksum or structure
    out_of_order_sequence, // an idempotent producer skipped a sequence
    unknown_producer,      // sequence above 0 from a producer that the partition does not remember
    stale_producer_epoch,
    offset_out_of_range,
    damaged,               // damaged or lost records at this offset; `next_offset`, if given, is where reading can go on
    disk_full,
    busy,                  // a budget of the node is used up; nothing was stored, try again
    not_leader,
    not_enough_replicas,
    timed_out,
    shutting_down,
    storage_failed,
    unknown_group,
    unknown_member,        // the group has put it out, or never knew it: it owns nothing and may join anew
    not_assigned,          // a member commits offsets of a partition that is not its own (any more)
    group_in_use,          // its members are reading: only they may commit
    unconfirmed,           // the leader has the records, but nobody can tell in time whether they stay
    unreachable,           // made by clients only: no node answered
    not_authorized,        // the client lacks a permission, or its key is not accepted; the message says what would help
    unknown_user,
    user_exists,
    fenced,                // another producer has taken the transactional id, or another member the static name
    transaction_aborted,   // the transaction was aborted, and can only be ended as such
    transaction_pending,   // the id's previous transaction is still being completed; try again
    unknown_transaction,   // the coordinator does not know the transactional id, or knows it with another producer id
    invalid_record,        // the topic does not take the record, such as one without a key in a compacted topic
    rebalancing,           // of a classic group: the member must join again
    stale_generation,      // of a classic group: the member's generation is over
    inconsistent_protocol, // the group's members are of another kind, or share no protocol with this one
    unknown_link,
    link_exists,
    condition_failed,      // of a conditional write; nothing was stored
    unknown_key,           // made by the HTTP API only: the key has no value
    search_incomplete,     // a get has not found the key among the newest records of a topic that is not compacted
    log_changed,           // the log no longer has what the reader has read; it goes on at `next_offset`
};

// Tells causes apart that share a code, so that no program has to read a message.
enum class ErrorReason : std::uint8_t {
    none,
    topic_permission,        // not_authorized: the kind of resource that the client lacks a permission for
    group_permission,
    transaction_permission,
    partition_count,         // invalid_config: the number that is wrong
    replica_count,
    connection_limit,        // unreachable: the user has as many connections as its quota allows
};

// The name on the wire; empty for `none`. A name that this build does not know is `none`.
std::string_view to_string(ErrorReason reason);
ErrorReason error_reason_from(std::string_view name);

// The name on the wire, for example "unknown_topic".
std::string_view to_string(ErrorCode code);
// The code of a wire name; nullopt if this build does not know it.
std::optional<ErrorCode> error_code_from(std::string_view name);
// True if the same request may succeed later without any change.
bool is_retriable(ErrorCode code);
// True if the request may have been carried out all the same: only what can be recognised is safe to send again.
bool is_maybe_done(ErrorCode code);

// As much of somebody else's text as a message repeats.
inline std::string_view excerpt(std::string_view text) { return text.substr(0, 64); }

struct Status {
    ErrorCode code = ErrorCode::ok;
    std::string message{};  // for a person: what failed and what would be right
    ErrorReason reason = ErrorReason::none;

    bool ok() const { return code == ErrorCode::ok; }
    bool operator==(const Status& other) const { return code == other.code && message == other.message; }
};

// A value, or the reason why there is none. Check ok() first: value(), * and -> need a value, status() needs a failure; the wrong one throws
// std::bad_variant_access.
template <class T>
class [[nodiscard]] Result {
  public:
    Result(T value) : state_(std::move(value)) {}
    Result(Status failure) : state_(std::move(failure)) { assert(!std::get<Status>(state_).ok()); }

    bool ok() const { return std::holds_alternative<T>(state_); }
    explicit operator bool() const { return ok(); }
    const T& value() const& { return std::get<T>(state_); }
    T& value() & { return std::get<T>(state_); }
    T&& value() && { return std::get<T>(std::move(state_)); }
    const T& operator*() const& { return value(); }
    T& operator*() & { return value(); }
    const T* operator->() const { return &value(); }
    T* operator->() { return &value(); }
    const Status& status() const { return std::get<Status>(state_); }

  private:
    std::variant<T, Status> state_;
};

}  // namespace sedge
