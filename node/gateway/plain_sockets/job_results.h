// Stores the replies of workers in the entry's topic of results (docs/design/zmq-sockets.md#results). Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "node/gateway/plain_sockets/job_queue.h"
#include "node/gateway/plain_sockets/message_format.h"
#include "node/gateway/session/write/producer_session.h"

namespace sedge::gateway {

// A job has the first header if a caller waits for it. A result repeats that, and names its job in the second.
inline constexpr std::string_view kCallerHeader = "zmq.caller", kJobHeader = "zmq.job";

// "TOPIC/PARTITION/OFFSET"
std::string job_place(std::string_view topic, PartitionIndex partition, Offset offset);
bool has_caller(const JobQueue::Job& job);

class JobResults {
  public:
    // `is_reply`: the result is a worker's, and not the news that the job has failed.
    using OnOutcome = std::function<void(JobId, bool is_reply, const Status&)>;

    JobResults(RequestChannel& channel, const JobQueue& queue, std::string jobs_topic, ProducerSession::Options results,
               OnOutcome on_outcome);

    // No further job should start otherwise, since its reply would have to wait in memory.
    bool has_capacity() const { return waiting_.empty() && producer_.has_capacity(); }
    // Further replies should stay with their workers.
    bool is_full() const { return waiting_bytes_ > kMaxWaitingBytes; }
    // The job must stay in the queue until its outcome, which may come within the call.
    void add_reply(std::uint64_t wall_ms, JobId id, std::span<const ByteView> frames) {
        add(wall_ms, 2 * id + 1, frames);
    }
    void add_failure(std::uint64_t wall_ms, JobId id, std::string_view cause);

    // Returns when to call it again at the latest.
    std::uint64_t poll(std::uint64_t now_ms);
    void on_access_changed() { producer_.check_settings(); }
    std::optional<Stall> stall() const { return producer_.stall(); }

  private:
    static constexpr std::size_t kMaxWaitingBytes = 1U << 20;

    // A tag is twice the job's id, and one more for a reply.
    struct Waiting {
        std::uint64_t wall_ms = 0, tag = 0;
        OutgoingMessage message;
    };

    void add(std::uint64_t wall_ms, std::uint64_t tag, std::span<const ByteView> frames);
    void store(std::uint64_t wall_ms, std::uint64_t tag, std::span<const ByteView> frames);
    void report(std::uint64_t tag, const Status& outcome) { on_outcome_(tag / 2, tag % 2 != 0, outcome); }

    const JobQueue& queue_;
    const std::string jobs_topic_;
    const OnOutcome on_outcome_;
    MessageReader reader_{kDefaultValueFrame, {}};
    ProducerSession producer_;
    std::deque<Waiting> waiting_;
    std::size_t waiting_bytes_ = 0;
};

}  // namespace sedge::gateway
