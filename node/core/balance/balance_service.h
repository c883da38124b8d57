// Serves rebalance, drain_node and remove_node. A request surveys the nodes, plans, and starts its moves; the
// Reconciler takes a retirement from there to its end. A repeated request does what is left, which may be nothing.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "node/core/balance/evacuation.h"
#include "node/core/balance/load_survey.h"
#include "node/core/cluster/voter_manager.h"
#include "node/core/peer/responder.h"

namespace sedge::node {

class BalanceService {
  public:
    static constexpr std::size_t kMaxRequests = 16;

    BalanceService(const BrokerOptions& options, const Lifecycle& lifecycle, const Catalogue& catalogue,
                   Responder& responder, const Cluster& cluster, const VoterManager& voters,
                   const EvacuationPlanner& planner, RetirementKeeper& retirements, MoveStarter& starter,
                   LoadSurvey& survey);

    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const RebalanceRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const DrainNodeRequest& request);
    void on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id, const RemoveNodeRequest& request);
    // Rejects the requests that are overdue.
    void on_tick(Now now);
    std::uint64_t next_tick_ms() const { return pending_.empty() ? UINT64_MAX : pending_.front().deadline_ms; }

  private:
    enum class Action : std::uint8_t { rebalance, drain, undo, remove };
    struct Order {
        Action action = Action::rebalance;
        std::string node{};
        bool is_dry_run = false;
        bool accepts_loss = false;
        std::uint64_t rate = 0;
    };
    // Each step's continuation holds a reference, and does not run once the request is over.
    struct Pending {
        ConnectionId from;
        std::uint64_t correlation_id = 0;
        Order order;
        std::uint64_t deadline_ms = 0;
        std::shared_ptr<bool> is_over = std::make_shared<bool>(false);
    };

    void admit(Now now, const ConnectionId& from, std::uint64_t correlation_id, Order order);
    Status check_mesh(Now now) const;
    void begin(Now now, Pending& request);
    void survey(Now now, Pending& request);
    void rebalance_mesh(Now now, Pending& request, const LoadSurvey::Findings& findings);
    void retire(Now now, Pending& request, const MeshSizes& sizes);
    Status check_retirement(const Order& order) const;
    Retirements retirements_after(const Order& order) const;
    void start_moves(Now now, Pending& request, std::vector<PlannedMove> moves);
    void finish(Pending& request, const Result<MovesResponse>& result);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    Responder& responder_;
    const Cluster& cluster_;
    const VoterManager& voters_;
    const EvacuationPlanner& planner_;
    RetirementKeeper& retirements_;
    MoveStarter& starter_;
    LoadSurvey& survey_;

    std::list<Pending> pending_;  // oldest first
};

}  // namespace sedge::node
