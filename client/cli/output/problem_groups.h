// Shortens a long list of health problems for people to read.
#pragma once

#include <vector>

#include "schema/response.h"

namespace sedge::cli {

// A kind with up to five problems keeps a row for each; with `merges_few`, those with the same message share a row.
// A kind with more gets one row for each message, which counts its subjects and names the first five. After five such
// rows, one more counts the rest. Kinds stay in the order of their first appearance.
std::vector<HealthProblem> grouped_problems(const std::vector<HealthProblem>& problems, bool merges_few);

}  // namespace sedge::cli
