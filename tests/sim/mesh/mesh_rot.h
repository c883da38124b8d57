// Bit rot on any replicas of a partition, several at once. The promise under test: if every committed batch is intact
// on some disk that can be written, all copies are repaired and nothing is lost.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/mesh/mesh_clients.h"
#include "tests/sim/mesh/mesh_node.h"
#include "tests/sim/random.h"

namespace sedge::sim {

// Damages batches of one partition and returns the coverage mark for what it did.
std::string_view rot(const std::vector<std::unique_ptr<MeshNode>>& nodes, const std::vector<MeshTopic>& topics,
                     Random& random, const std::function<void(const std::string&)>& note);

// A planted bug: a follower's request to verify the leader's log names no record.
Frames without_verification(Frames frames);

}  // namespace sedge::sim
