// Fetches of one partition: which to send next, and in what order their answers count. A pure state machine, so that it is tested
// without sockets; internal to libsedge.
//
// What is kept at every moment: what has been handed over is exactly the records from the start up to next_offset(), without gaps
// except those reported. An answer counts only if it joins on there; anything else is fetched again.
//
// To keep the pipe full, more fetches are sent before the first is answered. Where they should begin is not known for sure: the
// guess is that the next answers span as many offsets as the last ones did. A guess that was too far leaves a gap, and its answer is
// thrown away; after one of those, or when the node has no memory for it, no guesses are made for a while.
//
// When the log no longer has what was read (log_position.h), the reader stops; or, if it was told to, goes on where the leader says.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "client/consumer.h"
#include "client/consume/fetch_answer.h"
#include "client/consume/log_news.h"
#include "schema/topics/log_position.h"

namespace sedge {

class PartitionReader {
  public:
    explicit PartitionReader(ReadPosition start, bool follows_new_log = false, TopicId topic = {})
        : follows_new_log_(follows_new_log), position_(start, topic) {}

    struct Fetch {
        std::uint64_t id = 0;
        Offset offset;
        std::optional<KnownLog> known{};  // a guess has none
    };
    // The fetch that should be sent now, if any; nullopt while enough are under way, during a pause, and when stopped.
    std::optional<Fetch> next_fetch(std::uint64_t now_ms);
    // When next_fetch() may have something, if it is only waiting for time.
    std::uint64_t resumes_ms() const;

    // What an answer brings to hand over, in order.
    struct Output {
        std::vector<FetchedBatch> batches;
        std::vector<ConsumerProblem> problems;  // without topic and partition
        LogNews news{};                         // without the partition
    };
    void on_answer(std::uint64_t now_ms, std::uint64_t id, FetchAnswer answer, Output& out);
    // Goes on at `offset`. The answers to earlier fetches do not count.
    void rewind(Offset offset);

    Offset next_offset() const { return position_.next(); }
    TopicId topic_id() const { return position_.topic_id(); }  // zeros: not known yet
    // There is more, as far as the last answer knew.
    bool is_behind() const { return next_offset() < known_end_; }
    bool is_fetching() const { return !open_.empty(); }
    bool stopped() const { return stopped_; }

  private:
    struct Open {
        Fetch fetch;
        bool guessed = false;
        std::optional<FetchAnswer> answer;
    };
    bool settle(std::uint64_t now_ms, Open& open, Output& out);
    bool take_batches(Open& open, Output& out);
    void on_failure(std::uint64_t now_ms, const Status& status, Output& out);
    void report_move(Offset from, Status why, Output& out) const;
    void stop(const Status& why, Output& out);
    void pause(std::uint64_t now_ms);

    const bool follows_new_log_;
    LogPosition position_;
    Offset known_end_;
    std::optional<LogBounds> bounds_;   // as last reported
    std::deque<Open> open_;             // in the order of their offsets
    std::uint64_t last_id_ = 0;
    std::uint64_t last_count_ = 0;      // offsets of the last answer
    std::uint32_t same_count_ = 0;      // answers in a row that had as many
    std::uint32_t no_guess_for_ = 0;    // answers
    std::uint64_t paused_until_ms_ = 0;
    std::uint32_t pause_ms_ = 0;
    std::uint32_t bad_batches_ = 0;     // in a row at the position
    bool stopped_ = false;
};

}  // namespace sedge
