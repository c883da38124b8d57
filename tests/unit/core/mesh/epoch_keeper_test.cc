// The epochs of a partition with one replica rise, whatever happens to its disk.
#include <catch2/catch.hpp>

#include "tests/unit/core/support/mesh_shell.h"

namespace sedge::node {
namespace {

// The holder of the topic has restarted so often since `older` was copied that no single jump catches up.
struct RestartedHolder : MeshShell {
    RestartedHolder() : MeshShell(3) {
        pass(5'000);
        const auto created = ask(0, CreateTopicRequest{"t", 3, 1, {}});
        const PartitionInfo& last = body_of<TopicResponse>(created).topic.partitions.back();
        name = last.replicas.front();
        holder = static_cast<std::size_t>(name.front() - 'a');
        pass(1'000);
        older = copy_disk(holder);
        for (int starts = 0; starts < 8; ++starts) restart();
        seen = epoch_at(holder);
        kill(holder);
    }

    void restart() {
        kill(holder);
        start(holder);
        pass(3'000);
    }
    Epoch epoch_at(std::size_t node) {
        const auto described = ask(node, DescribeTopicRequest{"t"});
        return body_of<TopicResponse>(described).topic.partitions.back().epoch;
    }
    void store() {
        auto request = plain_record("t", "v");
        request.partition = PartitionIndex{2};
        REQUIRE(error(ask(holder, request)) == ErrorCode::ok);
    }
    bool reports_reuse() {
        return std::ranges::any_of(broker(holder).health(now),
                                   [](const HealthProblem& each) { return each.kind == "offsets_reused"; });
    }
    std::size_t peer(std::size_t number) const { return (holder + number) % 3; }

    std::string name;
    std::size_t holder = 0;
    Disk older;
    Epoch seen;
};

TEST_CASE("an older or a new disk goes on above the epochs that readers have seen", "[epoch_keeper]") {
    RestartedHolder mesh;
    GENERATE(false, true) ? mesh.wipe(mesh.holder) : mesh.put_back(mesh.holder, mesh.older);
    mesh.pass(5'000);
    mesh.start(mesh.holder);
    mesh.pass(5'000);
    const Epoch raised = mesh.epoch_at(mesh.holder);
    CHECK(raised > mesh.seen);
    CHECK(!mesh.reports_reuse());

    for (const std::size_t number : {1U, 2U}) mesh.kill(mesh.peer(number));
    mesh.restart();
    CHECK(mesh.epoch_at(mesh.holder) > raised);
}

TEST_CASE("a partition that was given up with its node goes on above that node's epochs", "[epoch_keeper]") {
    RestartedHolder mesh;
    mesh.pass(10'000);
    REQUIRE(mesh.error(mesh.ask(mesh.peer(1), RemoveNodeRequest{mesh.name, false, true})) == ErrorCode::ok);
    mesh.pass(20'000);
    CHECK(mesh.epoch_at(mesh.peer(1)) > mesh.seen);
}

TEST_CASE("health reports the records that an older disk has stored without its peers", "[epoch_keeper]") {
    RestartedHolder mesh;
    for (const std::size_t number : {1U, 2U}) mesh.kill(mesh.peer(number));
    mesh.put_back(mesh.holder, mesh.older);
    mesh.start(mesh.holder);
    mesh.pass(1'000);
    mesh.store();
    for (const std::size_t number : {1U, 2U}) mesh.start(mesh.peer(number));
    CHECK(mesh.until([&] { return mesh.reports_reuse(); }));
    CHECK(mesh.epoch_at(mesh.holder) > mesh.seen);
}

}  // namespace
}  // namespace sedge::node
