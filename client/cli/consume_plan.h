// What `sedge consume` is to read: its options checked and parsed, and the partitions that they select.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "client/cli/commands.h"
#include "client/cli/record_format.h"

namespace sedge::cli {

struct ConsumePlan {
    std::vector<std::string> topics;     // each once
    std::optional<RecordFormat> format;  // absent: JSON
    StartAt start;
    std::optional<StartAt> until;
    std::optional<std::uint64_t> wait_ms;
    ConsumerOptions consumer;
};

// A failure is a usage error.
Result<ConsumePlan> plan_consume(const ConsumeArguments& arguments, bool json);

struct ChosenPartitions {
    std::vector<PartitionIndex> partitions;
    bool has_left_out = false;  // with -e: some have no leader, which was reported on stderr
};
Result<ChosenPartitions> choose_partitions(const Context& context, Admin& admin, const ConsumeArguments& arguments,
                                           StartAt start, const std::string& topic);

}  // namespace sedge::cli
