// What one follower is sent before it has stored it, over all partitions.
#include "tests/unit/core/support/mesh_shell.h"

using namespace sedge;
using namespace sedge::node;

namespace {

constexpr std::uint32_t kPartitions = 12;  // four of them led by each node
constexpr int kRecords = 6;                // each partition stays below its own window, all together do not
constexpr std::size_t kWindowBytes = 16u << 20;

double replicated_bytes(MeshShell& mesh, std::size_t node) {
    for (const Metric& each : mesh.broker(node).metrics())
        if (each.name == "sedge_replicated_bytes_total") return each.value;
    return -1;
}

struct ManyPartitions : MeshShell {
    ManyPartitions() : MeshShell(3) {
        const CreateTopicRequest wanted{"t", kPartitions, 3, {}};
        REQUIRE(until([&] { return error(ask(0, wanted)) == ErrorCode::topic_exists; }));
        REQUIRE(until([&] { return all_in_sync(); }));
    }
    bool all_in_sync() {
        for (std::uint32_t partition = 0; partition < kPartitions; ++partition) {
            const auto at = leader("t", partition);
            if (!at || view(*at, "t", partition)->isr.size() != 3) return false;
        }
        return true;
    }
};

}  // namespace

TEST_CASE("a follower that confirms nothing is sent no more than its window, whatever the number of partitions", "[broker_window]") {
    ManyPartitions mesh;
    mesh.cut = {{2, 0}, {2, 1}};  // it hears, and nobody hears it
    double stored = 0;
    for (int record = 0; record < kRecords; ++record) {
        for (std::uint32_t partition = 0; partition < kPartitions; ++partition) {
            if (mesh.leader("t", partition) != 0u) continue;
            mesh.send(0, plain_record("t", std::string(kLargeRecordBytes, 'x'), partition));
            stored += kLargeRecordBytes;
        }
        mesh.step();
    }
    mesh.pass(5);
    REQUIRE(stored > kWindowBytes + 2 * kLargeRecordBytes);
    CHECK(replicated_bytes(mesh, 0) > stored);
    CHECK(replicated_bytes(mesh, 0) < stored + kWindowBytes + 2 * kLargeRecordBytes);

    mesh.cut.clear();
    CHECK(mesh.until([&] {
        for (std::uint32_t partition = 0; partition < kPartitions; ++partition)
            if (mesh.log(2, "t", partition) != mesh.log(0, "t", partition)) return false;
        return true;
    }));
}

TEST_CASE("clients need not wait while a node with a slow disk stores what others lead", "[broker_window]") {
    ManyPartitions mesh;
    mesh.node(2).is_stalled = true;
    for (int record = 0; record < kRecords; ++record) {
        for (std::uint32_t partition = 0; partition < kPartitions; ++partition)
            if (const auto leader = mesh.leader("t", partition); leader != 2u) mesh.send(*leader, plain_record("t", std::string(kLargeRecordBytes, 'x'), partition));
        mesh.step();
    }
    mesh.pass(5);
    std::size_t waiting = 0;  // for the slow disk
    for (const JournalWrite& write : mesh.node(2).queued)
        for (const JournalEntry& entry : write.entries) waiting += entry.payload.size();
    REQUIRE(waiting > BrokerOptions().max_unsynced_bytes);  // so much of clients' own would keep them waiting
    CHECK(mesh.broker(2).wants_input());
}
