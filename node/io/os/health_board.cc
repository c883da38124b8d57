#include "node/io/os/health_board.h"

namespace sedge::node {

void report_quarantine(HealthBoard& health, const PartitionId& partition, Offset from, Offset to) {
    health.report("quarantine", to_string(partition.topic) + "/" + std::to_string(partition.partition.value),
                  "records from offset " + std::to_string(from.value) + " to " + std::to_string(to.value - 1) +
                      " are damaged on the disk; they are kept aside and not served. Restore them from a backup or go on behind them");
}

void report_damaged_index(HealthBoard& health, const std::string& file_name) {
    health.report("damaged_index", file_name, "the segment's index is damaged; it was made again from the records");
}

}  // namespace sedge::node
