// Runs the command of `sedge consume --exec` for one record.
#pragma once

#include <string>
#include <string_view>

#include "client/consumer.h"

namespace sedge::cli {

inline constexpr std::string_view kRecordVariablePrefix = "SEDGE_RECORD_";

// The shell gets only `command` as code: the value is its standard input, and the rest is in its environment. Its
// standard output goes to `output_fd`. A failure has the exit code and the end of its standard error. A second stop
// signal kills the job, as does the death of this process.
Status run_job_process(const std::string& command, const ConsumerRecord& record, std::uint32_t attempt, int output_fd);
// Has the shell parse `command`, and runs nothing of it.
Status check_job_syntax(const std::string& command);
// False if run_job_process() could not start the command, so that every record would fail alike.
bool is_fault_of_record(const Status& failure);

}  // namespace sedge::cli
