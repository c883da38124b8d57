// Consumer groups, as clients see them.
#include "tests/unit/core/support/three_nodes.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kTickMs = 50;  // sessions and topics are looked at so often

using Owned = std::vector<std::pair<std::uint32_t, std::optional<std::uint64_t>>>;  // partition, committed

struct Told {
    std::uint64_t epoch = 0;
    Owned partitions;
};

class GroupShell : public BrokerShell {
  public:
    explicit GroupShell(std::uint32_t partitions = 4, BrokerOptions options = {}) : BrokerShell(std::move(options)) {
        REQUIRE(error_of(CreateTopicRequest{"t", partitions, 1, {}}) == ErrorCode::ok);
        while (error_of(CommitOffsetsRequest{"g", "", 0, {}, false}) == ErrorCode::not_leader) pass(100);
    }
    Told heartbeat(const std::string& member, std::uint64_t epoch, std::uint32_t session_ms = 10'000) {
        return told(ask(request(member, epoch, session_ms)));
    }
    // Points into `member`.
    GroupHeartbeatRequest request(std::string_view member, std::uint64_t epoch, std::uint32_t session_ms = 10'000) const {
        GroupHeartbeatRequest out{"g", member, epoch, {}, session_ms, 0, false};
        if (epoch == 0) out.topics = {"t"};
        return out;
    }
    static Told told(const TestAnswer& answer) {
        const auto* response = std::get_if<GroupHeartbeatResponse>(&answer.response.body);
        REQUIRE(response != nullptr);
        Told out{response->epoch, {}};
        for (const OwnedPartition& each : response->partitions)
            out.partitions.emplace_back(each.partition.value, each.committed ? std::optional(each.committed->next.value) : std::nullopt);
        return out;
    }
    // As one who has acted on everything.
    ErrorCode commit(const std::string& member, std::uint32_t partition, std::uint64_t offset, bool rewind = false,
                     std::uint64_t epoch = UINT64_MAX) {
        return error_of(CommitOffsetsRequest{"g", member, epoch, {{"t", PartitionIndex{partition}, Offset{offset}}}, rewind});
    }
    std::optional<std::uint64_t> committed(std::uint32_t partition) {
        const TestAnswer answer = ask(DescribeGroupRequest{"g"});
        const auto* response = std::get_if<DescribeGroupResponse>(&answer.response.body);
        if (response == nullptr) return std::nullopt;
        for (const CommittedOffset& each : response->offsets)
            if (each.partition.value == partition) return each.offset.value;
        return std::nullopt;
    }
};

// A mesh in which "a" reads topic "t".
struct GroupMesh : ThreeNodes {
    explicit GroupMesh(std::uint32_t session_ms = limits::kDefaultSessionMs) {
        REQUIRE(until([&] { return error(ask(0, CommitOffsetsRequest{"g", "", 0, {}, false})) == ErrorCode::ok; }));
        REQUIRE(until([&] { return view(coordinator(), "__groups")->isr.size() == 3; }));
        REQUIRE(error(ask(coordinator(), GroupHeartbeatRequest{"g", "a", 0, {{"t"}}, session_ms, 0, false})) == ErrorCode::ok);
    }
    std::size_t coordinator() { return *leader("__groups"); }
    std::uint64_t send_waiting(std::size_t to, std::uint32_t max_wait_ms, std::uint32_t session_ms = limits::kDefaultSessionMs) {
        return send(to, GroupHeartbeatRequest{"g", "a", 1, {}, session_ms, max_wait_ms, false});
    }
    std::optional<ErrorCode> answer_within(std::uint64_t id, std::uint64_t limit_ms) {
        std::optional<TestAnswer> answer;
        until([&] { return (answer = take(id)).has_value(); }, limit_ms);
        return answer ? std::optional(error(*answer)) : std::nullopt;
    }
};

}  // namespace

