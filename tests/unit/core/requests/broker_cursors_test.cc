// The receiving side of links inside brokers: compare-and-append, and cursors through all that happens to a log.
#include <array>
#include <map>
#include <string>
#include <vector>

#include "node/core/base/random.h"
#include "node/core/links/link_board.h"
#include "node/core/log/catalogue.h"
#include "tests/sim/cursor_bugs.h"
#include "tests/unit/core/support/copied_batches.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;
using sim::CursorBug;

namespace {

using CopyConfig = std::vector<std::pair<std::string_view, std::string_view>>;

// A mesh whose topic "t" receives copies.
struct HubMesh : MeshShell {
    explicit HubMesh(std::uint32_t nodes, std::uint32_t replicas, CopyConfig config = {}, CursorBug planted = {})
        : MeshShell(nodes), bug(planted) {
        on_wire = [planted](const Buffer& frame) { return sim::frame_at_peer(planted, frame); };
        pass(nodes == 1 ? 100 : 2'500);  // for the voters and the feature level
        const CreateTopicRequest request{"t", 1, replicas, std::move(config)};
        REQUIRE(until([&] { return error(ask(0, request)) == ErrorCode::ok; }));
        if (replicas > 1) wait_for_isr(replicas);
    }
    void wait_for_isr(std::size_t size) {
        REQUIRE(until([&] { return leader("t") && view(*leader("t"), "t")->isr.size() == size; }));
    }
    std::size_t leading() { return leader("t").value_or(0); }
    const Partition& partition(std::size_t i) { return *broker(i).catalogue().find("t")->partitions[0]; }
    TestAnswer copy(const Buffer& batch) { return ask(leading(), batch_request("t"), batch); }
    ErrorCode copy_error(const Buffer& batch) { return error(copy(batch)); }
    bool is_duplicate(const Buffer& batch) { return body_of<ProduceResponse>(copy(batch)).duplicate; }
    std::vector<OriginInfo> cursors(std::size_t at, std::string_view mesh_id = {}, std::string_view topic = {}) {
        return body_of<OriginCursorsResponse>(ask(at, OriginCursorsRequest{"t", {}, mesh_id, topic})).origins;
    }
    // In the node's own log, committed or not.
    std::uint64_t next_at(std::size_t i, std::string_view mesh_id = "site") {
        const OriginTable* table = partition(i).origins.get();
        const auto* position = table == nullptr ? nullptr : table->find(step_over(0, 1, mesh_id));
        return position == nullptr ? 0 : position->cursor.next.value;
    }
    void restart(std::size_t i) {
        if (runs(i)) kill(i);
        for (auto& write : node(i).stored) {
            for (JournalEntry& entry : std::exchange(write, {})) {
                if (auto kept = sim::entry_at_restart(bug, std::move(entry))) write.push_back(std::move(*kept));
            }
        }
        start(i);
    }
    void compact() {
        REQUIRE(until([&] { return body_of<CompactResponse>(ask(leading(), CompactRequest{"t"})).done; }, 20));
    }
    std::size_t count_problems(std::string_view kind) {
        const auto health = body_of<ClusterHealthResponse>(ask(0, ClusterHealthRequest{}));
        return static_cast<std::size_t>(std::ranges::count(health.problems, kind, &HealthProblem::kind));
    }

    CursorBug bug;
};

// Senders that pipeline, repeat and abandon batches, against a hub whose nodes die, lose their disks and are cut off.
class CopyingRun {
  public:
    CopyingRun(std::uint64_t seed, CursorBug bug) : hub_(3, 3, {}, bug), random_(seed) {}

    // False if the hub has stored a record twice or out of order, or has skipped one.
    bool is_exactly_once() {
        for (int round = 0; round < 14 && is_in_order_; ++round) {
            for (int i = 0; i < 12; ++i) {
                send_some(kSites.at(static_cast<std::size_t>(random_.below(round % 4 == 0 ? kSites.size() : 1))));
                hub_.pass(random_.below(4));
            }
            disturb();
            read_committed();
        }
        for (const std::string_view site : kSites) is_in_order_ = is_in_order_ && read_cursor(site) == stored_[site];
        return is_in_order_;
    }

  private:
    static constexpr std::array<std::string_view, 3> kSites{"busy", "quiet", "rare"};

