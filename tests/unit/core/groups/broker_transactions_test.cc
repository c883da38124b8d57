// The transaction coordinator, its markers and the leaders' reports, on three nodes.
#include "schema/record_batch.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

using Values = std::vector<std::string>;
const std::vector<NamedPartition> kBothPartitions{{"t", PartitionIndex{0}}, {"t", PartitionIndex{1}}};

// The topic "t" has two partitions with three replicas.
class TransactionMesh : public SecuredMesh {
  public:
    TransactionMesh() : SecuredMesh(3) { administer(CreateTopicRequest{"t", 2, 3, {}}); }

    // Asks a running node until the response is not one that passes by itself.
    TestAnswer settle(const RequestBody& request, ByteView batch = {}) {
        for (int tries = 0;; ++tries) {
            TestAnswer answer = ask(runs(0) ? 0 : 1, request, batch);
            const ErrorCode code = error(answer);
            if (!is_retriable(code) && code != ErrorCode::transaction_pending) return answer;
            REQUIRE(tries < 200);
            pass(50);
        }
    }
    TransactionResponse init(std::uint64_t nonce, bool keeps_epoch = false, std::uint32_t timeout_ms = 60'000) {
        return body_of<TransactionResponse>(settle(InitTransactionsRequest{"id", nonce, timeout_ms, keeps_epoch}));
    }
    void write(const TransactionResponse& producer, NamedPartition to, std::string_view value,
               std::uint32_t sequence = 0) {
        BatchBuilder builder;
        builder.set_producer(producer.producer_id, producer.epoch, sequence);
        builder.set_transactional();
        builder.add(1'000, std::nullopt, as_bytes(value));
        const ProduceRequest request{to.topic, to.partition, Acks::all, false, {}, {}, {}, {}};
        REQUIRE(to_string(error(settle(request, builder.finish()))) == "ok");
    }
    // The committed values, once no transaction is open in the partition.
    Values read(NamedPartition from) {
        FetchRequest request{from.topic, from.partition, {}};
        request.plain = true;
        request.isolation = Isolation::committed;
        FetchResponse response;
        REQUIRE(until(
            [&] {
                pass(20);
                response = body_of<FetchResponse>(settle(request));
                return response.stable_end == response.end;
            },
            500));
        Values values;
        for (const PlainRecord& each : response.records) values.emplace_back(as_text(each.value.value_or(Buffer{})));
        return values;
    }
    // Of the group "g"; 0 if there is none.
    std::uint64_t offset() {
        const TestAnswer answer = settle(DescribeGroupRequest{"g"});
        if (error(answer) == ErrorCode::unknown_group) return 0;
        const auto& offsets = body_of<DescribeGroupResponse>(answer).offsets;
        return offsets.empty() ? 0 : offsets.front().offset.value;
    }
    std::vector<TransactionInfo> list() {
        return body_of<ListTransactionsResponse>(settle(ListTransactionsRequest{})).transactions;
    }
    std::size_t coordinator() { return leader(kGroupsTopic).value_or(0); }
};

TransactionOffsets offsets_at(std::uint64_t offset) { return {"g", {}, 0, {{"t", {}, Offset{offset}}}}; }

EndTransactionRequest end_of(const TransactionResponse& producer, bool commit,
                             std::vector<NamedPartition> partitions = {}) {
    return {"id", producer.producer_id, producer.epoch, commit, std::move(partitions)};
}

AddToTransactionRequest add_of(const TransactionResponse& producer, std::vector<TransactionOffsets> groups = {}) {
    return {"id", producer.producer_id, producer.epoch, kBothPartitions, std::move(groups)};
}

TEST_CASE("a commit shows records and offsets, an abort neither, and a retry changes nothing",
          "[broker_transactions]") {
    TransactionMesh mesh;
    const TransactionResponse first = mesh.init(1);
    CHECK(mesh.init(1).epoch == first.epoch);
    for (const NamedPartition& each : kBothPartitions) mesh.write(first, each, "kept");
    EndTransactionRequest commit = end_of(first, true, {kBothPartitions[0], kBothPartitions[1], kBothPartitions[0]});
    commit.groups = {offsets_at(7)};
    const auto second = body_of<TransactionResponse>(mesh.settle(commit));
    CHECK(second.epoch == first.epoch + 1);
    mesh.write(second, kBothPartitions[0], "dropped");
    CHECK(body_of<TransactionResponse>(mesh.settle(commit)).epoch == second.epoch);
    CHECK(mesh.error(mesh.settle(end_of(first, false))) == ErrorCode::bad_request);

    EndTransactionRequest abort = end_of(second, false, kBothPartitions);
    abort.groups = {offsets_at(9)};
    mesh.administer(abort);
    CHECK(mesh.error(mesh.settle(end_of(second, true))) == ErrorCode::transaction_aborted);
    for (const NamedPartition& each : kBothPartitions) CHECK(mesh.read(each) == Values{"kept"});
    CHECK(mesh.offset() == 7);
    CHECK(mesh.list().empty());
}

TEST_CASE("a commit waits for one write of the coordinator, and for no marker", "[broker_transactions]") {
    TransactionMesh mesh;
    mesh.administer(CreateTopicRequest{"solo", 3, 1, {}});
    const TransactionResponse producer = mesh.init(1);
    const std::vector<NamedPartition> partitions{{"solo", {0}}, {"solo", {1}}, {"solo", {2}}};
    for (const NamedPartition& each : partitions) mesh.write(producer, each, "v");
    const std::size_t at = mesh.coordinator();
    const std::uint64_t end = mesh.view(at, kGroupsTopic).value_or(Broker::PartitionView{}).end.value;
    mesh.node(at).is_stalled = true;
    const std::uint64_t id = mesh.send(at, end_of(producer, true, partitions));
    mesh.pass(50);
    CHECK(!mesh.take(id));
    const auto markers = [&] {
        std::size_t count = 0;
        for (std::size_t i = 0; i < 9; ++i) count += mesh.log(i / 3, "solo", static_cast<std::uint32_t>(i % 3)).size();
        return count - partitions.size();
    };
    CHECK(markers() == 0);
    mesh.node(at).is_stalled = false;
    CHECK(mesh.error(mesh.await(id)) == ErrorCode::ok);
    CHECK(markers() == 0);
    CHECK(mesh.view(at, kGroupsTopic).value_or(Broker::PartitionView{}).end.value == end + 1);
    CHECK(mesh.until([&] { return markers() == partitions.size(); }));
}

TEST_CASE("a new producer fences its predecessor, whose batches are aborted", "[broker_transactions]") {
    const bool keeps_epoch = GENERATE(false, true);
    TransactionMesh mesh;
    const TransactionResponse zombie = mesh.init(1, keeps_epoch);
    if (keeps_epoch) mesh.administer(add_of(zombie));
    mesh.write(zombie, kBothPartitions[0], "before");
    const TransactionResponse successor = mesh.init(2, keeps_epoch);
    mesh.write(zombie, kBothPartitions[1], "after");
    CHECK(mesh.error(mesh.settle(end_of(zombie, true))) == ErrorCode::fenced);
    CHECK(mesh.error(mesh.settle(InitTransactionsRequest{"id", 3, 1'000, keeps_epoch, zombie.producer_id,
                                                         zombie.epoch})) == ErrorCode::fenced);
    for (const NamedPartition& each : kBothPartitions) CHECK(mesh.read(each).empty());
    mesh.administer(end_of(successor, true));
}

TEST_CASE("health names an open transaction, which then times out or is aborted", "[broker_transactions]") {
    const bool by_operator = GENERATE(false, true);
    TransactionMesh mesh;
    const TransactionResponse producer = mesh.init(1, false, by_operator ? 60'000 : 1'000);
    mesh.write(producer, kBothPartitions[1], "late");
    mesh.pass(300);
    REQUIRE(mesh.list().size() == 1);
    CHECK(mesh.list()[0].state == "open");
    CHECK(mesh.list()[0].partitions.at(0).partition.value == 1);
    if (by_operator) {
        std::vector<HealthProblem> problems;
        REQUIRE(mesh.until(
            [&] {
                mesh.pass(1'000);
                problems = mesh.broker(mesh.leader("t", 1).value_or(0)).health(mesh.now);
                return !problems.empty();
            },
            40));
        CHECK(problems[0].kind + " " + problems[0].subject == "transaction_open t/1");
        CHECK_THAT(problems[0].message,
                   Catch::Contains("'id' has been open for 30 s") && Catch::EndsWith("sedge transaction abort id"));
        mesh.administer(AbortTransactionRequest{"id"});
    }
    CHECK(mesh.read(kBothPartitions[1]).empty());
    CHECK_THAT(message_of(mesh.settle(end_of(producer, true, kBothPartitions))),
               Catch::Contains(by_operator ? "operator" : "time-out"));
    CHECK(body_of<TransactionResponse>(mesh.settle(end_of(producer, false))).epoch == producer.epoch + 1);
    CHECK(mesh.metric(mesh.coordinator(), "sedge_transactions_aborted_total") == 1);
}

TEST_CASE("offsets that a member does not own abort its transaction", "[broker_transactions]") {
    TransactionMesh mesh;
    const TransactionResponse producer = mesh.init(1);
    mesh.write(producer, kBothPartitions[0], "doubled");
    EndTransactionRequest commit = end_of(producer, true, kBothPartitions);
    commit.groups = {offsets_at(7)};
    commit.groups[0].member = "gone";
    CHECK(mesh.error(mesh.settle(commit)) == ErrorCode::transaction_aborted);
    CHECK(mesh.read(kBothPartitions[0]).empty());
    CHECK(mesh.offset() == 0);
}

TEST_CASE("in a kept epoch, offsets are pending and nothing of a timed-out transaction joins the next",
          "[broker_transactions]") {
    TransactionMesh mesh;
    const TransactionResponse producer = mesh.init(1, true, 1'000);
    mesh.administer(add_of(producer, {offsets_at(5)}));
    CHECK(body_of<DescribeGroupResponse>(mesh.settle(DescribeGroupRequest{"g"})).pending.size() == 1);
    mesh.write(producer, kBothPartitions[0], "timed out");
    CHECK(mesh.read(kBothPartitions[0]).empty());
    mesh.write(producer, kBothPartitions[0], "unaware", 1);
    CHECK(mesh.error(mesh.settle(add_of(producer))) == ErrorCode::transaction_aborted);
    CHECK(body_of<TransactionResponse>(mesh.settle(end_of(producer, false))).epoch == producer.epoch);
    CHECK(mesh.offset() == 0);

    CHECK(mesh.error(mesh.settle(add_of(producer, {offsets_at(6)}))) == ErrorCode::ok);
    mesh.write(producer, kBothPartitions[0], "kept", 2);
    mesh.administer(end_of(producer, true));
    CHECK(mesh.read(kBothPartitions[0]) == Values{"kept"});
    CHECK(mesh.offset() == 6);
    mesh.write(producer, kBothPartitions[0], "stray", 3);
    CHECK(mesh.read(kBothPartitions[0]) == Values{"kept"});
}

TEST_CASE("a writer of stray batches that never pauses is fenced, and readers go on", "[broker_transactions]") {
    TransactionMesh mesh;
    const bool keeps_epoch = GENERATE(false, true);
    const TransactionResponse producer = mesh.init(1, keeps_epoch);
    const NamedPartition& to = kBothPartitions[mesh.leader("t") == mesh.coordinator() ? 1 : 0];
    const std::size_t leader = mesh.leader("t", to.partition.value).value_or(0);
    REQUIRE(leader != mesh.coordinator());
    bool is_rejected = false;
    for (std::uint32_t sequence = 0; sequence < 15'000 && !is_rejected; ++sequence) {
        BatchBuilder builder;
        builder.set_producer(producer.producer_id, producer.epoch + (keeps_epoch ? 0 : 7), sequence);
        builder.set_transactional();
        builder.add(1'000, std::nullopt, as_bytes("stray"));
        const ProduceRequest request{to.topic, to.partition, Acks::all, false, {}, {}, {}, {}};
        is_rejected = mesh.error(mesh.ask(leader, request, builder.finish())) != ErrorCode::ok;
    }
    CHECK(is_rejected);
    CHECK(mesh.read(to).empty());
    CHECK(mesh.init(2).producer_id != producer.producer_id);
}

TEST_CASE("a commit completes without the topics that are gone or never were", "[broker_transactions]") {
    TransactionMesh mesh;
    mesh.administer(CreateTopicRequest{"gone", 1, 1, {}});
    const TransactionResponse producer = mesh.init(1);
    mesh.write(producer, {"gone", {}}, "v");
    mesh.write(producer, kBothPartitions[0], "kept");
    mesh.administer(DeleteTopicRequest{"gone"});
    EndTransactionRequest commit = end_of(producer, true, {{kGroupsTopic, {}}});
    CHECK(mesh.error(mesh.settle(commit)) == ErrorCode::invalid_topic_name);
    commit.partitions = {{"gone", {}}, {"never", {}}};
    for (std::uint32_t i = 0; commit.partitions.size() <= limits::kMaxTransactionPartitions; ++i)
        commit.partitions.push_back({"t", {i}});
    CHECK(mesh.error(mesh.settle(commit)) == ErrorCode::record_too_large);
    commit.partitions.pop_back();
    commit.wait = true;
    mesh.administer(commit);
    CHECK(mesh.list().empty());
    CHECK(mesh.read(kBothPartitions[0]) == Values{"kept"});
}

TEST_CASE("a transaction ends although the groups' topic was deleted", "[broker_transactions]") {
    TransactionMesh mesh;
    const TransactionResponse producer = mesh.init(1);
    mesh.write(producer, kBothPartitions[0], "orphan");
    mesh.administer(DeleteTopicRequest{kGroupsTopic});
    CHECK(mesh.read(kBothPartitions[0]).empty());
    CHECK(mesh.error(mesh.settle(end_of(producer, true, kBothPartitions))) == ErrorCode::unknown_transaction);
}

TEST_CASE("a user sees and aborts only the transactions that it may", "[broker_transactions]") {
    TransactionMesh mesh;
    const TransactionResponse producer = mesh.init(1);
    mesh.write(producer, kBothPartitions[0], "v");
    const Principal writer = mesh.add_user("w", {{Operation::write, ResourceKind::transaction, "i*"}});
    const Principal other = mesh.add_user("o", {{Operation::manage, ResourceKind::transaction, "other"}});
    mesh.pass(300);
    for (std::size_t at = 0; at < 3; ++at) {
        const auto seen = body_of<ListTransactionsResponse>(mesh.ask_as(writer, at, ListTransactionsRequest{}));
        CHECK(seen.transactions.at(0).partitions.empty());
        CHECK(
            body_of<ListTransactionsResponse>(mesh.ask_as(other, at, ListTransactionsRequest{})).transactions.empty());
    }
    CHECK_THAT(message_of(mesh.ask_as(writer, 0, AbortTransactionRequest{"id"})),
               Catch::EndsWith("`sedge acl allow w manage --transactional-id id`"));
    CHECK_THAT(message_of(mesh.ask_as(other, 0, InitTransactionsRequest{"Source: a b"})),
               Catch::EndsWith("`sedge acl allow o write --transactional-id 'Source*'`"));
    CHECK(mesh.error(mesh.ask_as(writer, 0, end_of(producer, true, kBothPartitions))) == ErrorCode::not_authorized);
    CHECK(mesh.error(mesh.ask_as(writer, 0, end_of(producer, false, kBothPartitions))) == ErrorCode::ok);
}

// The node loses what it has not synced. Each run kills it one step later, until the markers are complete before that.
TEST_CASE("fault 14: the coordinator dies at every step of a commit", "[broker_transactions]") {
    const bool keeps_epoch = GENERATE(false, true);
    std::set<bool> outcomes;
    for (std::uint64_t steps = 0, was_complete = 0; was_complete == 0; ++steps) {
        INFO("killed after " << steps << " steps");
        TransactionMesh mesh;
        const TransactionResponse producer = mesh.init(1, keeps_epoch);
        if (keeps_epoch) mesh.administer(add_of(producer, {offsets_at(7)}));
        for (const NamedPartition& each : kBothPartitions) mesh.write(producer, each, "v");
        EndTransactionRequest commit = end_of(producer, true);
        if (!keeps_epoch) commit.partitions = kBothPartitions;
        if (!keeps_epoch) commit.groups = {offsets_at(7)};
        const std::size_t victim = mesh.coordinator();
        const std::uint64_t id = mesh.send(victim, commit);
        mesh.pass(steps);
        const bool was_acknowledged = mesh.take(id).has_value();
        was_complete = was_acknowledged && mesh.metric(victim, "sedge_unfinished_transactions") == 0 ? 1 : 0;
        mesh.kill(victim);
        mesh.init(2, keeps_epoch);
        const bool is_committed = mesh.offset() == 7;
        CHECK((is_committed || !was_acknowledged));
        for (const NamedPartition& each : kBothPartitions)
            CHECK(mesh.read(each) == (is_committed ? Values{"v"} : Values{}));
        outcomes.insert(is_committed);
        REQUIRE(steps < 50);
    }
    CHECK(outcomes.size() == 2);
}

}  // namespace
}  // namespace sedge::node
