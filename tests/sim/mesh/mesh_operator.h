// The client that drains and removes nodes, undoes that, and rebalances. It never accepts a loss.
#pragma once

#include <functional>
#include <optional>

#include "node/core/membership/retirements.h"
#include "tests/sim/mesh/mesh_clients.h"

namespace sedge::sim {

class MeshOperator : public MeshClient {
  public:
    // What the operator sees of the mesh.
    struct View {
        std::function<node::Retirements()> retirements;  // as they are chosen
        std::function<bool(std::size_t node)> is_running;
        std::function<bool()> may_remove;
        // True if too few nodes remain for some partition, so that a retirement cannot end.
        std::function<bool()> lacks_nodes;
    };

    MeshOperator(Random random, ClientWorld& world, View view)
        : MeshClient("operator", random, world), view_(std::move(view)) {}
    // In the end every removal must finish, and every drain must finish before it is undone.
    bool is_idle() const override { return !asked_ && !may_be_served_late_ && view_.retirements().retiring.empty(); }

  private:
    void ask(std::uint64_t now_us) override;
    void on_silence(std::uint64_t now_us) override { unanswered_us_ = now_us; }
    void wind_down(std::uint64_t now_us);
    std::string draw_node();
    void on_response(std::uint64_t now_us, const Response& response) override;

    const View view_;
    std::optional<std::uint64_t> unanswered_us_;  // when it last gave up on a request
    bool may_be_served_late_ = true;
};

}  // namespace sedge::sim
