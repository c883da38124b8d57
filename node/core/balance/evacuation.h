// Plans the moves that take all replicas off some nodes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/core/planning/mesh_layout.h"
#include "node/core/planning/planned_move.h"
#include "node/core/replication/partition_directory.h"

namespace sedge::node {

// Why a node is to hold nothing.
struct Vacancy {
    enum class Kind : std::uint8_t {
        rebuild,  // it has been dead for long: only what a living replica can supply moves
        drain,
        removal,
    };
    Kind kind = Kind::rebuild;
    std::uint64_t rate = 0;
    bool accepts_loss = false;
};
using Vacancies = std::map<std::string, Vacancy, std::less<>>;

Vacancies vacancies_of(const Retirements& retirements);

struct Evacuation {
    std::vector<PlannedMove> moves;
    // Moves that are under way and need no change.
    std::vector<PlannedMove> running;
    // The partitions that go on from a replica outside their ISR, because the operator has accepted the loss.
    std::vector<PartitionId> recoveries;
    // By node: why it cannot be emptied now, and what would help.
    std::map<std::string, std::string, std::less<>> obstacles;
    // The same for what waits for other nodes. It is no reason to refuse a retirement: if two dead nodes share a
    // partition, the operator must be able to remove one of them first.
    std::map<std::string, std::string, std::less<>> delays;

    // Both, for health.
    std::map<std::string, std::string, std::less<>> hindrances() const {
        auto all = obstacles;
        all.insert(delays.begin(), delays.end());
        return all;
    }
};

class EvacuationPlanner {
  public:
    EvacuationPlanner(const Catalogue& catalogue, const Cluster& cluster, const PartitionDirectory& directory)
        : catalogue_(catalogue), cluster_(cluster), directory_(directory) {}

    Evacuation plan(const Vacancies& vacancies, const MeshSizes& sizes = {}) const;

  private:
    class Run;

    const Catalogue& catalogue_;
    const Cluster& cluster_;
    const PartitionDirectory& directory_;
};

}  // namespace sedge::node
