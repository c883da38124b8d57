// Hands the records of a topic to REQ or REP workers, one job for each at a time, as a member of a consumer group.
//
// Invariants:
//  - A record is acknowledged only when a worker has finished it, or its dead letter is stored; and with a topic of
//    results, only after its result is stored.
//  - While the entry has workers, it gives up a partition only after the jobs that it has started there, and all before
//    them that can run. The next owner then repeats none, however long they take.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/gateway/plain_sockets/bridge.h"
#include "node/gateway/plain_sockets/failed_jobs.h"
#include "node/gateway/plain_sockets/idle_grace.h"
#include "node/gateway/plain_sockets/job_results.h"

namespace sedge::gateway {

class JobBridge final : public Bridge {
  public:
    // How far the bridge reads past jobs that wait for their keys.
    static constexpr std::size_t kMaxHeldBytes = 8U << 20;
    // It holds large jobs of as many bytes as so many of the largest messages have.
    static constexpr std::size_t kLargestJobsHeld = 4;
    // Without a job_timeout, a job is reported after so long.
    static constexpr std::uint64_t kLongJobMs = 60'000;

    // `random_id` is not 0, and differs at each start.
    JobBridge(RequestChannel& channel, PeerSocket& socket, const ZmqEntry& entry, GroupMembership::Options group,
              std::uint64_t random_id);

    std::uint64_t poll(std::uint64_t now_ms, std::uint64_t wall_ms) override;
    void on_access_changed() override;
    void stop() override;
    bool has_stopped() const override { return group_.has_stopped() && (!entry_.stop_reply || socket_.has_finished()); }
    BridgeStatus status() const override;

  private:
    struct Worker {
        std::string address{};
        Envelope envelope{};  // of a REQ worker's request, or of the job that a REP worker has got
        Envelope answered{};  // of the last job that a REP worker has finished
        bool is_idle = false;
        bool is_late = false;  // a REP worker whose job was taken away, and that has yet to answer it
        std::optional<JobId> job{};
        std::uint64_t started_ms = 0;  // of its job; before the first, of its connection
        RecordTicket ticket{};         // of its last job
        std::uint32_t attempt = 0;

        bool takes_jobs() const { return is_idle || job.has_value(); }
    };

    bool receive();
    Worker& worker_of(PeerId peer);
    void on_message(const ReceivedMessage& message);
    void make_idle(PeerId peer, Worker& worker);
    void finish(JobId id);
    void follow_peers();
    void on_reply(JobId id, std::span<const ByteView> frames);
    void on_result(JobId id, bool is_reply, const Status& outcome);
    void on_given_up(JobId id);
    void on_failed(JobId id, std::string_view cause);
    void on_lost(Worker& worker, std::string_view cause);
    bool is_full() const;
    void add_worker_stalls(BridgeStatus& status) const;
    void end_late_jobs();
    std::uint64_t dismiss_workers();
    void follow_assignment();
    bool has_workers() const;
    bool has_jobs_to_hand_over() const;
    bool is_current(const JobQueue::Job& job) const { return group_.awaits_acknowledgement(job.ticket); }
    bool start_jobs();
    void start(JobId id);

    PeerSocket& socket_;
    const ZmqEntry entry_;
    const bool do_workers_ask_;  // they are REQ sockets
    GroupSession group_;
    IdleGrace grace_;
    JobQueue queue_;
    MemoryAccount memory_{entry_.output_memory};  // of that
    FailedJobs failures_;
    std::optional<JobResults> results_;
    std::map<PeerId, Worker> workers_;
    std::vector<PeerId> known_peers_;
    std::deque<PeerId> idle_;
    std::map<PartitionIndex, JobId> last_taken_;
    std::uint64_t last_envelope_;
    std::uint64_t now_ms_ = 0, wall_ms_ = 0, next_timeout_ms_ = kNeverMs, assignment_version_ = 0;
    bool is_catching_up_ = false;
    std::uint64_t finished_jobs_ = 0, unexpected_messages_ = 0;
    bool is_stopping_ = false;
};

}  // namespace sedge::gateway
