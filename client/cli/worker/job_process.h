// Runs the command of `sedge consume --exec` for one record.
#pragma once

#include <string>
#include <string_view>

#include "client/consumer.h"

namespace sedge::cli {

inline constexpr std::string_view kRecordVariablePrefix = "SEDGE_RECORD_";

// The shell gets only `command` as code: the value is its standard input, and the rest is in its environment. Its
// standard output goes to `output_fd`. A failure has the exit code and the end of its standard error. A second stop
// signal kills the job.
Status run_job_process(const std::string& command, const ConsumerRecord& record, std::uint32_t attempt, int output_fd);

}  // namespace sedge::cli
