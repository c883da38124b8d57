// Three voters with a replicated topic, for tests about restarts.
#pragma once

#include "tests/unit/core/support/mesh_shell.h"

namespace sedge::node {

class RestartedMesh : public MeshShell {
  public:
    explicit RestartedMesh(std::uint32_t replicas) : MeshShell(3), replicas_(replicas) {
        pass(5'000);
        REQUIRE(error(ask(0, CreateTopicRequest{"t", 1, replicas, {}})) == ErrorCode::ok);
        REQUIRE(until([&] { return is_in_sync(); }));
    }

    bool is_in_sync() { return leader("t") && view(*leader("t"), "t")->isr.size() == replicas_; }
    void store(int records) {
        for (int i = 0; i < records; ++i) REQUIRE(error(ask(*leader("t"), plain_record("t", "x"))) == ErrorCode::ok);
    }
    std::size_t follower() {
        for (std::size_t i = 0; i < 3; ++i) {
            if (i != leader("t") && view(i, "t")->is_kept) return i;
        }
        FAIL("no follower");
        return 0;
    }
    // Ends every process. No node stores anything in between, so none notes how far the others' disks were.
    void cut_power() {
        for (std::size_t i = 0; i < 3; ++i) {
            if (runs(i)) kill(i, false);
        }
    }
    bool reports(std::size_t i, std::string_view kind) {
        return std::ranges::any_of(broker(i).health(now), [&](const HealthProblem& each) { return each.kind == kind; });
    }

  private:
    const std::uint32_t replicas_;
};

}  // namespace sedge::node
