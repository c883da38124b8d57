// The senders of a REP input that wait for the results of their jobs (docs/design/zmq-sockets.md#results). Pure.
//
// Invariant: a caller gets a result only if that names both its request and the place where its job was stored. The
// worker's node takes the place from the log, so a job with a copy of another one's headers does not pass for that one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "node/gateway/plain_sockets/entry.h"
#include "node/gateway/plain_sockets/pending_replies.h"
#include "node/gateway/session/read/consumer_session.h"
#include "node/gateway/session/write/producer_session.h"

namespace sedge::gateway {

class Callers {
  public:
    // `random_id` differs at each start.
    Callers(RequestChannel& channel, PendingReplies& replies, const ZmqEntry& entry, std::uint64_t random_id);

    // Before that, a result could lie before the offset where the reading begins.
    bool is_ready() const { return is_ready_; }
    // Adds the header that names the request. It is valid until the next call.
    void add_request(std::uint64_t request, RecordView& job);
    void on_outcome(std::uint64_t request, const Status& outcome, TopicId topic, ProducerSession::Place place);
    // The request has got a refusal, or its caller has gone.
    void forget(std::uint64_t request) { jobs_.erase(request); }
    // Answers the requests whose jobs are stored, because the socket closes.
    void dismiss() {
        fail_stored({ErrorCode::shutting_down, "the socket closes; the job is stored, and may still run"});
    }

    // Returns when to call it again at the latest.
    std::uint64_t poll(std::uint64_t now_ms);
    std::optional<Stall> stall() const { return results_.stall(); }
    const ConsumerSession::Counters& counters() const { return results_.counters(); }

  private:
    struct Job {
        std::optional<ProducerSession::Place> place{};  // absent until it is stored
        TopicId topic{};
        bool seems_deleted = false;
    };
    struct Result {
        std::uint64_t request = 0;
        std::string place;
        OutgoingMessage reply;
    };

    std::optional<Result> own_result(const RecordView& record) const;
    // False while unread replies fill the memory. The topic then holds the further results.
    bool has_turn(const Result& result, std::uint64_t now_ms);
    // False while the place of the request's job is not known.
    bool settle(const Result& result);
    void fail_stored(const Status& cause);
    std::uint64_t look_for_deleted_jobs(std::uint64_t now_ms);
    void fail_deleted(const TopicInfo& topic);

    PendingReplies& replies_;
    const std::string jobs_topic_, prefix_;
    ConsumerSession results_;
    RequestChannel::Call description_;
    std::uint64_t next_description_ms_ = 0, known_discontinuities_ = 0;
    std::map<std::uint64_t, Job> jobs_;  // by request
    std::optional<Result> early_;        // it has overtaken the acknowledgement of its job
    std::string header_;
    MemoryAccount unread_;
    bool has_large_unread_ = false;
    bool is_ready_ = false;
};

}  // namespace sedge::gateway
