// What a partition takes of version 2, and what its readers see of transactions.
#include "node/core/log/batch_walk.h"
#include "schema/batch/batch_assembly.h"
#include "tests/unit/core/support/three_nodes.h"

namespace sedge::node {
namespace {

using SeenValues = std::vector<std::string>;

Buffer transactional_values(const TransactionResponse& producer, const SeenValues& values, Codec codec = Codec::none) {
    BatchBuilder builder(codec);
    builder.set_producer(producer.producer_id, producer.epoch, 0);
    builder.set_transactional();
    for (const std::string& value : values) builder.add(1'000, std::nullopt, as_bytes(value));
    return builder.finish();
}

EndTransactionRequest ending_of(const TransactionResponse& producer, bool commit) {
    return {"id", producer.producer_id, producer.epoch, commit, {{"t", {}}}, {}, true};
}

FetchRequest fetch_with(std::optional<Isolation> isolation, std::uint64_t offset, bool plain = true,
                        std::uint32_t max_wait_ms = 0) {
    FetchRequest request = fetch_request("t", offset, max_wait_ms, plain);
    request.isolation = isolation;
    return request;
}

ListOffsetsRequest end_with(std::optional<Isolation> isolation, std::string_view topic = "t") {
    return {topic, {}, ListOffsetsRequest::At::end, 0, false, isolation};
}

// One node with the topic "t" and a transactional producer.
struct IsolationMesh : MeshShell {
    explicit IsolationMesh(std::size_t cache_bytes = 1U << 20U) : MeshShell(1, 0) {
        recent_bytes = cache_bytes;
        start(0);
        REQUIRE(until([&] { return error(ask(0, create_request("t"))) == ErrorCode::ok; }));
        producer = body_of<TransactionResponse>(ask_until_ok(InitTransactionsRequest{"id", 1}));
    }
    TestAnswer ask_until_ok(const RequestBody& request) {
        std::optional<TestAnswer> answer;
        REQUIRE(until([&] { return error(answer.emplace(ask(0, request))) == ErrorCode::ok; }, 500));
        return std::move(answer.value());
    }
    void write(const SeenValues& values) {
        REQUIRE(error(ask(0, batch_request("t"), transactional_values(producer, values))) == ErrorCode::ok);
    }
    void finish(bool commit) { producer = body_of<TransactionResponse>(ask_until_ok(ending_of(producer, commit))); }
    std::uint64_t listed_end(std::optional<Isolation> isolation) {
        return body_of<ListOffsetsResponse>(ask(0, end_with(isolation))).offset.value;
    }

    TransactionResponse producer;
};

}  // namespace

TEST_CASE("a committed fetch ends at an open transaction, and passes over an aborted one", "[broker_isolation]") {
    IsolationMesh mesh(GENERATE(0U, 1U << 20U));
    mesh.ask(0, plain_record("t", "before"));
    mesh.write({"a", "b"});
    mesh.ask(0, plain_record("t", "after"));
    const auto held = mesh.ask(0, fetch_with(Isolation::committed, 0));
    CHECK(values_of(held) == SeenValues{"before"});
    CHECK(body_of<FetchResponse>(held).stable_end == Offset{1});
    CHECK(values_of(mesh.ask(0, fetch_with(std::nullopt, 0))) == SeenValues{"before"});
    CHECK(values_of(mesh.ask(0, fetch_with(Isolation::uncommitted, 0))).size() == 4);
    CHECK(mesh.listed_end(Isolation::committed) == 1);
    CHECK(mesh.listed_end(Isolation::uncommitted) == 4);
    CHECK(body_of<TopicResponse>(mesh.ask(0, DescribeTopicRequest{"t"})).topic.partitions[0].stable_end == Offset{1});

    const auto at_stable_end = mesh.send(0, fetch_with(Isolation::committed, 1, true, 10'000));
    const auto beyond_it = mesh.send(0, fetch_with(std::nullopt, 2, true, 10'000));
    mesh.pass(20);
    REQUIRE(!mesh.take(at_stable_end));
    mesh.finish(false);
    mesh.pass(5);
    CHECK(values_of(mesh.take(at_stable_end).value()) == SeenValues{"after"});
    CHECK(values_of(mesh.take(beyond_it).value()) == SeenValues{"after"});

    for (int start = 0; start < 3; ++start) {
        std::vector<std::uint32_t> records;
        for_each_batch(
            mesh.ask_until_ok(fetch_with(Isolation::committed, 0, false)).body,
            [&](const BatchHeader& header, const SharedBytes&) { return records.push_back(header.records), true; });
        CHECK(records == std::vector<std::uint32_t>{1, 0, 1, 0});
        CHECK(values_of(mesh.ask(0, fetch_with(Isolation::uncommitted, 0))).size() == 4);
        mesh.kill(0);
        mesh.start(0);
    }
}

TEST_CASE("a reader of version 1 reaches the end of a log that ends with markers and aborts", "[broker_isolation]") {
    IsolationMesh mesh(GENERATE(0U, 1U << 20U));
    mesh.write({"a", "b"});
    mesh.finish(true);
    mesh.write({"aborted"});
    mesh.finish(false);
    CHECK(mesh.listed_end(std::nullopt) == 2);
    CHECK(mesh.listed_end(Isolation::committed) == 5);
    const auto batches = mesh.ask(0, fetch_with(std::nullopt, 0, false));
    CHECK(body_of<FetchResponse>(batches).high_watermark == Offset{2});
    CHECK(check_appended_batch(batches.body.at(0).view()).value().version == 1);
    CHECK(body_of<ErrorResponse>(mesh.ask(0, fetch_with(std::nullopt, 2, false))).next_offset == Offset{5});
    const auto nothing = mesh.ask(0, fetch_with(std::nullopt, 2));
    CHECK((values_of(nothing).empty() && body_of<FetchResponse>(nothing).end == Offset{2}));
    CHECK(body_of<FetchResponse>(mesh.ask(0, fetch_with(Isolation::committed, 2))).next_offset == Offset{5});

    const auto waiting = mesh.send(0, fetch_with(std::nullopt, 2, true, 10'000));
    mesh.write({"aborted"});
    mesh.finish(false);
    mesh.write({"c"});
    mesh.finish(true);
    mesh.pass(5);
    CHECK(values_of(mesh.take(waiting).value()) == SeenValues{"c"});
}

TEST_CASE("a plain fetch of version 1 says where to go on after many reads without a record", "[broker_isolation]") {
    IsolationMesh mesh;
    for (int i = 0; i < 40; ++i) {
        mesh.write({"aborted"});
        mesh.finish(false);
    }
    mesh.ask(0, plain_record("t", "last"));
    FetchRequest request = fetch_with(std::nullopt, 0);
    CHECK(values_of(mesh.ask(0, request)) == SeenValues{"last"});
    request.max_bytes = 1;
    request.offset = body_of<ErrorResponse>(mesh.ask(0, request)).next_offset.value();
    CHECK(values_of(mesh.ask(0, request)) == SeenValues{"last"});
}

TEST_CASE("a marker gets through on a full disk", "[broker_isolation]") {
    IsolationMesh mesh;
    mesh.write({"a"});
    mesh.set_full(0, true);
    for (const std::size_t size : {kLargeRecordBytes, std::size_t{30'000}, std::size_t{1}}) {
        const std::string value(size, 'v');
        REQUIRE(mesh.until([&] { return mesh.error(mesh.ask(0, plain_record("t", value))) == ErrorCode::disk_full; }));
    }
    mesh.finish(false);
    CHECK(mesh.listed_end(Isolation::committed) == mesh.listed_end(Isolation::uncommitted));
}

TEST_CASE("a partition rejects the batches of version 2 that only nodes or restores may write", "[broker_isolation]") {
    IsolationMesh mesh;
    ProduceRequest request = batch_request("t");
    const auto error_for = [&](const Buffer& batch) { return mesh.error(mesh.ask(0, request, batch)); };
    BatchHeader marker = read_batch_header(transactional_values(mesh.producer, {"a"})).value();
    marker.marker = Marker::commit;
    CHECK(error_for(emptied_batch(marker)) == ErrorCode::bad_request);
    CHECK(error_for(make_hole({}, 10, {})) == ErrorCode::bad_request);
    request.acks = Acks::leader;
    CHECK(error_for(transactional_values(mesh.producer, {"a"})) == ErrorCode::bad_request);
    request.at_offset = Offset{1ULL << 52U};
    CHECK(error_for(make_hole({}, 10, {})) == ErrorCode::bad_request);
    request.at_offset = Offset{};
    CHECK(error_for(make_hole({}, 10, {})) == ErrorCode::ok);
    CHECK(body_of<ProduceResponse>(mesh.ask(0, plain_record("t", "a"))).offset == Offset{10});
}

TEST_CASE("a compacted topic needs keys, and a topic may set its records' time", "[broker_isolation]") {
    IsolationMesh mesh;
    mesh.ask_until_ok(create_request("keys", 1, {{"cleanup", "compact"}}));
    CHECK(mesh.error(mesh.ask(0, plain_record("keys", "a"))) == ErrorCode::invalid_record);
    CHECK(mesh.error(mesh.ask(0, batch_request("keys"), make_batch({"a"}))) == ErrorCode::invalid_record);

    mesh.ask_until_ok(AlterTopicRequest{"t", {{"timestamps", "append"}}});
    ProduceRequest plain = plain_record("t", "a");
    plain.timestamp_ms = 5;
    const Buffer batch = make_batch({std::string(200, 'b')}, {7, 0, 0}, Codec::zstd);
    const std::uint64_t before_ms = mesh.now.wall_ms;
    const std::vector times{body_of<ProduceResponse>(mesh.ask(0, plain)).append_time_ms,
                            body_of<ProduceResponse>(mesh.ask(0, batch_request("t"), batch)).append_time_ms};
    CHECK(times[0] == before_ms);
    CHECK(body_of<ProduceResponse>(mesh.ask(0, batch_request("t"), batch)).duplicate);
    for (const auto isolation : {std::optional<Isolation>(), std::optional(Isolation::committed)}) {
        std::vector<std::uint64_t> read;
        for_each_batch(
            mesh.ask(0, fetch_with(isolation, 0, false)).body, [&](const BatchHeader& header, const SharedBytes& each) {
                CHECK(header.has_append_time == isolation.has_value());
                return for_each_record(
                           each.view(),
                           [&](Offset, const RecordView& record) { return read.push_back(record.timestamp_ms), true; })
                    .ok();
            });
        CHECK(read == times);
    }
}

TEST_CASE("fault 16: a new leader and its follower report no earlier end, and serve nothing aborted",
          "[broker_isolation]") {
    ThreeNodes mesh;
    const std::size_t old = mesh.leader("t").value(), other = (old + 1) % 3;
    std::optional<TestAnswer> answer;
    REQUIRE(mesh.until([&] {
        return mesh.error(answer.emplace(mesh.ask(other, InitTransactionsRequest{"id", 1}))) == ErrorCode::ok;
    }));
    TransactionResponse producer = body_of<TransactionResponse>(answer.value());
    for (const bool commit : {true, false}) {
        const Buffer batch = transactional_values(producer, {commit ? "committed" : "aborted"});
        REQUIRE(mesh.error(mesh.ask(old, batch_request("t"), batch)) == ErrorCode::ok);
        producer = body_of<TransactionResponse>(mesh.ask(old, ending_of(producer, commit)));
    }
    REQUIRE(mesh.error(mesh.ask(old, batch_request("t"), transactional_values(producer, {"open"}))) == ErrorCode::ok);
    REQUIRE(body_of<ListOffsetsResponse>(mesh.ask(old, end_with(Isolation::committed))).offset == Offset{4});
    mesh.kill(old);
    int listed = 0;
    REQUIRE(mesh.until([&] {
        const std::size_t node = (old + 1 + static_cast<std::size_t>(mesh.now.monotonic_ms % 2)) % 3;
        if (!mesh.leader("t")) return false;
        FetchRequest fetch = fetch_with(Isolation::committed, 0);
        fetch.any_replica = true;
        if (const auto read = mesh.ask(node, fetch); mesh.error(read) == ErrorCode::ok)
            for (const std::string& value : values_of(read)) REQUIRE(value == "committed");
        const auto end = mesh.ask(node, end_with(Isolation::committed));
        if (mesh.error(end) != ErrorCode::ok) return false;
        REQUIRE(body_of<ListOffsetsResponse>(end).offset == Offset{4});
        return ++listed == 20;
    }));
}

TEST_CASE("fault 16: a new leader with too few replicas in sync reports no earlier end", "[broker_isolation]") {
    ThreeNodes mesh;
    REQUIRE(mesh.error(mesh.ask(0, AlterTopicRequest{"t", {{"min_insync", "3"}}})) == ErrorCode::ok);
    mesh.pass(100);
    const std::size_t old = mesh.leader("t").value();
    REQUIRE(mesh.error(mesh.ask(old, plain_record("t", "acknowledged"))) == ErrorCode::ok);
    mesh.cut = {{old, (old + 1) % 3}, {old, (old + 2) % 3}};  // the followers never hear that it is committed
    mesh.kill(old);
    REQUIRE(mesh.until([&] { return mesh.in_sync(2); }));
    const std::size_t next = mesh.leader("t").value();
    REQUIRE(mesh.view(next, "t").value().high_watermark == Offset{0});
    CHECK(mesh.error(mesh.ask(next, end_with(std::nullopt))) == ErrorCode::not_enough_replicas);
    mesh.cut.clear();
    mesh.start(old);
    REQUIRE(mesh.until(
        [&] { return mesh.in_sync(3) && mesh.error(mesh.ask(next, end_with(std::nullopt))) == ErrorCode::ok; }));
    CHECK(body_of<ListOffsetsResponse>(mesh.ask(next, end_with(std::nullopt))).offset == Offset{1});
}

}  // namespace sedge::node
