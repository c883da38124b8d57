// Works on several partitions at a time, and shows the progress.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

#include "client/cli/context.h"

namespace sedge::cli::backup {

class ParallelWork {
  public:
    // Each job has one request of about a megabyte under way, which bounds the memory.
    static constexpr std::size_t kJobsAtOnce = 4;

    // `label` names the work, such as "restoring"; `unit` its jobs, such as "partitions".
    ParallelWork(const Context& context, std::string label, std::string unit, std::uint64_t total_bytes = 0)
        : context_(context), label_(std::move(label)), unit_(std::move(unit)), total_bytes_(total_bytes) {}

    // Calls job(0) to job(count - 1) on other threads, and `meanwhile` on this one about ten times a second.
    void run(std::size_t count, const std::function<void(std::size_t)>& job,
             const std::function<void()>& meanwhile = {});

    // Any thread.
    void add_done(std::uint64_t bytes) { done_bytes_ += bytes; }
    std::uint64_t done_bytes() const { return done_bytes_; }
    // No further job starts, and the running ones should end soon.
    void cancel() { is_cancelled_ = true; }
    bool is_cancelled() const { return is_cancelled_; }

  private:
    const Context& context_;
    const std::string label_, unit_;
    const std::uint64_t total_bytes_;
    std::atomic<std::uint64_t> done_bytes_{0};
    std::atomic<bool> is_cancelled_{false};
};

}  // namespace sedge::cli::backup
