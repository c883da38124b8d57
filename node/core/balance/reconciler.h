// Does what no client waits for: takes retirements to their end, rebuilds the replicas of long-dead nodes, and gives
// the topics their automatic replicas (docs/design/placement.md).
//
// There is no coordinator. Every node looks for work, and acts once the work has waited for a time that grows with the
// node's rank by id, so normally only the lowest acts. Safety does not depend on that: each step is a compare-and-set.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/core/balance/copy_growth.h"
#include "node/core/balance/evacuation.h"
#include "node/core/balance/load_survey.h"
#include "node/core/replication/election/unclean_recovery.h"

namespace sedge::node {

class Reconciler {
  public:
    // Between two looks for work while a node retires, and otherwise.
    static constexpr std::uint64_t kActiveIntervalMs = 250, kIdleIntervalMs = 1'000;
    // After a look that met an obstacle.
    static constexpr std::uint64_t kStuckIntervalMs = 2'000;
    // Between two plans for further copies while no node has the space.
    static constexpr std::uint64_t kNoSpaceIntervalMs = 10'000;
    // For each living node with a lower id.
    static constexpr std::uint64_t kRankDelayMs = 2'000;

    Reconciler(const BrokerOptions& options, const Lifecycle& lifecycle, const Catalogue& catalogue,
               const Cluster& cluster, UncleanRecovery& recovery, const EvacuationPlanner& planner,
               RetirementKeeper& retirements, MoveStarter& starter, LoadSurvey& survey, std::vector<Remark>& remarks);

    void on_tick(Now now);
    std::uint64_t next_tick_ms() const;
    void add_problems(std::vector<HealthProblem>& all) const;

  private:
    using Findings = LoadSurvey::Findings;

    void look_for_work(Now now);
    void watch_absences(Now now, const NodeNames& holders);
    Vacancies vacancies(Now now, const NodeNames& holders) const;
    bool is_own_turn(Now now);
    void begin_pass(Now now);
    void end_pass();

    void move_replicas(Now now, const Findings& findings);
    void start_moves(Now now, Evacuation plan, const Vacancies& vacated);
    void log_rebuild(const std::string& node, const std::vector<PlannedMove>& started);

    Retirements advanced(const NodeNames& holders, const Findings* findings) const;
    bool may_vote(const std::string& node) const;
    bool all_agree(const Findings& findings) const;
    void advance_retirements(Now now, const Findings& findings);

    const BrokerOptions& options_;
    const Lifecycle& lifecycle_;
    const Catalogue& catalogue_;
    const Cluster& cluster_;
    UncleanRecovery& recovery_;
    const EvacuationPlanner& planner_;
    RetirementKeeper& retirements_;
    MoveStarter& starter_;
    LoadSurvey& survey_;
    std::vector<Remark>& remarks_;
    CopyGrowth growth_{catalogue_, cluster_};

    std::uint64_t next_ms_ = 0;        // of the next look; during a pass, its deadline
    std::uint64_t after_pass_ms_ = 0;  // of the look that follows the pass
    std::uint64_t next_growth_ms_ = 0;
    std::shared_ptr<bool> is_pass_over_;  // null between passes
    std::optional<std::uint64_t> work_since_ms_;
    std::map<std::string, std::uint64_t, std::less<>> absent_since_ms_;  // of the nodes that hold replicas
    std::map<std::string, std::string, std::less<>> obstacles_;          // see Evacuation
};

}  // namespace sedge::node
