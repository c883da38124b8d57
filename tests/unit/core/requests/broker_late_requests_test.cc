// Requests that arrive late, and transactions whose records are to be dropped, on three nodes.
#include "node/core/base/mesh_limits.h"
#include "node/core/requests/forwarding/forward_fence.h"
#include "node/core/requests/sender_order.h"
#include "schema/record_batch.h"
#include "tests/unit/core/support/three_nodes.h"

namespace sedge::node {
namespace {

ProduceRequest plain_record(std::string_view topic) {
    return {topic, PartitionIndex{}, Acks::all, false, {}, as_bytes("v"), {}, {}};
}

class LateMesh : public ThreeNodes {
  public:
    LateMesh() {
        REQUIRE(settle(CreateTopicRequest{"solo", 1, 1, {}}) == ErrorCode::ok);
        pass(100);
        while (!view(solo_at, "solo").value().is_kept) ++solo_at;
    }

    // The stamp of a request on a connection that is opened now.
    RequestStamp connect() {
        pass(2 * SenderOrder::kPromptMs);
        return {++connections_, 1, now.monotonic_ms};
    }
    // Asks a running node until the response is not one that passes by itself.
    TestAnswer response_to(const RequestBody& request, const RequestStamp& with = {}, ByteView batch = {}) {
        for (int tries = 0; tries < 200; ++tries) {
            stamp = with;
            TestAnswer answer = ask(runs(0) ? 0 : 1, request, batch);
            stamp = {};
            const bool is_fenced_batch = !batch.empty() && error(answer) == ErrorCode::transaction_pending;
            if (!is_retriable(error(answer)) || is_fenced_batch) return answer;
            pass(50);
        }
        throw std::runtime_error("the mesh does not settle");
    }
    ErrorCode settle(const RequestBody& request, const RequestStamp& with = {}, ByteView batch = {}) {
        return error(response_to(request, with, batch));
    }
    TransactionResponse init(bool keeps_epoch) {
        return body_of<TransactionResponse>(response_to(InitTransactionsRequest{"id", 1, 600'000, keeps_epoch}));
    }
    ErrorCode write(const TransactionResponse& producer, std::uint32_t sequence, const RequestStamp& with = {}) {
        BatchBuilder builder;
        builder.set_producer(producer.producer_id, producer.epoch, sequence);
        builder.set_transactional();
        builder.add(1'000, std::nullopt, as_bytes("v"));
        return settle(ProduceRequest{"t", PartitionIndex{}, Acks::all, false, {}, {}, {}, {}}, with, builder.finish());
    }
    void replace_leader(std::string_view topic) {
        const std::size_t old = leader(topic).value();
        kill(old);
        REQUIRE(until([&] { return leader(topic).has_value(); }));
    }
    Offset start_of_t() { return view(leader("t").value(), "t").value().start; }

    std::size_t solo_at = 0;

  private:
    std::uint64_t connections_ = 0;
};

AddToTransactionRequest add_t(const TransactionResponse& producer) {
    return {"id", producer.producer_id, producer.epoch, {{"t", {}}}};
}

EndTransactionRequest end_with(const TransactionResponse& producer, bool commit) {
    return {"id", producer.producer_id, producer.epoch, commit};
}

CommitOffsetsRequest classic_commit(std::uint64_t offset, Epoch epoch = {}) {
    return {"g", {}, 0, {{"t", {}, Offset{offset}, epoch}}, true, true};
}

// --- Forwarding ---

TEST_CASE("a forwarded request fails soon if its target restarts without being taken for dead", "[late_requests]") {
    LateMesh mesh;
    const std::size_t target = mesh.solo_at, via = (target + 1) % 3;
    REQUIRE(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::ok);
    mesh.node(target).is_stalled = true;
    const std::uint64_t request = mesh.send(via, plain_record("solo"));
    mesh.pass(10);
    mesh.kill(target, false);
    mesh.node(target).is_stalled = false;
    mesh.start(target);
    std::optional<TestAnswer> answer;
    REQUIRE(mesh.until([&] { return (answer = mesh.take(request)).has_value(); }, 3'000));
    CHECK(mesh.error(answer.value()) == ErrorCode::timed_out);
}

TEST_CASE("a forwarded long poll fails soon if its connection breaks, though the target lives", "[late_requests]") {
    LateMesh mesh;
    const std::size_t target = mesh.solo_at, via = (target + 1) % 3;
    FetchRequest fetch;
    fetch.topic = "solo";
    fetch.max_wait_ms = 20'000;
    const std::uint64_t request = mesh.send(via, fetch);
    mesh.pass(500);
    REQUIRE(!mesh.take(request));
    mesh.broker(via).on_peer_lost(mesh.now, NodeId{mesh.node(target).id}, LostConnections::bulk);
    std::optional<TestAnswer> answer;
    REQUIRE(mesh.until([&] { return (answer = mesh.take(request)).has_value(); }, 1'000));
    CHECK(is_retriable(mesh.error(answer.value())));
    CHECK(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::ok);
}

TEST_CASE("a forwarded request has no effect once its client was told to retry", "[late_requests]") {
    LateMesh mesh;
    const std::size_t target = mesh.solo_at, via = (target + 1) % 3;
    const bool knows_clock = GENERATE(false, true);
    if (knows_clock) REQUIRE(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::ok);
    mesh.paused.insert(target);
    CHECK(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::timed_out);
    mesh.paused.clear();
    REQUIRE(mesh.until([&] { return mesh.error(mesh.ask(via, ListOffsetsRequest{"solo", {}})) == ErrorCode::ok; }));
    CHECK(mesh.view(target, "solo").value().end == Offset{knows_clock ? 1U : 0U});
    CHECK(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::ok);
}

TEST_CASE("a forwarded request is fenced in a mesh that has just formed", "[late_requests]") {
    ThreeNodes mesh;
    REQUIRE(mesh.error(mesh.ask(0, CreateTopicRequest{"solo", 1, 1, {}})) == ErrorCode::ok);
    mesh.pass(100);
    std::size_t target = 0;
    while (!mesh.view(target, "solo").value().is_kept) ++target;
    const std::size_t via = (target + 1) % 3;
    mesh.paused.insert(target);
    CHECK(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::timed_out);
    mesh.paused.clear();
    mesh.pass(1'000);
    CHECK(mesh.view(target, "solo").value().end == Offset{});
}

TEST_CASE("a node whose target seems dead waits for the deadline before it says retry", "[late_requests]") {
    LateMesh mesh;
    const std::size_t target = mesh.solo_at, via = (target + 1) % 3;
    REQUIRE(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::ok);
    const std::uint64_t sent_ms = mesh.now.monotonic_ms;
    const std::uint64_t id = mesh.send(via, plain_record("solo"));
    mesh.kill(target);
    REQUIRE(mesh.until([&] { return mesh.take(id).has_value(); }));
    CHECK(mesh.now.monotonic_ms >= sent_ms + ForwardFence::kWindowMs);
    CHECK(mesh.now.monotonic_ms < sent_ms + mesh_limits::kForwardPatienceMs);
}

TEST_CASE("a link that is slower than the deadline allows gets a wider one", "[late_requests]") {
    LateMesh mesh;
    const std::size_t target = mesh.solo_at, via = (target + 1) % 3;
    REQUIRE(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::ok);
    mesh.forward_delay_ms = 3 * ForwardFence::kWindowMs / 2;
    CHECK(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::not_leader);
    CHECK(mesh.error(mesh.ask(via, plain_record("solo"))) == ErrorCode::ok);
    CHECK(mesh.view(target, "solo").value().end == Offset{2});
}

// --- Superseded requests ---

TEST_CASE("a late commit does not rewind its group, also at the next coordinator", "[late_requests]") {
    LateMesh mesh;
    RequestStamp first = mesh.connect();
    REQUIRE(mesh.settle(classic_commit(5), first) == ErrorCode::ok);
    REQUIRE(mesh.settle(classic_commit(100), mesh.connect()) == ErrorCode::ok);
    if (GENERATE(false, true)) mesh.replace_leader(kGroupsTopic);
    ++first.sequence;
    CHECK(mesh.settle(classic_commit(10), first) == ErrorCode::out_of_order_sequence);
    const TestAnswer described = mesh.response_to(DescribeGroupRequest{"g"});
    CHECK(body_of<DescribeGroupResponse>(described).offsets.at(0).offset == Offset{100});
    CHECK(mesh.settle(classic_commit(10), mesh.connect()) == ErrorCode::ok);
}

TEST_CASE("late requests of a producer do not touch its next transaction", "[late_requests]") {
    LateMesh mesh;
    const TransactionResponse producer = mesh.init(true);
    const RequestStamp old = mesh.connect();
    REQUIRE(mesh.settle(add_t(producer), old) == ErrorCode::ok);
    const RequestStamp present = mesh.connect();
    REQUIRE(mesh.settle(end_with(producer, false), present) == ErrorCode::ok);
    REQUIRE(mesh.settle(add_t(producer), present) == ErrorCode::ok);
    if (GENERATE(false, true)) mesh.replace_leader(GENERATE(as<std::string_view>(), kGroupsTopic, "t"));

    AddToTransactionRequest offsets{"id", producer.producer_id, producer.epoch};
    offsets.groups = {{"g", {}, 0, {{"t", {}, Offset{3}}}, true}};
    CHECK(mesh.settle(end_with(producer, false), old) == ErrorCode::out_of_order_sequence);
    CHECK(mesh.settle(end_with(producer, true), old) == ErrorCode::out_of_order_sequence);
    CHECK(mesh.settle(add_t(producer), old) == ErrorCode::out_of_order_sequence);
    CHECK(mesh.settle(offsets, old) == ErrorCode::out_of_order_sequence);
    CHECK(mesh.write(producer, 0, old) == ErrorCode::transaction_pending);

    const RequestStamp next = mesh.connect();
    CHECK(mesh.write(producer, 0, next) == ErrorCode::ok);
    CHECK(mesh.settle(offsets, next) == ErrorCode::ok);
    CHECK(mesh.settle(end_with(producer, true), next) == ErrorCode::ok);
    REQUIRE(mesh.settle(add_t(producer), next) == ErrorCode::ok);
    CHECK(mesh.write(producer, 1, next) == ErrorCode::ok);  // a commit fences no batch
}

TEST_CASE("a late init_transactions does not fence its own producer, and a busy one no successor", "[late_requests]") {
    LateMesh mesh;
    const auto init = [](std::uint64_t nonce) { return InitTransactionsRequest{"id", nonce, 60'000, true}; };
    const RequestStamp abandoned = mesh.connect(), present = mesh.connect();
    const auto producer = body_of<TransactionResponse>(mesh.response_to(init(1), present));
    CHECK(mesh.settle(init(2), abandoned) == ErrorCode::out_of_order_sequence);
    const RequestStamp successor = mesh.connect();
    mesh.pass(1'000);
    CHECK(mesh.settle(add_t(producer), present) == ErrorCode::ok);
    const auto next = body_of<TransactionResponse>(mesh.response_to(init(3), successor));
    CHECK(mesh.settle(add_t(next), successor) == ErrorCode::ok);
    CHECK(mesh.settle(add_t(producer), present) == ErrorCode::fenced);
}

TEST_CASE("an end that raises the epoch fences the transaction's late requests", "[late_requests]") {
    LateMesh mesh;
    const RequestStamp raising{.raises_epoch = true};
    const TransactionResponse first = mesh.init(true);
    REQUIRE(mesh.settle(add_t(first)) == ErrorCode::ok);
    REQUIRE(mesh.write(first, 0) == ErrorCode::ok);
    const auto second = body_of<TransactionResponse>(mesh.response_to(end_with(first, true), raising));
    CHECK(second.epoch == first.epoch + 1);
    REQUIRE(mesh.settle(add_t(second)) == ErrorCode::ok);
    CHECK(mesh.write(second, 0) == ErrorCode::ok);
    CHECK(body_of<TransactionResponse>(mesh.response_to(end_with(first, true), raising)).epoch == second.epoch);
    CHECK(mesh.settle(add_t(first)) == ErrorCode::fenced);
    CHECK(mesh.write(first, 1) == ErrorCode::stale_producer_epoch);
    const InitTransactionsRequest recovery{"id", 9, 60'000, true, first.producer_id, first.epoch};
    CHECK(body_of<TransactionResponse>(mesh.response_to(recovery)).epoch == second.epoch);
}

TEST_CASE("only Kafka's clients see the leader epoch that they have committed", "[late_requests]") {
    LateMesh mesh;
    const Epoch committed{kKafkaEpochBit | 3U};
    REQUIRE(mesh.settle(classic_commit(5, committed), mesh.connect()) == ErrorCode::ok);
    const auto epoch_for = [&mesh](const RequestStamp& stamp) {
        const TestAnswer described = mesh.response_to(DescribeGroupRequest{"g"}, stamp);
        return body_of<DescribeGroupResponse>(described).offsets.at(0).last_epoch;
    };
    CHECK(epoch_for(mesh.connect()) == committed);
    CHECK(epoch_for({}) == Epoch{});
}

// --- Dropped records ---

TEST_CASE("a transaction whose records are dropped does not commit", "[late_requests]") {
    LateMesh mesh;
    const bool keeps_epoch = GENERATE(false, true);
    const TransactionResponse producer = mesh.init(keeps_epoch);
    if (keeps_epoch) REQUIRE(mesh.settle(add_t(producer)) == ErrorCode::ok);
    REQUIRE(mesh.write(producer, 0) == ErrorCode::ok);
    SECTION("by retention") { REQUIRE(mesh.settle(AlterTopicRequest{"t", {{"retention", "1s"}}}) == ErrorCode::ok); }
    SECTION("by a purge") { REQUIRE(mesh.settle(PurgeRequest{"t", {}, Offset{1}}) == ErrorCode::ok); }
    REQUIRE(mesh.until([&] { return mesh.start_of_t() > Offset{}; }, 60'000));
    EndTransactionRequest commit = end_with(producer, true);
    if (!keeps_epoch) commit.partitions = {{"t", {}}};
    CHECK(mesh.settle(commit) == ErrorCode::transaction_aborted);
    CHECK(mesh.settle(end_with(producer, false)) == ErrorCode::ok);
}

TEST_CASE("a follower at its budget has the transaction aborted before it drops its records", "[late_requests]") {
    LateMesh mesh;
    const std::size_t follower = (mesh.leader("t").value() + 1) % 3;
    mesh.drops_oldest_when_full = true;
    mesh.kill(follower);
    mesh.start(follower);
    mesh.pass(5'000);
    REQUIRE(mesh.until([&] { return mesh.in_sync(3); }));
    const TransactionResponse producer = mesh.init(false);
    REQUIRE(mesh.write(producer, 0) == ErrorCode::ok);
    const auto own_log = [&] { return mesh.view(follower, "t").value(); };
    REQUIRE(mesh.until([&] { return own_log().high_watermark == Offset{1}; }));
    REQUIRE_FALSE(own_log().leads);

    // The node drops nothing before it has used half of its segment.
    const std::string large(900'000, 'x');
    ProduceRequest filler = plain_record("t");
    filler.value = as_bytes(large);
    for (int count = 0; count < 10; ++count) REQUIRE(mesh.settle(filler) == ErrorCode::ok);
    JournalRoom full{false, true};
    full.oldest = std::make_shared<const std::vector<LogPrefix>>(1, LogPrefix{own_log().id, Offset{1}});
    mesh.broker(follower).on_room(mesh.now, full);
    REQUIRE(mesh.until([&] { return own_log().start == Offset{1}; }));
    mesh.set_full(follower, false);
    EndTransactionRequest commit = end_with(producer, true);
    commit.partitions = {{"t", {}}};
    CHECK(mesh.settle(commit) == ErrorCode::transaction_aborted);
}

}  // namespace
}  // namespace sedge::node
