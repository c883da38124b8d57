// The scrub compares the replicas, and a move checks the log that it keeps.
#include "node/core/log/topic/placement.h"
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

// The topic "t" has 4 records on nodes a and b, and a leads.
struct AuditedMesh : MeshShell {
    explicit AuditedMesh(std::uint64_t scrub_rate) : MeshShell(3, 0) {
        scrub_bytes_per_second = scrub_rate;
        for (std::size_t i = 0; i < 3; ++i) start(i);
        pass(5'000);
        REQUIRE(error(ask(0, CreateTopicRequest{"t", 1, 2, {{"min_insync", "1"}}})) == ErrorCode::ok);
        move({"a", "b"});
        for (int i = 0; i < 4; ++i) REQUIRE(error(ask(0, plain_record("t", "x"))) == ErrorCode::ok);
    }

    void move(const std::vector<std::string_view>& to) {
        REQUIRE(error(ask(0, MovePartitionRequest{"t", {}, to, 0})) == ErrorCode::ok);
        REQUIRE(until([&] {
            return !is_moving(broker(0).catalogue().find("t")->description, {}) && leader("t") == 0U &&
                   view(0, "t")->isr.size() == to.size();
        }));
    }
    // Puts another sound batch, with the same offset and epoch, on the node's disk.
    void replace_batch(std::size_t i, Offset offset) {
        for (auto& write : node(i).stored) {
            for (JournalEntry& entry : write) {
                if (entry.type != EntryType::batch || entry.base_offset != offset) continue;
                const BatchHeader header = *read_batch_header(entry.payload.view());
                Buffer other = make_batch({"y"});
                stamp_batch(other, offset, header.append_time_ms, header.epoch);
                entry.payload = SharedBytes::take(std::move(other));
            }
        }
    }
    std::optional<HealthProblem> difference() {
        for (const HealthProblem& each : broker(0).health(now)) {
            if (each.kind == "replicas_differ") return each;
        }
        return std::nullopt;
    }
};

}  // namespace

TEST_CASE("health reports replicas that differ, until the wrong one is replaced") {
    AuditedMesh mesh(1U << 20);
    CHECK_FALSE(mesh.until([&] { return mesh.difference().has_value(); }, 15'000));
    mesh.replace_batch(1, Offset{2});
    REQUIRE(mesh.until([&] { return mesh.difference().has_value(); }, 60'000));
    CHECK(mesh.difference()->subject == "t/0");
    CHECK_THAT(mesh.difference()->message, Catch::Contains("nodes a and b") && Catch::Contains("offsets 0 and 3"));
    CHECK_FALSE(mesh.until([&] { return !mesh.difference(); }, 25'000));
    mesh.move({"a"});
    REQUIRE(mesh.until([&] { return !mesh.view(1, "t")->is_kept; }));
    mesh.move({"a", "b"});
    CHECK(mesh.until([&] { return !mesh.difference(); }));
    CHECK(mesh.log(1, "t") == mesh.log(0, "t"));
}

TEST_CASE("a move that drops a replica first repairs the one that stays") {
    AuditedMesh mesh(0);
    mesh.node(0).damaged.insert({mesh.view(0, "t")->id, 1});
    mesh.move({"a"});
    CHECK(mesh.node(0).damaged.empty());
}
