// Writes the moves of a plan into the topics' registers, one change for each topic. The replicas do the rest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "node/core/cluster/cluster.h"
#include "node/core/planning/planned_move.h"

namespace sedge::node {

class MoveStarter {
  public:
    // So that a plan for thousands of topics does not delay elections.
    static constexpr std::size_t kMaxTopicsAtOnce = 32;

    struct Outcome {
        std::vector<PlannedMove> started;  // without the partitions that have changed since the plan
        Status failure;                    // the first reason why a topic could not take its moves
    };

    explicit MoveStarter(Cluster& cluster) : cluster_(cluster) {}

    // The moves of a topic must be adjacent. `then` may run from within this call. Once `*is_over` is true, no further
    // move begins and `then` does not run.
    void start(Now now, std::vector<PlannedMove> moves, std::shared_ptr<const bool> is_over,
               std::function<void(Now, Outcome)> then);
    bool is_idle() const;

  private:
    struct Job;

    void advance(Now now, const std::shared_ptr<Job>& job);
    void change_topic(Now now, const std::shared_ptr<Job>& job, std::size_t first, std::size_t end);
    bool adds_retiring_node(const PlannedMove& move, const TopicDescription& topic) const;

    Cluster& cluster_;
    std::vector<std::weak_ptr<const Job>> jobs_;  // the register changes own them
};

}  // namespace sedge::node
