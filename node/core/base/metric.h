// One sample that the core reports to the metrics page.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace sedge::node {

// One line of /metrics: a counter (only grows since the start) or a gauge.
struct Metric {
    std::string name;  // "sedge_produce_records_total"
    std::string help;
    bool counter = false;
    std::vector<std::pair<std::string, std::string>> labels;
    double value = 0;
};

}  // namespace sedge::node
