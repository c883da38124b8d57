// A member of a consumer group that runs a job for each record, with retries and a dead-letter topic.
//
//     const sedge::Status ended = sedge::run_group_worker({.nodes = {"edge-1:7701"}}, "workers", {"jobs"},
//         [](const sedge::ConsumerRecord& record, std::uint32_t) { return resize(record.value); },
//         {.dead_letter_topic = "jobs.failed"});
//
// A record is committed after its job has succeeded, or after its dead letter is acknowledged. A crash in between runs
// the job again. The member stays in its group however long a job takes, and waits out every outage.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "client/group_consumer.h"

namespace sedge {

inline constexpr std::size_t kMaxDeadLetterErrorBytes = 1'024;

// A job fails by returning any error, or by throwing a std::exception. `attempt` counts from 1.
using GroupJob = std::function<Status(const ConsumerRecord& record, std::uint32_t attempt)>;

struct GroupJobReport {
    enum class Outcome : std::uint8_t { done, retry, dead_letter };
    Outcome outcome = Outcome::done;
    std::uint32_t attempts = 0;
    std::string error{};  // of the last attempt
};

// All callbacks are optional, and run on the thread of run_group_worker().
struct GroupWorkerOptions {
    std::uint32_t retries = 3;
    std::uint32_t first_pause_ms = 1'000;  // doubles with each retry
    std::uint32_t max_pause_ms = 60'000;
    // Takes a record whose last retry has failed: its key, value, timestamp and headers, and the headers
    // dead-letter.error, .topic, .partition, .offset, .group and .attempts. Empty: such a record ends the worker.
    std::string dead_letter_topic{};
    // The worker overrides commit_every_ms, max_poll_interval_ms and transactional.
    GroupOptions group{};
    // Called between jobs and during every wait. True ends the worker.
    std::function<bool()> should_stop{};
    std::function<void(const ConsumerRecord&, const GroupJobReport&)> on_report{};
    // Records were removed before the group read them, or a log has gone back. The worker goes on.
    std::function<void(const ConsumerProblem&)> on_problem{};
    // Called again and again while the worker waits: with the cause, or with ok if there is only nothing to do.
    std::function<void(const Status&)> on_wait{};
};

// Runs one job at a time, and returns ok after should_stop. It fails if the dead-letter topic is missing or among
// `topics`, if the mesh rejects the member, or if a record can be neither processed nor put aside. The error then
// names that record, which stays uncommitted.
Status run_group_worker(const ConnectOptions& connect, const std::string& group, const std::vector<std::string>& topics,
                        const GroupJob& job, const GroupWorkerOptions& options = {});

}  // namespace sedge
