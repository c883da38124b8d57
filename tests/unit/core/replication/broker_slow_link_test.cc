// Links on which a large message takes longer than a leader may be silent.
#include "tests/unit/core/support/three_nodes.h"

using namespace sedge;
using namespace sedge::node;

namespace {

double copied_bytes(MeshShell& mesh, std::size_t i) {
    for (const Metric& metric : mesh.broker(i).metrics())
        if (metric.name == "sedge_replicated_bytes_total") return metric.value;
    return 0;
}

}  // namespace

TEST_CASE("large records reach followers over slow links, and few copies of them", "[broker_slow_link]") {
    ThreeNodes mesh;
    const std::size_t leader = *mesh.leader("t");
    const double before = copied_bytes(mesh, leader);
    mesh.link_bytes_per_ms = 300;  // 2.4 Mbit/s: a record takes 3 s
    constexpr int kRecords = 5;
    const std::string value(kLargeRecordBytes, 'x');
    for (int i = 0; i < kRecords; ++i) mesh.send(leader, plain_record("t", value));
    const auto all_have_all = [&] {
        return mesh.log(0, "t").size() == kRecords && mesh.log(1, "t") == mesh.log(0, "t") && mesh.log(2, "t") == mesh.log(0, "t");
    };
    for (int seconds = 0; seconds < 60 && !all_have_all(); ++seconds) mesh.pass(1'000);
    CHECK(all_have_all());
    const double needed = 2.0 * kRecords * kLargeRecordBytes;
    CHECK(copied_bytes(mesh, leader) - before < 2.5 * needed);
}

TEST_CASE("what comes late for an earlier start of a follower does not cut its log", "[broker_slow_link]") {
    ThreeNodes mesh;
    const std::size_t leader = *mesh.leader("t"), follower = (leader + 1) % 3;
    REQUIRE(MeshShell::error(mesh.ask(leader, plain_record("t", "first"))) == ErrorCode::ok);
    mesh.kill(follower);
    constexpr int kRecords = 12;
    for (int i = 0; i < kRecords; ++i) REQUIRE(MeshShell::error(mesh.ask(leader, plain_record("t", std::string(kLargeRecordBytes, 'x')))) == ErrorCode::ok);
    const auto end = [&] { return mesh.view(follower, "t")->end.value; };
    mesh.link_bytes_per_ms = 300;  // 3 s a record
    mesh.start(follower);
    const double before = copied_bytes(mesh, leader);
    REQUIRE(mesh.until([&] { return copied_bytes(mesh, leader) > before; }));
    mesh.kill(follower);
    mesh.start(follower);
    const std::uint64_t reached = end();
    REQUIRE(mesh.until([&] { return end() > reached; }, 60'000));
    mesh.pass(200);
    const std::uint64_t log = mesh.view(follower, "t")->log;
    mesh.kill(follower);
    mesh.start(follower);
    REQUIRE(mesh.until([&] { return end() == kRecords + 1; }, 120'000));
    CHECK(mesh.view(follower, "t")->log == log);
    CHECK(mesh.node(follower).kept_aside.empty());
}
