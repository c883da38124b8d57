// The requests of transactional producers, and their responses (protocol version 2). They are alternatives of
// RequestBody and ResponseBody, and follow the rules of request.h and response.h.
//
// A transaction is named by (producer_id, epoch). It begins with its first transactional batch, and needs no request
// before that. A producer that keeps its epoch, as Kafka's older clients do, announces its partitions and offsets with
// add_to_transaction instead of naming them at the end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/group_offset.h"
#include "schema/ids.h"
#include "schema/limits.h"

namespace sedge {

// "init_transactions": fences the earlier holder of the id, and aborts its open transaction.
struct InitTransactionsRequest {
    std::string_view transactional_id;
    std::uint64_t nonce = 0;  // random, and the same in each retry, so that a retry does not fence its own sender
    std::uint32_t timeout_ms = limits::kDefaultTransactionTimeoutMs;
    bool keeps_epoch = false;  // the epoch rises only here, and stays below 2^15
    // Of a running producer that keeps its epoch and wants the next one. It fails if that producer is fenced.
    ProducerId producer_id{};
    std::uint32_t epoch = 0;
};

// The offsets that a group commits if the transaction commits. The fields are those of CommitOffsetsRequest.
struct TransactionOffsets {
    std::string_view group;
    std::string_view member{};
    std::uint64_t epoch = 0;
    std::vector<GroupOffset> offsets{};
    bool is_classic = false;
    std::string_view instance{};
};

// "add_to_transaction": only for a producer that keeps its epoch.
struct AddToTransactionRequest {
    std::string_view transactional_id;
    ProducerId producer_id{};
    std::uint32_t epoch = 0;
    std::vector<NamedPartition> partitions{};
    std::vector<TransactionOffsets> groups{};
};

// "end_transaction": the response means that the decision is durable. A producer commits only after all its batches
// were acknowledged.
struct EndTransactionRequest {
    std::string_view transactional_id;
    ProducerId producer_id{};
    std::uint32_t epoch = 0;
    bool commit = false;
    std::vector<NamedPartition> partitions{};  // all to which the transaction has sent a batch
    std::vector<TransactionOffsets> groups{};
    bool wait = false;  // respond only once the partitions have their markers, or after a few seconds
};

// To these three: the producer id and the epoch of the batches that follow.
struct TransactionResponse {
    ProducerId producer_id{};
    std::uint32_t epoch = 0;
};

// "list_transactions": one page of the transactional ids that sort after `after`.
struct ListTransactionsRequest {
    std::string_view after{};
    bool all = false;  // also the ids without an unfinished transaction
};

// "abort_transaction": an operator aborts the open transaction of an id. The response lists the aborted one, if any.
struct AbortTransactionRequest {
    std::string_view transactional_id;
};

struct TransactionPartition {
    std::string topic;
    PartitionIndex partition{};
};

struct TransactionInfo {
    std::string transactional_id;
    ProducerId producer_id{};
    std::uint32_t epoch = 0;
    std::string state{};  // "idle", "open", "committing" or "aborting"
    std::uint64_t age_ms = 0;
    std::uint32_t timeout_ms = 0;
    std::vector<TransactionPartition> partitions{};  // as far as the coordinator knows them
};

struct ListTransactionsResponse {
    std::vector<TransactionInfo> transactions;
    bool more = false;
};

}  // namespace sedge
