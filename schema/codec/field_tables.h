// The fields of the messages that protocol version 2 adds, by their names on the wire. Internal to schema/.
#pragma once

#include "schema/classic_groups.h"
#include "schema/codec/field_codec.h"
#include "schema/codec/link_fields.h"
#include "schema/many_partitions.h"
#include "schema/operations.h"
#include "schema/revocations.h"
#include "schema/transactions.h"

namespace sedge::codec {

template <>
inline constexpr auto kFields<NamedPartition> =
    std::tuple{required("topic", &NamedPartition::topic), required("partition", &NamedPartition::partition)};

template <>
inline constexpr auto kFields<ProducePart> =
    std::tuple{required("topic", &ProducePart::topic), required("partition", &ProducePart::partition),
               required("size", &ProducePart::size)};

template <>
inline constexpr auto kFields<ProduceManyRequest> =
    std::tuple{required("partitions", &ProduceManyRequest::partitions), optional("acks", &ProduceManyRequest::acks),
               optional("direct_label", &ProduceManyRequest::direct_label)};

template <>
inline constexpr auto kFields<ProducedPart> = std::tuple{
    optional("error", &ProducedPart::error),         optional("message", &ProducedPart::message),
    required("offset", &ProducedPart::offset),       required("copies", &ProducedPart::copies),
    optional("duplicate", &ProducedPart::duplicate), optional("append_time_ms", &ProducedPart::append_time_ms)};

template <>
inline constexpr auto kFields<ProduceManyResponse> =
    std::tuple{required("partitions", &ProduceManyResponse::partitions)};

template <>
inline constexpr auto kFields<FetchPart> =
    std::tuple{required("topic", &FetchPart::topic), required("partition", &FetchPart::partition),
               required("offset", &FetchPart::offset), optional("max_bytes", &FetchPart::max_bytes),
               optional("until", &FetchPart::until)};

template <>
inline constexpr auto kFields<FetchManyRequest> = std::tuple{required("partitions", &FetchManyRequest::partitions),
                                                             optional("max_bytes", &FetchManyRequest::max_bytes),
                                                             optional("max_wait_ms", &FetchManyRequest::max_wait_ms),
                                                             optional("isolation", &FetchManyRequest::isolation),
                                                             optional("any_replica", &FetchManyRequest::any_replica),
                                                             optional("as_stored", &FetchManyRequest::as_stored),
                                                             optional("cut", &FetchManyRequest::cut),
                                                             optional("skip_mesh", &FetchManyRequest::skip_mesh),
                                                             optional("direct_label", &FetchManyRequest::direct_label)};

template <>
inline constexpr auto kFields<FetchedPart> = std::tuple{optional("error", &FetchedPart::error),
                                                        optional("message", &FetchedPart::message),
                                                        optional("next_offset", &FetchedPart::next_offset),
                                                        required("start", &FetchedPart::start),
                                                        required("end", &FetchedPart::end),
                                                        required("high_watermark", &FetchedPart::high_watermark),
                                                        required("stable_end", &FetchedPart::stable_end),
                                                        required("topic_id", &FetchedPart::topic_id),
                                                        required("size", &FetchedPart::size)};

template <>
inline constexpr auto kFields<FetchManyResponse> = std::tuple{required("partitions", &FetchManyResponse::partitions)};

template <>
inline constexpr auto kFields<CompactRequest> =
    std::tuple{required("topic", &CompactRequest::topic), required("partition", &CompactRequest::partition),
               optional("up_to", &CompactRequest::up_to)};

template <>
inline constexpr auto kFields<CompactResponse> = std::tuple{
    required("up_to", &CompactResponse::up_to),           required("done", &CompactResponse::done),
    required("bytes_read", &CompactResponse::bytes_read), required("bytes_total", &CompactResponse::bytes_total),
    required("bytes", &CompactResponse::bytes),           optional("reason", &CompactResponse::reason)};

template <>
inline constexpr auto kFields<InitTransactionsRequest> =
    std::tuple{required("transactional_id", &InitTransactionsRequest::transactional_id),
               required("nonce", &InitTransactionsRequest::nonce),
               optional("timeout_ms", &InitTransactionsRequest::timeout_ms),
               optional("keeps_epoch", &InitTransactionsRequest::keeps_epoch),
               optional("producer_id", &InitTransactionsRequest::producer_id),
               optional("epoch", &InitTransactionsRequest::epoch)};

template <>
inline constexpr auto kFields<TransactionOffsets> = std::tuple{
    required("group", &TransactionOffsets::group),        optional("member", &TransactionOffsets::member),
    optional("epoch", &TransactionOffsets::epoch),        required("offsets", &TransactionOffsets::offsets),
    optional("classic", &TransactionOffsets::is_classic), optional("instance", &TransactionOffsets::instance)};

template <>
inline constexpr auto kFields<AddToTransactionRequest> = std::tuple{
    required("transactional_id", &AddToTransactionRequest::transactional_id),
    required("producer_id", &AddToTransactionRequest::producer_id), required("epoch", &AddToTransactionRequest::epoch),
    optional("partitions", &AddToTransactionRequest::partitions), optional("groups", &AddToTransactionRequest::groups)};

template <>
inline constexpr auto kFields<EndTransactionRequest> =
    std::tuple{required("transactional_id", &EndTransactionRequest::transactional_id),
               required("producer_id", &EndTransactionRequest::producer_id),
               required("epoch", &EndTransactionRequest::epoch),
               required("commit", &EndTransactionRequest::commit),
               optional("partitions", &EndTransactionRequest::partitions),
               optional("groups", &EndTransactionRequest::groups),
               optional("wait", &EndTransactionRequest::wait)};

template <>
inline constexpr auto kFields<TransactionResponse> = std::tuple{
    required("producer_id", &TransactionResponse::producer_id), required("epoch", &TransactionResponse::epoch)};

template <>
inline constexpr auto kFields<ListTransactionsRequest> =
    std::tuple{optional("after", &ListTransactionsRequest::after), optional("all", &ListTransactionsRequest::all)};

template <>
inline constexpr auto kFields<AbortTransactionRequest> =
    std::tuple{required("transactional_id", &AbortTransactionRequest::transactional_id)};

template <>
inline constexpr auto kFields<TransactionPartition> = std::tuple{
    required("topic", &TransactionPartition::topic), required("partition", &TransactionPartition::partition)};

template <>
inline constexpr auto kFields<TransactionInfo> =
    std::tuple{required("transactional_id", &TransactionInfo::transactional_id),
               required("producer_id", &TransactionInfo::producer_id),
               required("epoch", &TransactionInfo::epoch),
               required("state", &TransactionInfo::state),
               required("age_ms", &TransactionInfo::age_ms),
               required("timeout_ms", &TransactionInfo::timeout_ms),
               required("partitions", &TransactionInfo::partitions)};

template <>
inline constexpr auto kFields<ListTransactionsResponse> =
    std::tuple{required("transactions", &ListTransactionsResponse::transactions),
               optional("more", &ListTransactionsResponse::more)};

template <>
inline constexpr auto kFields<NamedBytes> =
    std::tuple{required("name", &NamedBytes::name), required("bytes", &NamedBytes::bytes)};

template <>
inline constexpr auto kFields<JoinGroupRequest> =
    std::tuple{required("group", &JoinGroupRequest::group),
               optional("member", &JoinGroupRequest::member),
               optional("instance", &JoinGroupRequest::instance),
               required("protocol_type", &JoinGroupRequest::protocol_type),
               required("protocols", &JoinGroupRequest::protocols),
               optional("session_ms", &JoinGroupRequest::session_ms),
               optional("rebalance_ms", &JoinGroupRequest::rebalance_ms),
               optional("wants_member_id", &JoinGroupRequest::wants_member_id),
               optional("client_id", &JoinGroupRequest::client_id),
               optional("client_host", &JoinGroupRequest::client_host)};

template <>
inline constexpr auto kFields<JoinedMember> =
    std::tuple{required("member", &JoinedMember::member), optional("instance", &JoinedMember::instance),
               required("metadata", &JoinedMember::metadata)};

template <>
inline constexpr auto kFields<JoinGroupResponse> =
    std::tuple{required("member", &JoinGroupResponse::member),
               optional("must_join_again", &JoinGroupResponse::must_join_again),
               required("generation", &JoinGroupResponse::generation),
               required("protocol_type", &JoinGroupResponse::protocol_type),
               required("protocol", &JoinGroupResponse::protocol),
               required("leader", &JoinGroupResponse::leader),
               required("members", &JoinGroupResponse::members)};

template <>
inline constexpr auto kFields<SyncGroupRequest> =
    std::tuple{required("group", &SyncGroupRequest::group),
               required("member", &SyncGroupRequest::member),
               optional("instance", &SyncGroupRequest::instance),
               required("generation", &SyncGroupRequest::generation),
               optional("protocol_type", &SyncGroupRequest::protocol_type),
               optional("protocol", &SyncGroupRequest::protocol),
               optional("assignments", &SyncGroupRequest::assignments)};

template <>
inline constexpr auto kFields<SyncGroupResponse> = std::tuple{
    required("protocol_type", &SyncGroupResponse::protocol_type), required("protocol", &SyncGroupResponse::protocol),
    required("assignment", &SyncGroupResponse::assignment)};

template <>
inline constexpr auto kFields<ClassicHeartbeatRequest> =
    std::tuple{required("group", &ClassicHeartbeatRequest::group), required("member", &ClassicHeartbeatRequest::member),
               optional("instance", &ClassicHeartbeatRequest::instance),
               required("generation", &ClassicHeartbeatRequest::generation)};

template <>
inline constexpr auto kFields<LeaveGroupRequest> =
    std::tuple{required("group", &LeaveGroupRequest::group), optional("member", &LeaveGroupRequest::member),
               optional("instance", &LeaveGroupRequest::instance)};

template <>
inline constexpr auto kFields<DeleteOffsetsRequest> = std::tuple{
    required("group", &DeleteOffsetsRequest::group), required("partitions", &DeleteOffsetsRequest::partitions)};

template <>
inline constexpr auto kFields<ClassicMemberInfo> = std::tuple{
    required("client_id", &ClassicMemberInfo::client_id), required("client_host", &ClassicMemberInfo::client_host),
    required("metadata", &ClassicMemberInfo::metadata), required("assignment", &ClassicMemberInfo::assignment)};

template <>
inline constexpr auto kFields<ClassicGroupInfo> = std::tuple{
    required("protocol_type", &ClassicGroupInfo::protocol_type), required("protocol", &ClassicGroupInfo::protocol),
    required("state", &ClassicGroupInfo::state), required("generation", &ClassicGroupInfo::generation)};

template <>
inline constexpr auto kFields<RevokeUserRequest> =
    std::tuple{required("user", &RevokeUserRequest::user), optional("until_ms", &RevokeUserRequest::until_ms),
               optional("certificates_only", &RevokeUserRequest::certificates_only)};

template <>
inline constexpr auto kFields<ListRevocationsRequest> = std::tuple{optional("after", &ListRevocationsRequest::after)};

template <>
inline constexpr auto kFields<Revocation> =
    std::tuple{required("user", &Revocation::user), required("until_ms", &Revocation::until_ms)};

template <>
inline constexpr auto kFields<RevocationsResponse> = std::tuple{
    required("revocations", &RevocationsResponse::revocations), optional("more", &RevocationsResponse::more)};

}  // namespace sedge::codec