TEST_CASE("members share the partitions of their topics, and take over with what is committed", "[broker_groups]") {
    GroupShell shell;
    Told a = shell.heartbeat("a", 0);
    CHECK(a.partitions.size() == 4);
    CHECK(shell.commit("a", 1, 7) == ErrorCode::ok);
    Told b = shell.heartbeat("b", 0);
    CHECK(b.partitions.empty());

    Told again = shell.heartbeat("a", a.epoch);  // it has not heard yet
    CHECK(again.epoch > a.epoch);
    CHECK(again.partitions.size() == 2);
    CHECK(shell.heartbeat("b", b.epoch).partitions.empty());
    std::uint32_t lost = 0;
    while (std::any_of(again.partitions.begin(), again.partitions.end(), [&](const auto& each) { return each.first == lost; })) ++lost;
    CHECK(shell.commit("a", lost, 9) == ErrorCode::ok);  // its last word on what it lets go
    shell.heartbeat("a", again.epoch);
    b = shell.heartbeat("b", b.epoch);
    REQUIRE(b.partitions.size() == 2);
    CHECK(std::find(b.partitions.begin(), b.partitions.end(), std::pair(lost, std::optional<std::uint64_t>(9))) != b.partitions.end());
    CHECK(shell.commit("a", lost, 10) == ErrorCode::not_assigned);
    CHECK(shell.commit("b", lost, 10) == ErrorCode::ok);
}

