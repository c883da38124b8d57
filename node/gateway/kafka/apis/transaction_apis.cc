// InitProducerId, and the requests of a transactional producer, which keeps its epoch unless EndTxn raises it.
#include <algorithm>
#include <utility>

#include "node/gateway/kafka/apis/handlers.h"
#include "node/gateway/kafka/apis/partition_entries.h"
#include "node/gateway/kafka/apis/producer_requests.h"
#include "node/gateway/kafka/codec/batches.h"

namespace sedge::gateway::kafka {
namespace {

template <class Request>
Request request_of_producer(const KafkaFields& fields) {
    return {fields.text("transactional_id"), to_native_producer(fields.number("producer")),
            static_cast<std::uint32_t>(fields.number("epoch"))};
}

void respond_with_producer(KafkaCall& call, ProducerId id, std::uint32_t epoch) {
    call.respond([&](KafkaWriter& out) {
        out.number("producer", to_kafka_producer(id));
        out.number("epoch", epoch);
    });
}

void request_next_epoch(KafkaCall& call, const RequestBody& request) {
    send_for_producer(call, request, [&call](const Reply& reply) {
        const auto* const producer = std::get_if<TransactionResponse>(&reply.body);
        if (producer == nullptr) return call.respond_with(producer_request_error(call, reply.status()));
        respond_with_producer(call, producer->producer_id, producer->epoch);
    });
}

}  // namespace

void serve_init_producer_id(KafkaCall& call) {
    const KafkaFields& fields = call.request();
    const std::uint64_t random = call.environment().random_number();
    // As for native producers, a random id needs no coordinator.
    if (fields.is_null("transactional_id")) return respond_with_producer(call, {random >> 1U | 1U}, 0);
    const std::int64_t timeout_ms = fields.number("timeout_ms");
    if (timeout_ms < limits::kMinTransactionTimeoutMs || timeout_ms > limits::kMaxTransactionTimeoutMs) {
        return call.respond_with(KafkaError::invalid_transaction_timeout);
    }
    const InitTransactionsRequest request{
        fields.text("transactional_id"),
        random,
        static_cast<std::uint32_t>(timeout_ms),
        true,
        to_native_producer(fields.number("producer")),
        static_cast<std::uint32_t>(std::max<std::int64_t>(fields.number("epoch"), 0))};
    request_next_epoch(call, request);
}

void serve_add_partitions_to_txn(KafkaCall& call) {
    PartitionEntries& entries = hold_partition_entries(call);
    const auto conclude = [&call, &entries](KafkaError error) {
        fail_remaining(entries, error);
        respond_with_errors(call, entries);
    };
    if (!std::ranges::all_of(entries, &PartitionEntry::is_ok)) return conclude(KafkaError::operation_not_attempted);
    auto request = request_of_producer<AddToTransactionRequest>(call.request());
    for (const PartitionEntry& entry : entries) request.partitions.push_back({entry.topic, entry.partition});
    send_for_producer(call, request, [&call, conclude](const Reply& reply) {
        conclude(producer_request_error(call, reply.status()));
    });
}

void serve_add_offsets_to_txn(KafkaCall& call) {
    auto request = request_of_producer<AddToTransactionRequest>(call.request());
    request.groups.push_back({.group = call.request().text("group"), .is_classic = true});
    send_for_producer(call, request,
                      [&call](const Reply& reply) { call.respond_with(producer_request_error(call, reply.status())); });
}

void serve_end_txn(KafkaCall& call) {
    auto request = request_of_producer<EndTransactionRequest>(call.request());
    request.commit = call.request().flag("commit");
    request_next_epoch(call, request);
}

}  // namespace sedge::gateway::kafka
