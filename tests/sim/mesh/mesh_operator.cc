#include "tests/sim/mesh/mesh_operator.h"

#include <algorithm>

#include "tests/sim/violation.h"

namespace sedge::sim {

void MeshOperator::ask(std::uint64_t now_us) {
    node_ = random_.index(world_.nodes);
    if (winding_down) return wind_down(now_us);
    if (!view_.is_running(node_)) return again_in(now_us, 200'000);
    const std::vector<node::Retirement> retiring = view_.retirements().retiring;
    const bool is_dry_run = random_.one_in(10);
    const std::uint64_t rate = random_.one_in(4) ? random_.magnitude(20'000, 1'000'000) : 0;
    const std::uint64_t drawn = random_.below(10);
    if (drawn == 0 && !retiring.empty()) {
        send(now_us, DrainNodeRequest{retiring[random_.index(retiring.size())].name, is_dry_run, true});
    } else if (drawn < 4) {
        send(now_us, RebalanceRequest{is_dry_run, rate});
    } else if (drawn < 6 || !view_.may_remove()) {
        send(now_us, DrainNodeRequest{draw_node(), is_dry_run, false, rate});
    } else {
        send(now_us, RemoveNodeRequest{draw_node(), is_dry_run, false, rate});
    }
    next_us_ = now_us + 1'000'000;
}

void MeshOperator::wind_down(std::uint64_t now_us) {
    constexpr std::uint64_t kServedWithinUs = 12'000'000;  // a node's pause and its time-out for a request
    may_be_served_late_ = unanswered_us_ && now_us < *unanswered_us_ + kServedWithinUs;
    for (const node::Retirement& each : view_.retirements().retiring) {
        if (each.stage == node::Retirement::Stage::drained || view_.lacks_nodes())
            return send(now_us, DrainNodeRequest{each.name, false, true});
    }
    again_in(now_us, 200'000);
}

// Nodes that are down come up more often.
std::string MeshOperator::draw_node() {
    std::size_t drawn = random_.index(world_.nodes);
    for (int tries = 0; tries < 3 && view_.is_running(drawn); ++tries) drawn = random_.index(world_.nodes);
    return "n" + std::to_string(drawn + 1);
}

void MeshOperator::on_response(std::uint64_t now_us, const Response& response) {
    again_in(now_us, winding_down || std::holds_alternative<ErrorResponse>(response.body)
                         ? 100'000
                         : random_.magnitude(100'000, 3'000'000));
    if (const auto* error = std::get_if<ErrorResponse>(&response.body)) {
        if (!is_passing(error->status.code)) violated("the operator's request fails: " + error->status.message);
        if (error->status.code == ErrorCode::invalid_config) world_.mark("retirements refused");
        return;
    }
    const auto& moves = std::get<MovesResponse>(response.body).moves;
    for (const MoveInfo& move : moves) require(!move.to.empty(), "a plan leaves a partition without replicas");
    if (asked_index_ == RequestBody(RebalanceRequest{}).index() && !moves.empty() && moves.front().state != "planned")
        world_.mark("rebalances with moves");
}

}  // namespace sedge::sim
