// produce_many and fetch_many, on one node and through a mesh.
#include <set>

#include "node/core/requests/many/part_batches.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {
namespace {

Buffer part_batch(std::size_t value_bytes = 10) {
    BatchBuilder builder;
    builder.add(1'000, std::nullopt, as_bytes(std::string(value_bytes, 'v')));
    return builder.finish();
}

// One batch for each of these partitions.
struct ManyProduce {
    explicit ManyProduce(const std::vector<NamedPartition>& partitions, std::size_t value_bytes = 10) {
        const Buffer batch = part_batch(value_bytes);
        for (const auto& [topic, partition] : partitions) {
            request.partitions.push_back({topic, partition, static_cast<std::uint32_t>(batch.size())});
            body.insert(body.end(), batch.begin(), batch.end());
        }
    }
    ProduceManyRequest request;
    Buffer body;
};

std::vector<NamedPartition> first_partitions(std::uint32_t count, std::string_view topic = "t") {
    std::vector<NamedPartition> partitions;
    partitions.reserve(count);
    for (std::uint32_t i = 0; i < count; ++i) partitions.push_back({topic, {i}});
    return partitions;
}

FetchManyRequest many_fetch(const std::vector<NamedPartition>& partitions, std::uint32_t max_wait_ms = 0) {
    FetchManyRequest request;
    for (const auto& [topic, partition] : partitions) request.partitions.push_back({topic, partition});
    request.max_wait_ms = max_wait_ms;
    return request;
}

std::vector<ProducedPart> produced_parts(const TestAnswer& answer) {
    return body_of<ProduceManyResponse>(answer).partitions;
}

// Checks that the body is exactly the parts' batches.
std::vector<FetchedPart> fetched_parts(const std::optional<TestAnswer>& answer) {
    REQUIRE(answer);
    const TestAnswer given = answer.value_or(TestAnswer{});
    std::size_t in_parts = 0, in_frames = 0;
    for (const FetchedPart& part : body_of<FetchManyResponse>(given).partitions) in_parts += part.size;
    for (const SharedBytes& frame : given.body) in_frames += frame.size();
    CHECK(in_parts == in_frames);
    CHECK(given.body.size() < limits::kMaxFramesPerMessage);
    return body_of<FetchManyResponse>(given).partitions;
}

double gauge_of(Broker& broker, std::string_view name) {
    for (const Metric& each : broker.metrics())
        if (each.name == name) return each.value;
    return -1;
}

BrokerOptions with_cache(bool has_cache) {
    BrokerOptions options;
    if (!has_cache) options.recent_bytes = 0;
    return options;
}

// Topic "t" has 30 partitions with one replica each, spread over three nodes.
struct SpreadMesh : SecuredMesh {
    SpreadMesh() : SecuredMesh(3) {
        administer(CreateTopicRequest{"t", 30, 1, {}});
        REQUIRE(until([&] { return view(1, "t") && view(2, "t"); }));
        pass(50);
    }
    std::uint32_t kept_by(std::size_t at) {
        std::uint32_t partition = 0;
        while (!view(at, "t", partition).value_or(Broker::PartitionView{}).is_kept) ++partition;
        return partition;
    }
    double waiting() {
        return metric(0, "sedge_waiting_fetches") + metric(1, "sedge_waiting_fetches") +
               metric(2, "sedge_waiting_fetches");
    }
};

TEST_CASE("pipelined produce_many requests keep their order and share one write", "[many]") {
    BrokerShell shell;
    shell.ask(create_request("t", 3));
    const ManyProduce produce({{"t", {0}}, {"t", {2}}, {"missing", {0}}, {"t", {0}}, {"t", {3}}});
    const std::uint64_t first = shell.send("c", produce.request, produce.body);
    const std::uint64_t second = shell.send("c", produce.request, produce.body, true);
    shell.turn();
    CHECK(shell.queued.size() == 1);
    CHECK(shell.answers.empty());
    shell.settle();
    for (const std::uint64_t id : {first, second}) {
        const std::uint64_t before = id - first;
        const auto parts = produced_parts(shell.take(id).value_or(TestAnswer{}));
        REQUIRE(parts.size() == 5);
        CHECK(parts[0].offset.value == 2 * before);
        CHECK(parts[1].offset.value == before);
        CHECK(parts[2].error == ErrorCode::unknown_topic);
        CHECK(parts[3].offset.value == 2 * before + 1);
        CHECK(parts[3].copies == 1);
        CHECK(parts[4].error == ErrorCode::unknown_partition);
    }
    CHECK(gauge_of(shell.broker(), "sedge_reply_bytes") == 0);
}

TEST_CASE("a produce_many whose body does not match its parts stores nothing", "[many]") {
    BrokerShell shell;
    shell.ask(create_request("t", 2));
    ManyProduce produce(first_partitions(2));
    produce.body.resize(GENERATE(true, false) ? produce.body.size() + 1 : produce.body.size() - 1);
    CHECK(shell.error_of(produce.request, produce.body) == ErrorCode::bad_request);
    produce.request.acks = Acks::none;
    shell.send("c", produce.request, produce.body);
    shell.settle();
    CHECK(shell.answers.empty());
    CHECK(fetched_parts(shell.ask(many_fetch(first_partitions(2))))[0].end == Offset{0});
}

TEST_CASE("batches share their frame only while little else of it stays in memory", "[many]") {
    SharingCredit credit;
    for (int i = 0; i < 1'000; ++i) credit.on_message(1'001'000, 1'000'000, 1'000'000);
    CHECK(credit.may_share());
    credit.on_message(8'000'000, 5'000, 5'000);
    std::uint64_t copied_bytes = 0;
    for (; !credit.may_share(); copied_bytes += 5'000) credit.on_message(8'000'000, 0, 5'000);
    CHECK(copied_bytes > BrokerOptions().recent_bytes);
}

TEST_CASE("fetch_many keeps to its bytes, and no partition starves", "[many]") {
    BrokerShell shell(with_cache(GENERATE(true, false)));
    shell.ask(create_request("t", 8));
    const ManyProduce produce(first_partitions(8), 1'000);
    for (int i = 0; i < 4; ++i) shell.ask(produce.request, produce.body);
    const std::uint32_t batch_bytes = produce.request.partitions[0].size;
    FetchManyRequest fetch = many_fetch(first_partitions(8));
    const std::uint32_t batches = GENERATE(0U, 6U);
    fetch.max_bytes = batches * batch_bytes + 1;
    std::set<std::size_t> served;
    for (int round = 0; round < 100; ++round) {
        const auto parts = fetched_parts(shell.ask(fetch));
        std::uint32_t bytes = 0;
        for (std::size_t i = 0; i < parts.size(); ++i) {
            REQUIRE(parts[i].high_watermark == Offset{4});
            bytes += parts[i].size;
            if (parts[i].size != 0) served.insert(i);
        }
        REQUIRE(bytes == std::max(batches, 1U) * batch_bytes);
    }
    CHECK(served.size() == 8);
    CHECK(gauge_of(shell.broker(), "sedge_reply_bytes") == 0);
}

TEST_CASE("the batches of many partitions fit the frames of one message", "[many]") {
    BrokerShell shell(with_cache(GENERATE(true, false)));
    shell.ask(create_request("t", 150));
    const ManyProduce produce(first_partitions(150), 5'000);
    shell.ask(produce.request, produce.body);
    for (const FetchedPart& part : fetched_parts(shell.ask(many_fetch(first_partitions(150))))) REQUIRE(part.size != 0);
}

TEST_CASE("a fetch_many waits once for all its partitions", "[many]") {
    BrokerShell shell;
    shell.ask(create_request("t", 1'000));
    const std::uint64_t id = shell.send("c", many_fetch(first_partitions(1'000), 5'000));
    shell.pass(4'999);
    CHECK(shell.answers.empty());
    CHECK(gauge_of(shell.broker(), "sedge_waiting_fetches") == 1);
    ErrorCode error = ErrorCode::ok;
    bool has_records = false;
    SECTION("until its deadline") { shell.pass(1); }
    SECTION("until records are durable") {
        const ManyProduce produce({{"t", {500}}});
        shell.ask(produce.request, produce.body);
        has_records = true;
    }
    SECTION("until the topic is deleted") {
        shell.ask(DeleteTopicRequest{"t"});
        error = ErrorCode::unknown_topic;
    }
    SECTION("until the node stops") {
        shell.broker().begin_shutdown(shell.now);
        shell.settle();
    }
    const FetchedPart part = fetched_parts(shell.take(id))[500];
    CHECK(part.error == error);
    CHECK((part.size != 0) == has_records);
    CHECK(gauge_of(shell.broker(), "sedge_waiting_fetches") == 0);
}

TEST_CASE("an error in one part ends the wait of a fetch_many", "[many]") {
    BrokerShell shell;
    shell.ask(create_request("t", 2));
    FetchManyRequest fetch = many_fetch(first_partitions(2), 5'000);
    fetch.partitions[1].offset = Offset{7};
    const auto parts = fetched_parts(shell.ask(fetch));
    CHECK(parts[0].error == ErrorCode::ok);
    CHECK(parts[1].error == ErrorCode::offset_out_of_range);
    CHECK(parts[1].next_offset == Offset{0});
}

TEST_CASE("a committed fetch_many waits behind an open transaction", "[many]") {
    BrokerShell shell;
    shell.ask(create_request("t"));
    shell.pass(2'000);
    shell.settle();
    BatchBuilder builder;
    builder.set_producer(ProducerId{7}, 0, 0);
    builder.set_transactional();
    builder.add(1'000, std::nullopt, as_bytes("open"));
    const Buffer batch = builder.finish();
    FetchManyRequest fetch = many_fetch(first_partitions(1), 50);
    const std::uint64_t committed = shell.send("c", fetch);
    fetch.isolation = Isolation::uncommitted;
    const std::uint64_t uncommitted = shell.send("c", fetch);
    const ProduceManyRequest produce{{{"t", {0}, static_cast<std::uint32_t>(batch.size())}}};
    REQUIRE(produced_parts(shell.ask(produce, batch))[0].error == ErrorCode::ok);
    CHECK(fetched_parts(shell.take(uncommitted))[0].size == batch.size());
    CHECK(!shell.take(committed));
    shell.pass(50);
    const FetchedPart part = fetched_parts(shell.take(committed))[0];
    CHECK(part.size == 0);
    CHECK(part.stable_end == Offset{0});
    CHECK(part.high_watermark == Offset{1});
}

TEST_CASE("a client that does not read is limited in bytes and in waiting parts", "[many]") {
    BrokerOptions options = with_cache(GENERATE(true, false));
    options.max_reply_bytes_per_connection = 200'000;
    BrokerShell shell(options);
    shell.ask(create_request("t", 4));
    const ManyProduce produce(first_partitions(4), 20'000);
    shell.ask(produce.request, produce.body);
    shell.takes_answers = false;
    for (int i = 0; i < 50; ++i) shell.send("greedy", many_fetch(first_partitions(4)));
    shell.settle();
    CHECK(shell.answers.size() == 50);
    CHECK(gauge_of(shell.broker(), "sedge_reply_bytes") < 300'000);

    FetchManyRequest wide;
    wide.partitions.resize(limits::kMaxPartsPerRequest, {"t", {0}, Offset{1}});
    wide.max_wait_ms = 1'000;
    shell.send("c", wide);
    shell.send("c", wide);
    CHECK(shell.error_of(wide) == ErrorCode::busy);
}

TEST_CASE("one node serves the parts that others lead, and leaves no wait behind there", "[many]") {
    SpreadMesh mesh;
    const ManyProduce produce(first_partitions(30));
    for (const ProducedPart& part : produced_parts(mesh.ask(0, produce.request, produce.body)))
        REQUIRE(part.error == ErrorCode::ok);
    FetchManyRequest fetch = many_fetch(first_partitions(30), 30'000);
    for (const FetchedPart& part : fetched_parts(mesh.ask(0, fetch))) REQUIRE(part.size != 0);

    for (FetchPart& part : fetch.partitions) part.offset = Offset{1};
    for (std::size_t round = 0; round < 6; ++round) {
        const std::uint64_t id = mesh.send(0, fetch);
        mesh.pass(20);
        CHECK(mesh.waiting() == 3);
        const std::uint32_t busy = mesh.kept_by(round % 3);
        const ManyProduce one({{"t", {busy}}});
        mesh.ask(1, one.request, one.body);
        const auto parts = fetched_parts(mesh.await(id, 20));
        CHECK(parts[busy].size != 0);
        fetch.partitions[busy].offset = parts[busy].high_watermark;
        CHECK(mesh.waiting() == 0);
    }
}

TEST_CASE("a part is not forwarded to a leader that the client reaches itself", "[many]") {
    SpreadMesh mesh;
    const bool reaches_leaders = GENERATE(true, false);
    ManyProduce produce({{"t", {mesh.kept_by(0)}}, {"t", {mesh.kept_by(1)}}});
    FetchManyRequest fetch = many_fetch({{"t", {mesh.kept_by(0)}}, {"t", {mesh.kept_by(1)}}});
    produce.request.direct_label = fetch.direct_label = reaches_leaders ? kFeatureLevelLabel : "on no node";
    const auto stored = produced_parts(mesh.ask(0, produce.request, produce.body));
    const auto read = fetched_parts(mesh.ask(0, fetch));
    CHECK((stored[0].error == ErrorCode::ok && read[0].size != 0));
    CHECK(stored[1].error == (reaches_leaders ? ErrorCode::not_leader : ErrorCode::ok));
    CHECK(read[1].error == stored[1].error);
}

TEST_CASE("a dead leader fails only its own parts", "[many]") {
    SpreadMesh mesh;
    const std::uint32_t lost = mesh.kept_by(2), kept = mesh.kept_by(1);
    const std::uint64_t id = mesh.send(0, many_fetch(first_partitions(30), 60'000));
    mesh.pass(20);
    mesh.kill(2);
    const auto parts = fetched_parts(mesh.await(id));
    CHECK(parts[lost].error == ErrorCode::timed_out);
    CHECK(parts[kept].error == ErrorCode::ok);
    mesh.pass(5'000);  // until the node counts as dead
    const ManyProduce produce(first_partitions(30));
    const auto stored = produced_parts(mesh.ask(0, produce.request, produce.body));
    CHECK(stored[lost].error == ErrorCode::not_leader);
    CHECK(stored[kept].error == ErrorCode::ok);
}

TEST_CASE("each part needs its own permission, until the response leaves", "[many]") {
    SpreadMesh mesh;
    mesh.administer(CreateTopicRequest{"secret", 1, 1, {}});
    const Principal user =
        mesh.add_user("u", {{Operation::read, ResourceKind::topic, "t"}, {Operation::write, ResourceKind::topic, "t"}});
    mesh.principal = user;
    const ManyProduce produce({{"secret", {0}}, {"t", {0}}});
    const auto stored = produced_parts(mesh.ask(0, produce.request, produce.body));
    CHECK(stored[0].error == ErrorCode::not_authorized);
    CHECK(stored[1].error == ErrorCode::ok);
    const auto read = fetched_parts(mesh.ask(0, many_fetch({{"secret", {0}}, {"t", {0}}})));
    CHECK(read[0].error == ErrorCode::not_authorized);
    CHECK(read[0].topic_id == TopicId{});
    CHECK(read[1].size != 0);

    FetchManyRequest fetch = many_fetch(first_partitions(30), 60'000);
    fetch.partitions[0].offset = Offset{1};
    const std::uint64_t id = mesh.send(0, fetch);
    mesh.pass(20);
    mesh.administer(RemovePermissionRequest{"u", Operation::read, ResourceKind::topic, "t"});
    for (const FetchedPart& part : fetched_parts(mesh.await(id, 20))) REQUIRE(part.error == ErrorCode::not_authorized);
    CHECK(mesh.waiting() == 0);
}

}  // namespace
}  // namespace sedge::node
