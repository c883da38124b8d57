// The only entry to the parts that decide which replicas move and that retire nodes (docs/design/placement.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "node/core/balance/balance_service.h"
#include "node/core/balance/reconciler.h"
#include "node/core/base/core_context.h"
#include "node/core/base/part.h"

namespace sedge::node {

class Balancer final : public Part, public ProblemSource {
  public:
    Balancer(const CoreContext& context, Cluster& cluster, PeerSender& peers, Responder& responder,
             const VoterManager& voters, const PartitionDirectory& directory, UncleanRecovery& recovery,
             const TopicProposer& topics)
        : planner_(context.catalogue, cluster, directory),
          retirements_(context.options, cluster, peers, context.remarks),
          starter_(cluster),
          survey_(context.options, context.lifecycle, context.catalogue, context.tickets, cluster, peers, topics,
                  retirements_, starter_),
          requests_(context.options, context.lifecycle, context.catalogue, responder, cluster, voters, planner_,
                    retirements_, starter_, survey_),
          reconciler_(context.options, context.lifecycle, context.catalogue, cluster, recovery, planner_, retirements_,
                      starter_, survey_, context.remarks) {}

    RetirementKeeper& retirements() { return retirements_; }
    LoadSurvey& survey() { return survey_; }
    BalanceService& requests() { return requests_; }

    // What `sedge node remove` needs beside the name of this dead node.
    struct RemovalNeeds {
        bool another_node = false;
        bool accepted_loss = false;
    };
    RemovalNeeds needs_to_remove(const std::string& node) const {
        Vacancies vacancies = vacancies_of(retirements_.value());
        vacancies[node] = {Vacancy::Kind::removal, 0, true};
        const Evacuation plan = planner_.plan(vacancies);
        return {plan.obstacles.contains(node),
                !plan.recoveries.empty() || std::ranges::any_of(plan.moves, &PlannedMove::abandons)};
    }

    void on_tick(Now now) override {
        requests_.on_tick(now);
        reconciler_.on_tick(now);
        survey_.on_tick(now);
    }
    std::uint64_t next_tick_ms() const override {
        return std::min({requests_.next_tick_ms(), reconciler_.next_tick_ms(), survey_.next_tick_ms()});
    }
    void add_problems(Now /*now*/, std::vector<HealthProblem>& all) const override { reconciler_.add_problems(all); }

  private:
    EvacuationPlanner planner_;
    RetirementKeeper retirements_;
    MoveStarter starter_;
    LoadSurvey survey_;
    BalanceService requests_;
    Reconciler reconciler_;
};

}  // namespace sedge::node
