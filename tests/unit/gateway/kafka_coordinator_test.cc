// Kafka's requests for the coordinator: their stamps, the versions of KIP-890, and several keys in one request.
#include "schema/batch/crc32c.h"
#include "tests/unit/gateway/kafka_exchange.h"

namespace sedge::gateway::kafka {
namespace {

void write_transaction(KafkaWriter& out) {
    out.text("transactional_id", "id");
    out.number("producer", 5);
}

Buffer transactional_produce(int version, std::int64_t epoch, std::int64_t sequence) {
    Buffer batch = kafka_sample_batch();
    store_be(batch, 21, 2, 0x10);
    store_be(batch, 43, 8, 5);
    store_be(batch, 51, 2, epoch);
    store_be(batch, 53, 4, sequence);
    store_be(batch, 17, 4, crc32c(ByteView(batch).subspan(21)));
    return request_of(ApiKey::produce, version, [&batch](KafkaWriter& out) {
        out.text("transactional_id", "id");
        out.number("acks", -1);
        write_one_partition(out, [&batch](KafkaWriter& item) { item.bytes("records", batch); });
    });
}

KafkaError produce_outcome(const KafkaRig& rig, int version) {
    return error_of(first_partition(only_response(rig, api_of(ApiKey::produce), version)));
}

TEST_CASE("a producer's request counts as young only when it comes again after its rejection", "[kafka_coordinator]") {
    KafkaRig rig;
    rig.pass(5'000);
    const Buffer end = request_of(ApiKey::end_txn, 3, write_transaction);
    rig.send(end);
    rig.send(end);  // a copy that was in the socket already
    CHECK(rig.requests.at(0).stamp.sent_after_ms == 0);
    rig.respond(0, failing_with(ErrorCode::out_of_order_sequence));
    CHECK(error_of(only_response(rig, api_of(ApiKey::end_txn), 3)) == KafkaError::coordinator_load_in_progress);
    CHECK(rig.requests.at(0).stamp.sent_after_ms == 0);
    rig.respond(0, failing_with(ErrorCode::out_of_order_sequence));
    rig.pass(100);
    rig.send(end);
    CHECK(rig.requests.at(0).stamp.sent_after_ms == 5'000);
    CHECK(rig.requests.at(0).stamp.sequence == 3);
    CHECK_FALSE(rig.requests.at(0).stamp.raises_epoch);
}

TEST_CASE("a batch counts as young only when the rejected one comes again", "[kafka_coordinator]") {
    KafkaRig rig;
    const auto fenced = [](const RequestBody&) { return ProduceManyResponse{{{ErrorCode::transaction_pending}}}; };
    rig.pass(5'000);
    rig.send(transactional_produce(9, 0, 2));
    rig.respond(0, fenced);
    CHECK(produce_outcome(rig, 9) == KafkaError::not_enough_replicas);
    rig.send(transactional_produce(9, 0, 0));
    CHECK(rig.requests.at(0).stamp.sent_after_ms == 0);
    rig.respond(0, fenced);
    rig.send(transactional_produce(9, 0, 0));
    CHECK(rig.requests.at(0).stamp.sent_after_ms == 5'000);
}

TEST_CASE("a superseded commit closes its connection", "[kafka_coordinator]") {
    KafkaRig rig;
    rig.send(sample_request(api_of(ApiKey::offset_commit), 8));
    CHECK(rig.requests.at(0).stamp.is_ordered());
    rig.respond(0, failing_with(ErrorCode::out_of_order_sequence));
    const KafkaFields response = only_response(rig, api_of(ApiKey::offset_commit), 8);
    CHECK(error_of(first_partition(response)) == KafkaError::coordinator_not_available);
    CHECK(rig.session.has_ended());
}

TEST_CASE("transaction.version is announced", "[kafka_coordinator]") {
    KafkaRig rig;
    exchange(rig, ApiKey::api_versions, 3, [](KafkaWriter&) {});
    CHECK(as_text(rig.received).contains("transaction.version"));
}

TEST_CASE("Produce 12 adds a partition once in each epoch, and no batch overtakes the add", "[kafka_coordinator]") {
    KafkaRig rig;
    rig.send(transactional_produce(12, 0, 0));
    rig.send(transactional_produce(12, 0, 2));
    REQUIRE(rig.requests.size() == 1);
    CHECK(waiting<AddToTransactionRequest>(rig).partitions.size() == 1);
    rig.respond(0, failing_with(ErrorCode::not_leader));
    rig.pass(1'000);
    rig.respond(0);
    for (const std::uint32_t sequence : {0U, 2U}) {
        CHECK(read_batch_header(rig.requests.at(0).body).value().base_sequence == sequence);
        rig.respond(0);
    }

    rig.send(request_of(ApiKey::end_txn, 5, write_transaction));
    CHECK(rig.requests.at(0).stamp.raises_epoch);
    rig.received.clear();
    rig.respond(0, [](const RequestBody&) { return TransactionResponse{{5}, 1}; });
    CHECK(only_response(rig, api_of(ApiKey::end_txn), 5).number("epoch") == 1);

    rig.received.clear();
    rig.send(transactional_produce(12, 1, 0));
    CHECK(waiting<AddToTransactionRequest>(rig).epoch == 1);
    rig.respond(0, failing_with(ErrorCode::transaction_aborted));
    CHECK(rig.requests.empty());
    CHECK(produce_outcome(rig, 12) == KafkaError::transaction_abortable);
}

TEST_CASE("only the newer versions of EndTxn get TRANSACTION_ABORTABLE", "[kafka_coordinator]") {
    KafkaRig rig;
    const auto aborted = failing_with(ErrorCode::transaction_aborted);
    CHECK(error_of(exchange(rig, ApiKey::end_txn, 3, write_transaction, aborted)) ==
          KafkaError::invalid_producer_epoch);
    CHECK(error_of(exchange(rig, ApiKey::end_txn, 4, write_transaction, aborted)) == KafkaError::transaction_abortable);
}

TEST_CASE("FindCoordinator 4 names this node for each key, unless the coordinator is silent", "[kafka_coordinator]") {
    KafkaRig rig;
    const bool is_silent = GENERATE(false, true);
    const auto write = [](KafkaWriter& out) {
        out.array("keys", std::array{"g", "h"}, [](KafkaWriter& item, const char* key) { item.text("key", key); });
    };
    const auto node = [is_silent](const RequestBody& request) {
        const bool fails = is_silent && std::holds_alternative<ListTransactionsRequest>(request);
        return fails ? failing_with(ErrorCode::timed_out)(request) : plausible_reply(request);
    };
    const auto found = exchange(rig, ApiKey::find_coordinator, 4, write, node).items("coordinators");
    REQUIRE(found.size() == 2);
    CHECK(found[1].text("key") == "h");
    CHECK(found[1].number("port") == (is_silent ? -1 : 9092));
    CHECK(error_of(found[1]) == (is_silent ? KafkaError::coordinator_not_available : KafkaError::none));
}

TEST_CASE("OffsetFetch 8 has each group's offsets, with the leader epochs that were committed", "[kafka_coordinator]") {
    KafkaRig rig;
    rig.send(request_of(ApiKey::offset_commit, 8, [](KafkaWriter& out) {
        out.text("group", "g");
        write_one_partition(out, [](KafkaWriter& item) { item.number("leader_epoch", 0); });
    }));
    const Epoch stored = waiting<CommitOffsetsRequest>(rig).offsets.at(0).last_epoch;
    rig.respond(0);

    const auto write = [](KafkaWriter& out) {
        out.array("groups", std::array{"g", "native", "g"}, [](KafkaWriter& item, const char* name) {
            item.text("group", name);
            write_one_partition(item, [](KafkaWriter&) {});
        });
    };
    const auto node = [stored](const RequestBody& request) {
        const bool is_native = std::get<DescribeGroupRequest>(request).group == "native";
        return DescribeGroupResponse{{}, {{"t", {}, Offset{is_native ? 2U : 1U}, is_native ? Epoch{4} : stored}}};
    };
    const auto groups = exchange(rig, ApiKey::offset_fetch, 8, write, node).items("groups");
    REQUIRE(groups.size() == 3);
    CHECK(first_partition(groups[0]).number("leader_epoch") == 0);
    CHECK(first_partition(groups[1]).number("offset") == 2);
    CHECK(first_partition(groups[1]).number("leader_epoch") == -1);
    CHECK(error_of(groups[2]) == KafkaError::invalid_request);
}

}  // namespace
}  // namespace sedge::gateway::kafka
