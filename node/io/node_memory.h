// The node's memory while it runs: what its ports share, and what it returns to the system. Event loop only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/core/api/metric.h"
#include "node/io/config/memory_plan.h"
#include "node/io/quota/memory_pool.h"
#include "schema/response.h"

namespace sedge::node {

class NodeMemory {
  public:
    explicit NodeMemory(MemoryPlan plan);

    const MemoryPlan& plan() const { return plan_; }
    MemoryPool& pool() { return pool_; }
    // Of the plain sockets; see ZmqEntry.
    gateway::MemoryShare& socket_input() { return socket_input_; }
    gateway::MemoryShare& socket_output() { return socket_output_; }

    // Returns the memory of a burst to the system when the burst is over, even if a trickle continues.
    void trim_if_quiet(std::uint64_t traffic_bytes, std::uint64_t now_ms);
    std::vector<HealthProblem> problems(std::uint64_t now_ms, const std::string& node);
    void add_metrics(std::vector<Metric>& metrics) const;

  private:
    const MemoryPlan plan_;
    MemoryPool pool_;
    PortMemory socket_input_{pool_}, socket_output_{pool_};
    std::uint64_t next_trim_ms_ = 0, traffic_at_last_trim_bytes_ = 0;
    std::uint64_t seen_disconnects_ = 0, reported_until_ms_ = 0;
};

}  // namespace sedge::node
