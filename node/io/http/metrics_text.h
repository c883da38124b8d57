// Metrics in Prometheus' text format, version 0.0.4.
#pragma once

#include <string>
#include <vector>

#include "node/core/broker.h"

namespace sedge::node {

// In any order: those of one name are put together, as the format demands.
std::string metrics_text(const std::vector<Metric>& metrics);

}  // namespace sedge::node