TEST_CASE("a silent member loses its partitions, and a late word of it changes nothing", "[broker_groups]") {
    GroupShell shell;
    const Told a = shell.heartbeat("a", 0, 2'000);
    const Told b = shell.heartbeat("b", 0, 60'000);
    shell.pass(1'999);
    CHECK(shell.heartbeat("b", b.epoch).partitions.empty());
    shell.pass(kTickMs);
    shell.settle();
    CHECK(shell.heartbeat("b", b.epoch).partitions.size() == 4);
    CHECK(shell.commit("a", 0, 3) == ErrorCode::unknown_member);
    CHECK(shell.error_of(shell.request("a", a.epoch)) == ErrorCode::unknown_member);
    CHECK(shell.heartbeat("a2", 0).partitions.empty());
}

TEST_CASE("nothing is told before it is on the disk, and a restart goes on from there", "[broker_groups]") {
    GroupShell shell;
    const std::uint64_t joins = shell.send("c", shell.request("a", 0));
    shell.turn();
    CHECK_FALSE(shell.take(joins));
    shell.settle();
    const auto answer = shell.take(joins);
    REQUIRE(answer);
    const Told a = GroupShell::told(*answer);
    CHECK(a.partitions.size() == 4);
    CHECK(shell.commit("a", 2, 5) == ErrorCode::ok);
    const std::uint64_t lost = shell.send("c", CommitOffsetsRequest{"g", "a", a.epoch, {{"t", PartitionIndex{2}, Offset{6}}}, false});
    shell.turn();
    CHECK_FALSE(shell.take(lost));

    shell.crash();
    shell.settle();
    CHECK(shell.error_of(ListGroupsRequest{}) == ErrorCode::not_leader);  // it reads the log first
    CHECK(shell.committed(2) == 5);
    const Told after = shell.heartbeat("a", a.epoch);
    CHECK(after.epoch == a.epoch);
    CHECK(after.partitions == Owned{{0, {}}, {1, {}}, {2, 5}, {3, {}}});
    CHECK(shell.heartbeat("b", 0).partitions.empty());  // the first one has the time of its session anew
}

TEST_CASE("what is committed goes back only when somebody asks for that", "[broker_groups]") {
    GroupShell shell;
    CHECK(shell.commit("", 0, 20) == ErrorCode::ok);
    CHECK(shell.commit("", 0, 10) == ErrorCode::ok);
    CHECK(shell.committed(0) == 20);
    CHECK(shell.commit("", 0, 10, true) == ErrorCode::ok);
    CHECK(shell.committed(0) == 10);
    shell.heartbeat("a", 0);
    CHECK(shell.commit("", 0, 30) == ErrorCode::group_in_use);
    CHECK(shell.error_of(DeleteGroupRequest{"g"}) == ErrorCode::group_in_use);
    GroupHeartbeatRequest leaves = shell.request("a", 1);
    leaves.leave = true;
    CHECK(shell.error_of(leaves) == ErrorCode::ok);
    CHECK(shell.error_of(DeleteGroupRequest{"g"}) == ErrorCode::ok);
    CHECK(shell.error_of(DescribeGroupRequest{"g"}) == ErrorCode::unknown_group);
}

TEST_CASE("a topic that was made anew is another one to its readers", "[broker_groups]") {
    GroupShell shell(1);
    const Told a = shell.heartbeat("a", 0);
    CHECK(shell.commit("a", 0, 10) == ErrorCode::ok);
    REQUIRE(shell.error_of(DeleteTopicRequest{"t"}) == ErrorCode::ok);
    REQUIRE(shell.error_of(CreateTopicRequest{"t", 1, 1, {}}) == ErrorCode::ok);
    CHECK(shell.commit("a", 0, 11) == ErrorCode::not_assigned);
    shell.pass(kTickMs);
    shell.settle();
    const Told between = shell.heartbeat("a", a.epoch);
    CHECK(between.epoch > a.epoch);
    CHECK(between.partitions.empty());
    const Told anew = shell.heartbeat("a", between.epoch);
    CHECK(anew.partitions == Owned{{0, {}}});
}

TEST_CASE("a heartbeat may wait for news", "[broker_groups]") {
    GroupShell shell;
    Told a = shell.heartbeat("a", 0);
    GroupHeartbeatRequest waits = shell.request("a", a.epoch);
    waits.max_wait_ms = 3'000;
    std::uint64_t id = shell.send("c", waits);
    shell.settle();
    shell.pass(2'999);
    shell.settle();
    CHECK_FALSE(shell.take(id));
    SECTION("there is none") { shell.pass(kTickMs); }
    SECTION("another member joins") { shell.send("d", shell.request("b", 0)); }
    shell.settle();
    CHECK(shell.take(id));
}

TEST_CASE("a heartbeat that waits ends with its coordinator", "[broker_groups]") {
    constexpr std::uint32_t kHourMs = 3'600'000;
    GroupMesh mesh(kHourMs);
    const std::size_t coordinator = mesh.coordinator(), other = (coordinator + 1) % 3;
    SECTION("which hands over") {
        const std::uint64_t direct = mesh.send_waiting(coordinator, kHourMs, kHourMs);
        mesh.pass(300);
        mesh.broker(coordinator).begin_shutdown(mesh.now);
        CHECK(mesh.answer_within(direct, 5'000) == ErrorCode::unconfirmed);
    }
    SECTION("which dies, and another node had sent it on") {
        const std::uint64_t sent_on = mesh.send_waiting(other, kHourMs, kHourMs);
        mesh.pass(300);
        mesh.kill(coordinator);
        CHECK(mesh.answer_within(sent_on, 10'000) == ErrorCode::timed_out);
    }
}

TEST_CASE("a heartbeat that another node sends on need not say the session again", "[broker_groups]") {
    GroupMesh mesh(60'000);
    CHECK(mesh.answer_within(mesh.send_waiting((mesh.coordinator() + 1) % 3, 20'000), 30'000) == ErrorCode::ok);
}

TEST_CASE("a commit is answered as soon as the slowest replica has it", "[broker_groups]") {
    GroupMesh mesh;
    const std::size_t coordinator = mesh.coordinator(), slow = (coordinator + 1) % 3;
    mesh.node(slow).is_stalled = true;
    const std::uint64_t id = mesh.send(coordinator, CommitOffsetsRequest{"g", "a", 1, {{"t", {}, Offset{5}}}, false});
    CHECK_FALSE(mesh.answer_within(id, 400));
    mesh.node(slow).is_stalled = false;
    CHECK(mesh.answer_within(id, 100) == ErrorCode::ok);
}

TEST_CASE("a heartbeat that waits has its turn however much others commit", "[broker_groups]") {
    GroupShell shell;
    GroupHeartbeatRequest waits = shell.request("a", shell.heartbeat("a", 0).epoch);
    waits.max_wait_ms = 1'000;
    const std::uint64_t id = shell.send("c", waits);
    for (std::uint64_t i = 1; i <= 1'000 + 2 * kTickMs; ++i) {
        ++shell.now.monotonic_ms;
        shell.send("d", CommitOffsetsRequest{"other", "", 0, {{"t", {}, Offset{i}}}, false});
        if (shell.broker().next_tick_ms() <= shell.now.monotonic_ms) shell.broker().on_tick(shell.now);
        shell.turn();
        if (shell.queued.size() > 1) shell.complete_writes(1);  // there is always something on its way to the disk
    }
    CHECK(shell.take(id));
}

TEST_CASE("on a full disk members still come and go, but commit nothing", "[broker_groups]") {
    BrokerOptions options;
    options.segment_bytes = 8u << 20;
    GroupShell shell(4, options);
    shell.makes_segments = false;
    shell.heartbeat("dead", 0, 5'000);
    while (shell.error_of(plain_record("t", std::string(100'000, 'x'))) == ErrorCode::ok) {}
    while (shell.error_of(plain_record("t", "x")) == ErrorCode::ok) {}
    shell.broker().on_room(shell.now, {false, true});
    CHECK(shell.commit("dead", 0, 1) == ErrorCode::disk_full);
    const Told told = shell.heartbeat("living", 0);
    shell.pass(5'000 + 2 * kTickMs);
    CHECK(shell.heartbeat("living", told.epoch).partitions.size() == 4);
    // Not for ever: what is needed to free the disk comes first.
    int came = 0;
    while (shell.error_of(shell.request("m" + std::to_string(came), 0)) == ErrorCode::ok && came < 1'000) ++came;
    CHECK(came > 5);
    CHECK(came < 100);
    CHECK(shell.error_of(DeleteTopicRequest{"t"}) == ErrorCode::ok);
}

TEST_CASE("the first group may be made on a full disk", "[broker_groups]") {
    BrokerOptions options;
    options.segment_bytes = 8u << 20;
    BrokerShell shell(options);
    REQUIRE(shell.error_of(CreateTopicRequest{"t", 1, 1, {}}) == ErrorCode::ok);
    shell.makes_segments = false;
    for (const std::size_t bytes : {100'000u, 1'000u, 1u})
        while (shell.error_of(plain_record("t", std::string(bytes, 'x'))) == ErrorCode::ok) {}
    shell.broker().on_room(shell.now, {false, true});
    ErrorCode code = ErrorCode::not_leader;
    for (int tries = 0; tries < 100 && code == ErrorCode::not_leader; ++tries) {
        code = shell.error_of(GroupHeartbeatRequest{"g", "a", 0, {{"t"}}, limits::kDefaultSessionMs, 0, false});
        shell.pass(100);
    }
    CHECK(code == ErrorCode::ok);
}

TEST_CASE("where every disk is full members come and go, too", "[broker_groups]") {
    GroupMesh mesh;
    for (std::size_t i = 0; i < 3; ++i) mesh.set_full(i, true);
    for (const std::size_t bytes : {kLargeRecordBytes, std::size_t{20'000}, std::size_t{100}})
        REQUIRE(mesh.until([&] { return mesh.error(mesh.ask(0, plain_record("t", std::string(bytes, 'x')))) == ErrorCode::disk_full; }, 600'000));
    const auto heartbeat = [&](const std::string& member) {
        GroupHeartbeatRequest request{"g", member, 0, {{"t"}}, limits::kDefaultSessionMs, 0, false};
        return mesh.until([&] { return mesh.error(mesh.ask(mesh.coordinator(), request)) == ErrorCode::ok; }, 2'000);
    };
    for (int i = 0; i < 15; ++i) CHECK(heartbeat("m" + std::to_string(i)));
}

TEST_CASE("the groups' topic is for the nodes to change", "[broker_groups]") {
    GroupShell shell;
    CHECK(shell.error_of(plain_record("__groups", "x")) == ErrorCode::invalid_topic_name);
    CHECK(shell.error_of(CreateTopicRequest{"__groups", 1, 1, {}}) == ErrorCode::invalid_topic_name);
}

TEST_CASE("the groups' log stays short, however much is committed", "[broker_groups]") {
    constexpr std::uint32_t kPartitions = 200;
    GroupShell shell(kPartitions);
    std::vector<GroupOffset> many;
    for (std::uint32_t i = 0; i < kPartitions; ++i) many.push_back({"t", PartitionIndex{i}, {}});
    for (std::uint64_t i = 1; i < 2'500; ++i) {
        for (GroupOffset& each : many) each.offset = Offset{i};
        shell.send("c", CommitOffsetsRequest{"g", "", 0, many, false});
        if (i % 100 == 0) {
            shell.settle();
            shell.pass(1'000);
        }
    }
    shell.settle();
    shell.pass(1'000);
    shell.settle();
    const auto partitions = shell.broker().partitions();
    const auto log = std::find_if(partitions.begin(), partitions.end(), [](const auto& each) { return each.topic == "__groups"; });
    REQUIRE(log != partitions.end());
    CHECK(log->start > Offset{0});
    shell.crash();
    shell.settle();
    shell.error_of(ListGroupsRequest{});
    CHECK(shell.committed(0) == 2'499);
}

TEST_CASE("a snapshot that is larger than a segment is written in parts, while the groups change", "[broker_groups]") {
    BrokerOptions options;
    options.segment_bytes = 1u << 20;
    options.admin_reserve_bytes = 64u << 10;
    options.group_log_bytes = 1u << 20;
    GroupShell shell(4, options);
    constexpr std::size_t kGroups = 100;  // of 16 KB each
    std::vector<std::string> topics;
    for (std::size_t i = 0; i < limits::kMaxGroupTopics; ++i) topics.push_back(std::to_string(i) + std::string(240, 'x'));
    const std::vector<std::string_view> names(topics.begin(), topics.end());
    for (std::size_t i = 0; i < kGroups; ++i)
        REQUIRE(shell.error_of(GroupHeartbeatRequest{"h" + std::to_string(i), "m", 0, names, limits::kMaxSessionMs, 0, false}) == ErrorCode::ok);
    const auto log = [&] {
        const auto all = shell.broker().partitions();
        return *std::find_if(all.begin(), all.end(), [](const auto& each) { return each.topic == "__groups"; });
    };

    std::uint64_t ticks = 0;
    while (log().start == Offset{0} && ++ticks < 20) {
        REQUIRE(shell.commit("", 0, ticks) == ErrorCode::ok);
        shell.pass(1'000);
        shell.settle();
    }
    CHECK(log().start > Offset{0});
    CHECK(log().end - log().start <= kGroups + 1 + ticks);
    shell.crash();
    shell.settle();
    shell.error_of(ListGroupsRequest{});
    CHECK(body_of<ListGroupsResponse>(shell.ask(ListGroupsRequest{})).groups.size() == kGroups + 1);
    CHECK(shell.committed(0) == ticks);
}

TEST_CASE("a node that coordinates groups rests while it hears about the topics of its first peer", "[broker_groups]") {
    MeshShell mesh(2, 1);
    GroupHeartbeatRequest joins;
    joins.group = "g";
    joins.member = "m";
    joins.topics = {"t"};
    REQUIRE(mesh.until([&] { return MeshShell::error(mesh.ask(0, joins)) == ErrorCode::ok; }));
    mesh.start(1);
    std::size_t busy = 0;
    for (int i = 0; i < 1'000; ++i) {
        mesh.step();
        busy += mesh.next_tick_ms(0) <= mesh.now.monotonic_ms;
    }
    CHECK(busy < 500);
}

}  // namespace sedge::node
