// Compaction inside brokers: when it runs, what it waits for, and what replicas make of it.
#include "node/core/log/catalogue.h"
#include "node/core/log/replica_log.h"
#include "node/core/log/replica_role.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

using Offsets = std::vector<std::uint64_t>;

// A compacted topic "t" with a replica on every node.
struct CompactedMesh : MeshShell {
    explicit CompactedMesh(std::uint32_t nodes, std::string_view key = "compaction_lag", std::string_view value = "0")
        : MeshShell(nodes) {
        const CreateTopicRequest request{"t", 1, nodes, {{"cleanup", "compact"}, {key, value}}};
        REQUIRE(until([&] { return error(ask(0, request)) == ErrorCode::ok; }));
        if (nodes > 1) REQUIRE(until([&] { return in_sync() == nodes; }));
        leading = leader("t").value_or(0);
        following = (leading + 1) % nodes;
    }
    std::size_t in_sync() { return leader("t") ? view(*leader("t"), "t")->isr.size() : 0; }
    // By the node's own knowledge, so that it serves fetches itself.
    bool is_in_sync(std::size_t i) {
        const auto own = view(i, "t").value();
        return std::ranges::count(own.isr, std::pair(node(i).id, own.log)) == 1;
    }
    const Partition& partition(std::size_t i) { return *broker(i).catalogue().find("t")->partitions[0]; }
    void put(std::string_view key, std::optional<std::string_view> value) {
        ProduceRequest request = plain_record("t", value.value_or(""));
        request.key = as_bytes(key);
        if (!value) request.value.reset();
        REQUIRE(error(ask(leading, request)) == ErrorCode::ok);
    }
    CompactResponse compact() {
        CompactResponse last;
        REQUIRE(until([&] { return (last = body_of<CompactResponse>(ask(leading, CompactRequest{"t"}))).done; }, 20));
        return last;
    }
    // Of the records that the node serves.
    Offsets offsets(std::size_t i) {
        REQUIRE(until([&] { return partition(i).high_watermark == partition(leading).end; }));
        Offsets found;
        for (Offset next = partition(i).start; next < partition(i).end;) {
            FetchRequest request = fetch_request("t", next.value);
            request.any_replica = true;
            request.isolation = Isolation::committed;
            const TestAnswer answer = ask(i, request);
            for (const PlainRecord& each : body_of<FetchResponse>(answer).records) found.push_back(each.offset.value);
            next = body_of<FetchResponse>(answer).next_offset.value();
        }
        return found;
    }
    void skip_time(std::uint64_t time_ms) {
        now.monotonic_ms += time_ms;
        now.wall_ms += time_ms;
        pass(50);
    }
    double metric(std::string_view name) {
        return std::ranges::find(metrics = broker(leading).metrics(), name, &Metric::name)->value;
    }

    std::size_t leading = 0, following = 0;
    std::vector<Metric> metrics;
};

}  // namespace

