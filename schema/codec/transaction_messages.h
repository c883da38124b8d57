// The requests about transactions, and their fields by their names on the wire.
#pragma once

#include "schema/codec/api.h"
#include "schema/codec/field_codec.h"

namespace sedge::codec {

inline constexpr std::array kTransactionApis{
    api<InitTransactionsRequest, TransactionResponse>("init_transactions").since(2).at_coordinator(),
    api<AddToTransactionRequest, TransactionResponse>("add_to_transaction").since(2).at_coordinator(),
    api<EndTransactionRequest, TransactionResponse>("end_transaction").since(2).at_coordinator(),
    api<ListTransactionsRequest, ListTransactionsResponse>("list_transactions").since(2).at_coordinator().read_only(),
    api<AbortTransactionRequest, ListTransactionsResponse>("abort_transaction").since(2).at_coordinator(),
};

template <>
inline constexpr auto kFields<NamedPartition> =
    Table{required("topic", &NamedPartition::topic), required("partition", &NamedPartition::partition)};

template <>
inline constexpr auto kFields<InitTransactionsRequest> =
    Table{required("transactional_id", &InitTransactionsRequest::transactional_id),
          required("nonce", &InitTransactionsRequest::nonce),
          optional("timeout_ms", &InitTransactionsRequest::timeout_ms),
          optional("keeps_epoch", &InitTransactionsRequest::keeps_epoch),
          optional("producer_id", &InitTransactionsRequest::producer_id),
          optional("epoch", &InitTransactionsRequest::epoch)};

template <>
inline constexpr auto kFields<TransactionOffsets> =
    Table{required("group", &TransactionOffsets::group),        optional("member", &TransactionOffsets::member),
          optional("epoch", &TransactionOffsets::epoch),        required("offsets", &TransactionOffsets::offsets),
          optional("classic", &TransactionOffsets::is_classic), optional("instance", &TransactionOffsets::instance)};

template <>
inline constexpr auto kFields<AddToTransactionRequest> = Table{
    required("transactional_id", &AddToTransactionRequest::transactional_id),
    required("producer_id", &AddToTransactionRequest::producer_id), required("epoch", &AddToTransactionRequest::epoch),
    optional("partitions", &AddToTransactionRequest::partitions), optional("groups", &AddToTransactionRequest::groups)};

template <>
inline constexpr auto kFields<EndTransactionRequest> =
    Table{required("transactional_id", &EndTransactionRequest::transactional_id),
          required("producer_id", &EndTransactionRequest::producer_id),
          required("epoch", &EndTransactionRequest::epoch),
          required("commit", &EndTransactionRequest::commit),
          optional("partitions", &EndTransactionRequest::partitions),
          optional("groups", &EndTransactionRequest::groups),
          optional("wait", &EndTransactionRequest::wait)};

template <>
inline constexpr auto kFields<TransactionResponse> =
    Table{required("producer_id", &TransactionResponse::producer_id), required("epoch", &TransactionResponse::epoch)};

template <>
inline constexpr auto kFields<ListTransactionsRequest> =
    Table{optional("after", &ListTransactionsRequest::after), optional("all", &ListTransactionsRequest::all)};

template <>
inline constexpr auto kFields<AbortTransactionRequest> =
    Table{required("transactional_id", &AbortTransactionRequest::transactional_id)};

template <>
inline constexpr auto kFields<TransactionPartition> =
    Table{required("topic", &TransactionPartition::topic), required("partition", &TransactionPartition::partition)};

template <>
inline constexpr auto kFields<TransactionInfo> = Table{required("transactional_id", &TransactionInfo::transactional_id),
                                                       required("producer_id", &TransactionInfo::producer_id),
                                                       required("epoch", &TransactionInfo::epoch),
                                                       required("state", &TransactionInfo::state),
                                                       required("age_ms", &TransactionInfo::age_ms),
                                                       required("timeout_ms", &TransactionInfo::timeout_ms),
                                                       required("partitions", &TransactionInfo::partitions)};

template <>
inline constexpr auto kFields<ListTransactionsResponse> =
    Table{required("transactions", &ListTransactionsResponse::transactions),
          optional("more", &ListTransactionsResponse::more)};

}  // namespace sedge::codec