    // From where any sender of this site was at some time, mostly from the furthest.
    void send_some(std::string_view site) {
        std::uint64_t from = random_.chance(25) ? random_.below(sent_[site] + 1) : sent_[site];
        for (std::uint64_t batches = 1 + random_.below(4); batches > 0; --batches) {
            const std::uint64_t to = from + 1 + random_.below(3);
            hub_.send(hub_.leading(), batch_request("t"), copied_batch(step_over(std::exchange(from, to), to, site)));
        }
        sent_[site] = std::max(sent_[site], from);
    }

    void disturb() {
        const std::size_t leading = hub_.leading();
        const std::size_t victim = random_.chance(60) ? leading : static_cast<std::size_t>(random_.below(3));
        switch (random_.below(4)) {
            case 0:  // the leader takes batches that it will have to truncate
                for (std::size_t i = 0; i < 3; ++i) hub_.cut.insert({{leading, i}, {i, leading}});
                send_some(kSites[0]);
                REQUIRE(hub_.until([&] { return hub_.leading() != leading; }));
                hub_.cut.clear();
                break;
            case 1:  // a replica begins behind all batches
                read_committed();
                REQUIRE(hub_.error(hub_.ask(hub_.leading(), PurgeRequest{"t", {}, read_to_})) == ErrorCode::ok);
                hub_.kill(victim);
                hub_.wipe(victim);
                hub_.start(victim);
                break;
            default:  // the second start replays only the first one's checkpoint
                for (std::uint64_t starts = 1 + random_.below(2); starts > 0; --starts, hub_.pass(5))
                    hub_.restart(victim);
        }
        wait_for_voters();
    }

    // Otherwise the next fault could take the majority.
    void wait_for_voters() {
        const auto all_vote = [this] {
            hub_.pass(100);
            if (!has_settled()) return false;
            const TestAnswer answer = hub_.ask(hub_.leading(), ClusterInfoRequest{});
            const auto& info = body_of<ClusterInfoResponse>(answer);
            return info.next_voters.empty() && std::ranges::count(info.nodes, true, &NodeInfo::voter) == 3;
        };
        REQUIRE(hub_.until(all_vote, 600));
    }

    bool has_settled() {
        const auto leading = hub_.leader("t");
        if (!leading) return false;
        const auto isr = hub_.view(*leading, "t")->isr;
        for (std::size_t i = 0; i < 3; ++i) {
            const auto own = hub_.view(i, "t");
            if (!own || std::ranges::count(isr, std::pair(hub_.node(i).id, own->log)) == 0) return false;
            if (hub_.partition(i).high_watermark != hub_.partition(*leading).end) return false;
        }
        return true;
    }

    std::uint64_t read_cursor(std::string_view site) {
        std::vector<OriginInfo> found;
        REQUIRE(hub_.until([&] {
            const TestAnswer answer = hub_.ask(hub_.leading(), OriginCursorsRequest{"t", {}, site});
            if (hub_.error(answer) == ErrorCode::ok) found = body_of<OriginCursorsResponse>(answer).origins;
            return hub_.error(answer) == ErrorCode::ok;
        }));
        return found.empty() ? 0 : found.front().cursor.next.value;
    }

