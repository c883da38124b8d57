// Counts the workers that each job has lost, and stores a job as a dead letter after its last attempt. Pure.
//
// The counts belong to records, so they outlast the entry's membership: a job that ends the only worker would otherwise
// begin anew with each start of that worker.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "node/gateway/session/producer_session.h"
#include "node/gateway/zmq_plain/job_queue.h"

namespace sedge::gateway {

class FailedJobs {
  public:
    struct Options {
        std::string topic, group;
        std::uint32_t retries = 0;
        std::string dead_letter;  // empty: there is no such topic
        ProducerId producer_id;
    };
    // The job is still taken.
    using OnBuried = std::function<void(JobId)>;

    FailedJobs(RequestChannel& channel, JobQueue& queue, Options options, OnBuried on_buried);

    // `cause` must be a literal.
    void count_attempt(const JobQueue::Job& job, std::string_view cause);
    bool may_try(const JobQueue::Job& job) const;
    void forget(const JobQueue::Job& job);
    // Requires a job that is taken, and that may not be tried.
    void give_up(std::uint64_t now_ms, JobId id);

    // Returns when to call it again at the latest.
    std::uint64_t poll(std::uint64_t now_ms);
    void on_access_changed();
    std::optional<Stall> stall() const;
    std::uint64_t dead_letters() const { return producer_ ? producer_->counters().stored_records : 0; }

  private:
    struct Attempts {
        std::uint32_t count = 0;
        std::string_view last_cause;
    };
    // The timestamp tells apart the records of a topic that was created anew.
    using Place = std::tuple<PartitionIndex, Offset, std::uint64_t>;

    static Place place_of(const JobQueue::Job& job);
    Attempts attempts_of(const JobQueue::Job& job) const;
    void bury(JobId id);
    void on_outcome(JobId id, const Status& outcome);
    void hold(JobId id, const std::string& remedy);

    JobQueue& queue_;
    const Options options_;
    const OnBuried on_buried_;
    std::optional<ProducerSession> producer_;
    std::map<Place, Attempts> attempts_;
    std::deque<JobId> unburied_;
    std::map<JobId, Stall> held_;
    std::deque<JobId> rejected_;  // by the dead-letter topic, which may be changed to take them
    std::uint64_t now_ms_ = 0, retry_ms_ = kNeverMs;
};

// "the job at offset 5 of jobs/0 with the key 'a'"
std::string name_of(const JobQueue::Job& job, std::string_view topic);

}  // namespace sedge::gateway