TEST_CASE("a pass begins when the log has doubled, and an idle log gets none", "[broker_compaction]") {
    CompactedMesh mesh(1);
    const std::string value(20'000, 'v');
    const auto passes_after = [&](int records) {
        for (int i = 0; i < records; ++i) mesh.put(std::to_string(i % 10), value);
        mesh.skip_time(10'000);
        mesh.pass(200);
        return mesh.metric("sedge_compaction_passes_total");
    };
    CHECK(passes_after(2) == 0);
    CHECK(passes_after(20) == 1);
    CHECK(passes_after(6) == 1);
    CHECK(passes_after(6) == 2);
    mesh.skip_time(30 * 86'400'000ULL);
    CHECK(passes_after(0) == 2);
    CHECK(mesh.offsets(0).size() == 10);
    CHECK(mesh.partition(0).retention.bytes() == Approx(200'000).epsilon(0.01));
}

TEST_CASE("a tombstone stays for its time after the first pass, also through a restart", "[broker_compaction]") {
    CompactedMesh mesh(1, "tombstone_retention", "1h");
    mesh.put("a", "1");
    mesh.put("a", std::nullopt);
    mesh.put("b", std::nullopt);
    mesh.skip_time(1'800'000);
    mesh.compact();
    mesh.skip_time(3'500'000);
    for (int i = 0; i < 2; ++i) {  // the second start has only the checkpoint
        mesh.kill(0);
        mesh.start(0);
        mesh.pass(50);
    }
    mesh.compact();
    CHECK(mesh.offsets(0) == Offsets{1, 2});
    mesh.skip_time(200'000);
    mesh.compact();
    CHECK(mesh.offsets(0) == Offsets{2});  // the last record stays
}

TEST_CASE("records that are younger than the lag stay, and so do old ones without a key", "[broker_compaction]") {
    CompactedMesh mesh(1, "compaction_lag", "1m");
    REQUIRE(mesh.error(mesh.ask(0, AlterTopicRequest{"t", {{"cleanup", "delete"}}})) == ErrorCode::ok);
    CHECK(mesh.error(mesh.ask(0, CompactRequest{"t"})) == ErrorCode::invalid_config);
    for (int i = 0; i < 2; ++i) REQUIRE(mesh.error(mesh.ask(0, plain_record("t", "no key"))) == ErrorCode::ok);
    REQUIRE(mesh.error(mesh.ask(0, AlterTopicRequest{"t", {{"cleanup", "compact"}}})) == ErrorCode::ok);
    for (const std::uint64_t pause_ms : {70'000U, 1'000U}) {
        mesh.put("a", "1");
        mesh.put("a", "2");
        mesh.skip_time(pause_ms);
    }
    CHECK_THAT(mesh.compact().reason, Catch::Contains("offset 4 on are younger than compaction_lag"));
    CHECK(mesh.offsets(0) == Offsets{0, 1, 3, 4, 5});
}

TEST_CASE("damage in a log without replicas does not stop compaction", "[broker_compaction]") {
    CompactedMesh mesh(1);
    for (const char* key : {"a", "b", "a"}) mesh.put(key, "1");
    mesh.node(0).damaged.emplace(mesh.partition(0).id, 1);
    mesh.compact();
    CHECK(std::ranges::count(mesh.node(0).remarks, "damaged_records_dropped", &Remark::event) == 1);
    CHECK(mesh.error(mesh.ask(0, fetch_request("t", 1))) == ErrorCode::damaged);
    CHECK(values_of(mesh.ask(0, fetch_request("t", 2))).size() == 1);
}

TEST_CASE("a follower continues inside a merged batch, unless it has missed a tombstone", "[broker_compaction]") {
    const bool loses_tombstone = GENERATE(false, true);
    CompactedMesh mesh(3, "tombstone_retention", loses_tombstone ? "0" : "1d");
    mesh.put("deleted", "1");
    mesh.put("old", "1");
    mesh.pass(100);
    const LogId log = mesh.partition(mesh.following).log->id;
    mesh.kill(mesh.following);
    mesh.put("deleted", std::nullopt);
    mesh.put("new", "1");
    REQUIRE(mesh.until([&] { return mesh.partition(mesh.leading).role->leader().followers.size() == 1; }));
    mesh.compact();
    mesh.start(mesh.following);
    REQUIRE(mesh.until([&] { return mesh.in_sync() == 3 && mesh.is_in_sync(mesh.following); }));
    CHECK((mesh.partition(mesh.following).log->id != log) == loses_tombstone);
    CHECK(mesh.offsets(mesh.following) == (loses_tombstone ? Offsets{1, 3} : Offsets{0, 1, 2, 3}));
}

TEST_CASE("a replica whose copy is damaged is filled again", "[broker_compaction]") {
    CompactedMesh mesh(3);
    for (const char* key : {"a", "b", "a"}) mesh.put(key, "1");
    mesh.compact();
    const std::size_t victim = GENERATE(true, false) ? mesh.leading : mesh.following;
    const LogId log = mesh.partition(victim).log->id;
    mesh.node(victim).damaged.emplace(PartitionId{mesh.partition(victim).compacted->copy, {}}, 0);
    FetchRequest request = fetch_request("t", 1);
    request.any_replica = true;
    CHECK(mesh.error(mesh.ask(victim, request)) == ErrorCode::not_leader);
    REQUIRE(mesh.until([&] { return mesh.partition(victim).log->id != log && mesh.is_in_sync(victim); }));
    CHECK(mesh.offsets(victim) == Offsets{1, 2});
}
