// The only entry to the parts that decide which replicas move and that retire nodes (docs/placement.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "node/core/balance/balance_service.h"
#include "node/core/balance/reconciler.h"

namespace sedge::node {

class Balancer {
  public:
    Balancer(const BrokerOptions& options, const Lifecycle& lifecycle, const Catalogue& catalogue, Tickets& tickets,
             Cluster& cluster, PeerSender& peers, Responder& responder, const VoterManager& voters,
             const PartitionDirectory& directory, UncleanRecovery& recovery, const TopicProposer& topics,
             std::vector<Remark>& remarks)
        : planner_(catalogue, cluster, directory),
          retirements_(options, cluster, peers, remarks),
          starter_(cluster),
          survey_(options, lifecycle, catalogue, tickets, cluster, peers, topics, retirements_, starter_),
          requests_(options, lifecycle, catalogue, responder, cluster, voters, planner_, retirements_, starter_,
                    survey_),
          reconciler_(options, lifecycle, catalogue, cluster, recovery, planner_, retirements_, starter_, survey_,
                      remarks) {}

    RetirementKeeper& retirements() { return retirements_; }
    LoadSurvey& survey() { return survey_; }
    BalanceService& requests() { return requests_; }

    void on_tick(Now now) {
        requests_.on_tick(now);
        reconciler_.on_tick(now);
        survey_.on_tick(now);
    }
    std::uint64_t next_tick_ms() const {
        return std::min({requests_.next_tick_ms(), reconciler_.next_tick_ms(), survey_.next_tick_ms()});
    }
    void add_problems(std::vector<HealthProblem>& all) const { reconciler_.add_problems(all); }

  private:
    EvacuationPlanner planner_;
    RetirementKeeper retirements_;
    MoveStarter starter_;
    LoadSurvey survey_;
    BalanceService requests_;
    Reconciler reconciler_;
};

}  // namespace sedge::node