    // Checks the new records, and has the senders go on from the cursors.
    void read_committed() {
        REQUIRE(hub_.until([this] { return has_settled(); }, 60'000));
        for (const auto& [base, batch] : hub_.log(hub_.leading(), "t")) {
            const BatchHeader header = read_batch_header(batch).value();
            if (header.base_offset < read_to_) continue;
            const RecordOrigin first = read_origins(header, batch).value().at(header.base_offset);
            std::uint64_t& next = stored_[*std::ranges::find(kSites, first.mesh_id)];
            is_in_order_ = is_in_order_ && first.offset.value == next;
            next += header.count;
            read_to_ = header.end_offset();
        }
        for (const std::string_view site : kSites) sent_[site] = read_cursor(site);
    }

    HubMesh hub_;
    Random random_;
    std::map<std::string_view, std::uint64_t> sent_, stored_;
    Offset read_to_;
    bool is_in_order_ = true;
};

}  // namespace

TEST_CASE("a copy is appended only where its cursor stands, and a repeat is acknowledged", "[broker_cursors]") {
    HubMesh hub(1, 1);
    CHECK(hub.copy_error(copied_batch(step_over(2, 4))) == ErrorCode::out_of_order_sequence);
    std::vector<std::uint64_t> pipelined;
    for (std::uint64_t from = 0; from < 20; from += 2)
        pipelined.push_back(hub.send(0, batch_request("t"), copied_batch(step_over(from, from + 2))));
    hub.pass(5);
    for (const std::uint64_t id : pipelined) CHECK_FALSE(body_of<ProduceResponse>(hub.take(id).value()).duplicate);
    CHECK(hub.is_duplicate(copied_batch(step_over(0, 2))));
    CHECK(hub.is_duplicate(copied_batch(step_over(3, 20))));
    CHECK(hub.copy_error(copied_batch(step_over(19, 21))) == ErrorCode::out_of_order_sequence);
    CHECK(hub.copy_error(copied_batch(step_over(21, 22))) == ErrorCode::out_of_order_sequence);
    CHECK(hub.partition(0).end == Offset{20});

    SECTION("another mesh, and a source topic that was created anew, have their own cursors") {
        CursorStep anew = step_over(0, 1);
        anew.topic_id = TopicId{{8}};
        CHECK_FALSE(hub.is_duplicate(copied_batch(anew)));
        CHECK_FALSE(hub.is_duplicate(copied_batch(step_over(0, 3, "other"))));
        CHECK(hub.cursors(0).size() == 3);
        CHECK(hub.cursors(0, "site", "s").size() == 2);
        CHECK(hub.cursors(0, "site", "another").empty());
        CHECK(hub.cursors(0, "other") ==
              std::vector<OriginInfo>{{"other", "s", TopicId{{7}}, {}, {Offset{3}, Epoch{1}}, Offset{21}}});
    }
    SECTION("a source that has lost its newest records reuses their offsets in a later epoch") {
        CursorStep back = step_over(20, 16);
        back.to.last_epoch = Epoch{2};
        CHECK_FALSE(hub.is_duplicate(copied_batch(back, Offset{15})));
        CHECK(hub.is_duplicate(copied_batch(step_over(16, 18))));
        CHECK(hub.next_at(0) == 16);
    }
}

TEST_CASE("a bad copy is rejected, and moves no cursor", "[broker_cursors]") {
    HubMesh hub(1, 1, {{"max_batch_bytes", "1024"}, {"timestamps", "append"}});
    const std::string own_id(32, 'e');
    CHECK(hub.copy_error(copied_batch(step_over(0, 1, own_id))) == ErrorCode::bad_request);
    CHECK(hub.copy_error(empty_copy({{}, {own_id}, step_over(0, 1)})) == ErrorCode::bad_request);
    CHECK(hub.copy_error(copied_batch(step_over(0, 1, "a\nb"))) == ErrorCode::corrupt_batch);
    CHECK(hub.copy_error(empty_copy({{}, {}, step_over(5, 5)})) == ErrorCode::corrupt_batch);
    CHECK(hub.copy_error(copied_batch(step_over(0, 90))) == ErrorCode::record_too_large);
    ProduceRequest unsafe = batch_request("t");
    unsafe.acks = Acks::leader;
    CHECK(HubMesh::error(hub.ask(0, unsafe, copied_batch(step_over(0, 1)))) == ErrorCode::bad_request);
    CHECK(hub.partition(0).origins == nullptr);

    const Buffer largest = copied_batch(step_over(0, 68));
    REQUIRE(largest.size() > 1'024);
    CHECK(hub.copy_error(largest) == ErrorCode::ok);
    CHECK(body_of<FetchResponse>(hub.ask(0, fetch_request("t", 0))).records.at(0).timestamp_ms == 1'000);
}

TEST_CASE("a partition takes a limited number of origins", "[broker_cursors]") {
    HubMesh hub(1, 1);
    for (std::size_t i = 0; i < limits::kMaxOriginsPerPartition; ++i)
        hub.send(0, batch_request("t"), empty_copy({{}, {}, step_over(0, 1, std::to_string(i))}));
    hub.pass(5);
    hub.restart(0);
    REQUIRE(hub.cursors(0).size() == limits::kMaxOriginsPerPartition);
    CHECK(hub.copy_error(copied_batch(step_over(0, 1))) == ErrorCode::invalid_config);
    CHECK(hub.copy_error(copied_batch(step_over(1, 2, "0"))) == ErrorCode::ok);
}

TEST_CASE("a gap is kept with the cursor, and is a problem for an hour", "[broker_cursors]") {
    HubMesh hub(1, 1);
    CursorStep step = step_over(0, 10);
    step.to.missed = 8;
    REQUIRE(hub.copy_error(copied_batch(step, Offset{8})) == ErrorCode::ok);
    CHECK(hub.copy_error(copied_batch(step_over(10, 11))) == ErrorCode::out_of_order_sequence);
    step = {step.mesh_id, step.topic, step.topic_id, step.partition, step.to, {Offset{11}, Epoch{1}, 8}};
    REQUIRE(hub.copy_error(copied_batch(step)) == ErrorCode::ok);
    hub.restart(0);
    CHECK(hub.until([&] { return hub.count_problems("copy_gap") == 1; }));
    hub.now.monotonic_ms += 3'600'000;
    hub.now.wall_ms += 3'600'000;
    CHECK(hub.count_problems("copy_gap") == 1);
    const std::vector<Metric> metrics = hub.broker(0).metrics();
    const auto missed = std::ranges::find(metrics, "sedge_copy_missed_offsets", &Metric::name);
    REQUIRE(missed != metrics.end());
    CHECK(missed->value == 8);
}

TEST_CASE("a cursor is neither reported nor confirmed before its batch is committed", "[broker_cursors]") {
    const std::uint32_t nodes = GENERATE(1U, 3U);
    HubMesh hub(nodes, nodes);
    const std::size_t leading = hub.leading();
    REQUIRE(hub.copy_error(copied_batch(step_over(0, 2))) == ErrorCode::ok);
    hub.node((leading + 1) % nodes).is_stalled = true;
    hub.send(leading, batch_request("t"), copied_batch(step_over(2, 5)));
    const std::uint64_t repeat = hub.send(leading, batch_request("t"), copied_batch(step_over(2, 5)));
    hub.pass(50);
    CHECK(hub.cursors(leading).at(0).cursor.next == Offset{2});
    CHECK_FALSE(hub.take(repeat));
    hub.node((leading + 1) % nodes).is_stalled = false;
    hub.pass(50);
    CHECK(body_of<ProduceResponse>(hub.take(repeat).value()).duplicate);
    CHECK(hub.cursors((leading + 1) % nodes).at(0).cursor.next == Offset{5});
}

TEST_CASE("a truncation takes a cursor back, also from a checkpoint", "[broker_cursors]") {
    HubMesh hub(3, 3);
    const std::size_t old = hub.leading();
    REQUIRE(hub.copy_error(copied_batch(step_over(0, 2))) == ErrorCode::ok);
    for (std::size_t i = 0; i < 3; ++i) hub.cut.insert({{old, i}, {i, old}});
    for (const CursorStep& step : {step_over(2, 3), step_over(0, 1, "new"), step_over(3, 4)})
        hub.send(old, batch_request("t"), copied_batch(step));
    REQUIRE(hub.until([&] { return hub.leading() != old; }));
    for (int starts = GENERATE(0, 2); starts > 0; --starts, hub.pass(5)) hub.restart(old);
    REQUIRE(hub.next_at(old) == 4);
    hub.cut.clear();
    REQUIRE(hub.until([&] { return hub.partition(old).end == Offset{2}; }));
    hub.pass(5);
    hub.restart(old);
    CHECK(hub.next_at(old) == 2);
    CHECK(hub.partition(old).origins->size() == 1);
}

TEST_CASE("cursors outlive their batches, and move with their partition", "[broker_cursors]") {
    HubMesh hub(3, 1, {{"cleanup", "compact"}});
    REQUIRE(hub.copy_error(copied_batch(step_over(0, 3, "purged"))) == ErrorCode::ok);
    REQUIRE(hub.copy_error(copied_batch(step_over(0, 3, "cut"))) == ErrorCode::ok);
    REQUIRE(hub.copy_error(copied_batch(step_over(0, 3, "compacted"))) == ErrorCode::ok);
    for (std::uint64_t from = 0; from < 6; from += 2)
        REQUIRE(hub.copy_error(copied_batch(step_over(from, from + 2))) == ErrorCode::ok);
    REQUIRE(HubMesh::error(hub.ask(0, PurgeRequest{"t", {}, Offset{4}})) == ErrorCode::ok);
    if (GENERATE(false, true)) hub.compact();
    const std::vector<OriginInfo> before = hub.cursors(0);
    REQUIRE(before.size() == 4);

    const std::size_t target = hub.partition(2).end == Offset{} ? 2 : 1;
    REQUIRE(HubMesh::error(hub.ask(0, MovePartitionRequest{"t", {}, {hub.node(target).name}})) == ErrorCode::ok);
    REQUIRE(hub.until([&] { return hub.leader("t") == target && hub.view(target, "t")->isr.size() == 1; }, 40'000));
    hub.pass(100);
    CHECK(std::ranges::equal(hub.cursors(target), before, {}, &OriginInfo::cursor, &OriginInfo::cursor));
    hub.restart(target);
    for (const OriginInfo& each : before) CHECK(hub.next_at(target, each.mesh_id) == each.cursor.next.value);
}

TEST_CASE("compaction keeps the origin of each record that survives", "[broker_cursors]") {
    HubMesh hub(1, 1, {{"cleanup", "compact"}});
    REQUIRE(hub.copy_error(copied_batch(step_over(0, 104), Offset{100}, "a")) == ErrorCode::ok);
    REQUIRE(hub.copy_error(copied_batch(step_over(0, 3, "other"), Offset{}, "b")) == ErrorCode::ok);
    REQUIRE(HubMesh::error(hub.ask(0, PurgeRequest{"t", {}, Offset{1}})) == ErrorCode::ok);
    hub.compact();
    FetchRequest request = fetch_request("t", 1, 0, false);
    request.isolation = Isolation::committed;
    std::vector<std::string> origins;
    const TestAnswer answer = hub.ask(0, request);
    REQUIRE(to_string(HubMesh::error(answer)) == "ok");
    for (const SharedBytes& batch : answer.body) {
        const auto of_batch = read_origins(read_batch_header(batch.view()).value(), batch.view());
        const auto add = [&](Offset offset, const RecordView&) {
            origins.push_back(to_string(of_batch.value().at(offset)));
            return true;
        };
        REQUIRE(for_each_record(batch.view(), add).ok());
    }
    CHECK(origins == std::vector<std::string>{"site/s/0/103", "other/s/0/2"});
}

TEST_CASE("a restore moves a cursor ahead from anywhere, but never back", "[broker_cursors]") {
    HubMesh hub(1, 1);
    ProduceRequest restore = batch_request("t");
    restore.at_offset = Offset{};
    REQUIRE(HubMesh::error(hub.ask(0, restore, copied_batch(step_over(40, 42)))) == ErrorCode::ok);
    restore.at_offset = Offset{2};
    CHECK(HubMesh::error(hub.ask(0, restore, copied_batch(step_over(0, 1)))) == ErrorCode::out_of_order_sequence);
    CHECK(HubMesh::error(hub.ask(0, restore, copied_batch(step_over(40, 42)))) == ErrorCode::ok);  // a split batch
    CHECK(hub.is_duplicate(copied_batch(step_over(40, 42))));
    CHECK_FALSE(hub.is_duplicate(copied_batch(step_over(42, 43))));
}

TEST_CASE("copies are stored exactly once through restarts, truncations and new replicas", "[broker_cursors]") {
    CHECK(CopyingRun(GENERATE(1U, 2U, 3U), CursorBug::none).is_exactly_once());
}

TEST_CASE("that check finds each planted bug of the cursors", "[broker_cursors]") {
    for (const auto& [name, bug] : sim::kCursorBugs) {
        std::uint64_t seed = 1;
        while (seed <= 20 && CopyingRun(seed, bug).is_exactly_once()) ++seed;
        INFO(name);
        CHECK(seed <= 20);
    }
}

TEST_CASE("retention and compaction spare what a link has not sent", "[broker_cursors]") {
    const bool compacts = GENERATE(false, true);
    HubMesh site(1, 1,
                 {{"cleanup", compacts ? "compact" : "delete"}, {"retention", "1m"}, {"tombstone_retention", "0"}});
    const CreateLinkRequest request{{.name = "up", .remotes = {"hub:7701"}, .push = {"t"}, .keep_until_sent = true}};
    const std::uint64_t link_id = body_of<LinkResponse>(site.ask(0, request)).link.id;
    const auto put_tombstone = [&site](std::string_view key) {
        ProduceRequest tombstone = batch_request("t");
        tombstone.key = as_bytes(key);
        REQUIRE(HubMesh::error(site.ask(0, tombstone)) == ErrorCode::ok);
    };
    const auto dropped_below = [&] {
        site.now.monotonic_ms += 600'000;
        site.now.wall_ms += 600'000;
        site.pass(50);
        if (!compacts) return site.partition(0).start.value;
        site.compact();
        site.compact();
        return site.partition(0).compacted->mark.horizon.value;
    };
    for (const std::string_view key : {"a", "b", "c"}) {
        put_tombstone(key);
        CHECK(dropped_below() == 0);
    }
    const LinkTopicStatus topic{.topic = "t", .topic_id = site.partition(0).id.topic, .partitions = {{{}, {1}, {3}}}};
    site.broker(0).links().report(site.now, {.id = link_id, .topics = {topic}});
    CHECK(dropped_below() == 1);
    site.restart(0);
    CHECK(dropped_below() == 1);
    REQUIRE(HubMesh::error(site.ask(0, DeleteLinkRequest{"up"})) == ErrorCode::ok);
    CHECK(dropped_below() >= 2);
}
