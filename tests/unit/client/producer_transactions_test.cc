// What a transactional producer sends and reports. The coordinator's side is in tests/cluster.
#include <catch2/catch.hpp>
#include <optional>

#include "client/group_consumer.h"
#include "client/net/connection.h"
#include "client/produce/transaction_state.h"
#include "client/producer.h"
#include "tests/unit/client/fake_broker.h"

namespace sedge {
namespace {

using EndTexts = std::vector<std::string>;

struct Transacting {
    test::FakeBroker broker;
    std::optional<Producer> producer;

    // Nothing but a commit or a flush lets a batch leave before it is full.
    Transacting() {
        broker.add_topic("t", 2);
        producer.emplace(
            to(broker, test::kLongMs),
            ProducerOptions{.linger_ms = 10 * test::kLongMs, .batch_bytes = 1'024, .transactional_id = "id"});
    }

    Status send(std::uint32_t partition, const std::string& value = "v") {
        return producer->send({.topic = "t", .value = as_bytes(value), .partition = PartitionIndex{partition}});
    }

    void begin_and_send(std::uint32_t partition) {
        REQUIRE(producer->begin_transaction(test::kLongMs).ok());
        REQUIRE(send(partition).ok());
    }

    TransactionResult commit() { return producer->commit_transaction(test::kLongMs); }

    void refuse_ends(ErrorCode code, int count) {
        broker.refusal = code;
        broker.refuse_ends = count;
    }
};

TEST_CASE_METHOD(Transacting, "each transaction has its own epoch and partitions", "[producer_transactions]") {
    begin_and_send(0);
    REQUIRE(producer->flush(test::kLongMs).ok());
    REQUIRE((send(0).ok() && send(1).ok()));
    CHECK(commit().is_committed());
    REQUIRE(producer->begin_transaction().ok());
    CHECK(commit().is_committed());  // empty
    begin_and_send(0);
    CHECK(commit().is_committed());

    CHECK(broker.ends() == EndTexts{"commit 0 t/0 t/1", "commit 1 t/0"});
    std::vector<std::pair<std::uint32_t, std::uint32_t>> epochs_and_sequences;
    for (const BatchHeader& header : broker.headers("t")) {
        CHECK((header.is_transactional && header.producer_id == test::FakeBroker::kTransactionalProducer));
        epochs_and_sequences.emplace_back(header.producer_epoch, header.base_sequence);
    }
    CHECK(epochs_and_sequences == decltype(epochs_and_sequences){{0, 0}, {0, 1}, {1, 0}});
}

TEST_CASE_METHOD(Transacting, "calls in the wrong order are refused", "[producer_transactions]") {
    CHECK(send(0).code == ErrorCode::bad_request);
    CHECK(commit().outcome == TransactionOutcome::aborted);
    begin_and_send(0);
    CHECK(producer->begin_transaction().code == ErrorCode::bad_request);
    CHECK(commit().is_committed());
    CHECK(send(0).code == ErrorCode::bad_request);
    CHECK_FALSE(commit().is_committed());
    CHECK(broker.values("t").size() == 1);

    for (const ProducerOptions& wrong : {ProducerOptions{}, ProducerOptions{.transactional_id = "a\nb"},
                                         ProducerOptions{.acks = Acks::leader, .transactional_id = "a"},
                                         ProducerOptions{.transactional_id = "a", .transaction_timeout_ms = 1}})
        CHECK(Producer(to(broker), wrong).begin_transaction().code == ErrorCode::invalid_config);
}

TEST_CASE_METHOD(Transacting, "retried batches are stored once before the commit", "[producer_transactions]") {
    broker.refusal = ErrorCode::not_leader;
    broker.refuse_produces = 2;
    broker.unconfirmed_produces = 3;
    REQUIRE(producer->begin_transaction().ok());
    std::vector<std::string> values;
    for (int i = 0; i < 300; ++i) REQUIRE(send(0, values.emplace_back("record " + std::to_string(i))).ok());
    CHECK(commit().is_committed());
    CHECK(broker.values("t") == values);
    CHECK(broker.headers("t").back().producer_epoch == 0);
}

TEST_CASE_METHOD(Transacting, "a failed record aborts, and the next transaction works", "[producer_transactions]") {
    begin_and_send(0);
    REQUIRE(producer->flush(test::kLongMs).ok());
    ErrorCode cause = ErrorCode::unknown_partition;
    SECTION("send() refuses it") { CHECK(send(2).code == cause); }
    SECTION("the node refuses it") {
        broker.refusal = cause = ErrorCode::invalid_record;
        broker.refuse_produces = 1;
        for (int i = 0; i < 300; ++i) (void)send(0);
    }
    SECTION("the partition has lost the producer's state") {
        cause = ErrorCode::unknown_producer;
        broker.forget_producers();
        for (int i = 0; i < 300; ++i) (void)send(0);
    }
    const TransactionResult result = commit();
    CHECK(result.outcome == TransactionOutcome::aborted);
    CHECK(result.cause.code == cause);
    CHECK(producer->stats().accepted == producer->stats().acknowledged + producer->stats().failed);
    CHECK(broker.values("t").size() == 1);  // none was renumbered
    begin_and_send(0);
    CHECK(commit().is_committed());
    CHECK(broker.ends() == EndTexts{"abort 0 t/0", "commit 1 t/0"});
}

TEST_CASE_METHOD(Transacting, "an abort does not wait for batches in flight", "[producer_transactions]") {
    broker.ignore_produces = 1;
    REQUIRE(producer->begin_transaction().ok());
    auto delivery = producer->submit({.topic = "t", .value = as_bytes("v"), .partition = PartitionIndex{1}});
    CHECK(producer->commit_transaction(20).outcome == TransactionOutcome::unknown);
    const std::uint64_t until_ms = Connection::now_ms() + test::kLongMs;
    while (broker.ignore_produces > 0 && Connection::now_ms() < until_ms) std::this_thread::yield();
    const TransactionResult result = producer->abort_transaction(test::kLongMs);
    CHECK((result.outcome == TransactionOutcome::aborted && result.cause.ok()));
    CHECK(delivery.get().status.code == ErrorCode::transaction_aborted);
    begin_and_send(1);
    CHECK(commit().is_committed());
    CHECK(broker.ends() == EndTexts{"abort 0 t/1", "commit 1 t/1"});
}

TEST_CASE_METHOD(Transacting, "a commit is repeated until its result is known", "[producer_transactions]") {
    begin_and_send(0);
    refuse_ends(ErrorCode::unconfirmed, 1'000'000);
    const std::uint64_t until_ms = Connection::now_ms() + test::kLongMs;
    while (broker.ends().size() < 2 && Connection::now_ms() < until_ms)
        REQUIRE(producer->commit_transaction(10).outcome == TransactionOutcome::unknown);
    CHECK(producer->abort_transaction(10).outcome == TransactionOutcome::unknown);
    CHECK_FALSE(producer->begin_transaction().ok());
    broker.stop();
    broker.refuse_ends = 0;
    broker.start();
    CHECK(producer->abort_transaction(test::kLongMs).is_committed());
    CHECK(broker.ends() == EndTexts(broker.ends().size(), "commit 0 t/0"));
}

TEST_CASE_METHOD(Transacting, "a commit that is only rejected can be aborted", "[producer_transactions]") {
    begin_and_send(0);
    refuse_ends(GENERATE(ErrorCode::busy, ErrorCode::disk_full, ErrorCode::not_enough_replicas), 1'000'000);
    const std::uint64_t until_ms = Connection::now_ms() + test::kLongMs;
    while (broker.ends().size() < 2 && Connection::now_ms() < until_ms)
        REQUIRE(producer->commit_transaction(10).outcome == TransactionOutcome::unknown);
    TransactionOutcome outcome = TransactionOutcome::unknown;
    while (outcome == TransactionOutcome::unknown && Connection::now_ms() < until_ms)
        outcome = producer->abort_transaction(10).outcome;
    CHECK(outcome == TransactionOutcome::aborted);
    broker.refuse_ends = 0;
    begin_and_send(1);
    CHECK(commit().is_committed());
    const EndTexts ends = broker.ends();
    CHECK(EndTexts(ends.end() - 2, ends.end()) == EndTexts{"abort 0 t/0", "commit 1 t/1"});
}

TEST_CASE("an abort waits for the response to the commit in flight", "[producer_transactions]") {
    TransactionState state({"id", 1}, false);
    state.on_registered({ProducerId{5}, 0});
    REQUIRE((state.begin().ok() && state.add_partition({"t", PartitionIndex{0}}).ok()));
    state.commit({});
    REQUIRE(state.next_request(0).has_value());
    state.abort({});
    CHECK(state.take_result().outcome == TransactionOutcome::unknown);

    SECTION("it is stored") {
        const TransactionResponse next{ProducerId{5}, 1};
        state.on_response(0, {}, true, &next);
        CHECK(state.take_result().is_committed());
    }
    SECTION("it is rejected") {
        state.on_response(0, {ErrorCode::busy, "why"}, true, nullptr);
        const auto request = state.next_request(0);
        CHECK((request && !request->commit));
        CHECK(state.take_result().outcome == TransactionOutcome::aborted);
    }
    SECTION("it may be stored, whatever the next attempt is told") {
        state.on_response(0, {ErrorCode::timed_out, "why"}, true, nullptr);
        REQUIRE(state.next_request(1'000).has_value());
        state.on_response(1'000, {ErrorCode::busy, "why"}, true, nullptr);
        const auto request = state.next_request(2'000);
        CHECK((request && request->commit));
    }
}

TEST_CASE_METHOD(Transacting, "a producer goes on after the mesh's abort, but not once it is fenced",
                 "[producer_transactions]") {
    begin_and_send(0);
    refuse_ends(ErrorCode::transaction_aborted, 1);
    TransactionResult result = commit();
    CHECK((result.outcome == TransactionOutcome::aborted && result.cause.code == ErrorCode::transaction_aborted));

    begin_and_send(0);
    refuse_ends(ErrorCode::fenced, 1);
    result = commit();
    CHECK((result.outcome == TransactionOutcome::fenced && !result.maybe_committed));
    CHECK(producer->begin_transaction().code == ErrorCode::fenced);
    CHECK(send(0).code == ErrorCode::fenced);
    producer.reset();
    CHECK(broker.ends() == EndTexts{"commit 0 t/0", "abort 0 t/0", "commit 1 t/0"});
}

TEST_CASE_METHOD(Transacting, "the destructor aborts", "[producer_transactions]") {
    begin_and_send(0);
    REQUIRE(producer->flush(test::kLongMs).ok());
    producer.reset();
    CHECK(broker.ends() == EndTexts{"abort 0 t/0"});
}

TEST_CASE_METHOD(Transacting, "a commit carries the group's offsets, and an abort rewinds the member",
                 "[producer_transactions]") {
    broker.add_topic("in", 1);
    broker.append("in", {"a", "b"});
    GroupConsumer ordinary(to(broker), "other", {"in"});
    CHECK(producer->begin_transaction(ordinary).code == ErrorCode::invalid_config);

    GroupConsumer consumer(to(broker), "g", {"in"}, {.transactional = true});
    const auto copy = [&] {
        REQUIRE(producer->begin_transaction(consumer).ok());
        const Records records = consumer.poll(test::kLongMs);
        REQUIRE(records.size() == 2);
        for (const auto& record : records) REQUIRE(send(0, std::string(as_text(*record.value))).ok());
    };
    copy();
    refuse_ends(ErrorCode::transaction_aborted, 1);
    CHECK(commit().outcome == TransactionOutcome::aborted);
    copy();
    CHECK(commit().is_committed());
    REQUIRE(producer->begin_transaction(consumer).ok());
    CHECK(consumer.poll(0).empty());
    CHECK(commit().is_committed());
    CHECK(broker.ends() == EndTexts{"commit 0 t/0 g:in/0@2", "abort 0 t/0", "commit 1 t/0 g:in/0@2"});
}

TEST_CASE("after a lost response, only the coordinator can call a commit aborted", "[producer_transactions]") {
    TransactionState state({"id", 1}, false);
    std::uint64_t now_ms = 0;
    const auto respond = [&](bool expects_commit, ErrorCode code) {
        now_ms += 1'000;
        const auto request = state.next_request(now_ms);
        REQUIRE((request && request->commit == expects_commit));
        const TransactionResponse next{ProducerId{5}, 1};
        state.on_response(now_ms, {code, "why"}, true, code == ErrorCode::ok ? &next : nullptr);
    };
    state.on_registered({ProducerId{5}, 0});
    REQUIRE((state.begin().ok() && state.add_partition({"t", PartitionIndex{0}}).ok()));
    state.commit({});
    respond(true, ErrorCode::unconfirmed);

    SECTION("fenced") {
        respond(true, ErrorCode::fenced);
        const TransactionResult result = state.take_result();
        CHECK((result.outcome == TransactionOutcome::fenced && result.maybe_committed));
    }
    SECTION("aborted") {
        respond(true, ErrorCode::transaction_aborted);
        CHECK(state.take_result().outcome == TransactionOutcome::aborted);
        CHECK(state.begin().code == ErrorCode::timed_out);
        respond(false, ErrorCode::ok);
        CHECK(state.begin().ok());
    }
    SECTION("refused for another reason") {
        respond(true, ErrorCode::not_authorized);
        CHECK(state.take_result().outcome == TransactionOutcome::unknown);
        respond(false, ErrorCode::not_authorized);  // for its partitions
        respond(false, ErrorCode::ok);
        const TransactionResult result = state.take_result();
        CHECK((result.outcome == TransactionOutcome::aborted && result.cause.code == ErrorCode::not_authorized));
    }
}

}  // namespace
}  // namespace sedge
