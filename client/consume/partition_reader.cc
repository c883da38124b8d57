#include "client/consume/partition_reader.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "client/net/leader_change.h"

namespace sedge {
namespace {

constexpr std::uint32_t kFirstPauseMs = 20;
constexpr std::uint32_t kLongestPauseMs = 1'000;
// A batch that arrives damaged was perhaps damaged on its way: so often it is fetched again before the reader stops.
constexpr std::uint32_t kBadBatchTries = 4;
constexpr const char* kOthersNow = "the log was cut off or began anew, and other records have these offsets now";
constexpr const char* kExpired = "removed by retention before they were read";
constexpr std::uint32_t kNoGuessAfterMiss = 64;
constexpr std::uint32_t kSameCountsToGuess = 1;
// One is read from the disk, one is on its way, one is looked at here.
constexpr std::size_t kFetchesUnderWay = 3;

}  // namespace

std::optional<PartitionReader::Fetch> PartitionReader::next_fetch(std::uint64_t now_ms) {
    if (stopped_ || now_ms < paused_until_ms_ || open_.size() >= kFetchesUnderWay) return std::nullopt;
    FetchRequest request;
    position_.name_in(request);
    const bool guessed = !open_.empty();
    if (guessed) {
        if (same_count_ < kSameCountsToGuess || no_guess_for_ > 0 || open_.front().answer || position_.is_looking_back()) return std::nullopt;
        request.offset = open_.back().fetch.offset + last_count_;
        request.known.reset();
        if (request.offset >= known_end_) return std::nullopt;  // it would only wait there
    }
    const Fetch fetch{++last_id_, request.offset, std::move(request.known)};
    open_.push_back({fetch, guessed, std::nullopt});
    return fetch;
}

std::uint64_t PartitionReader::resumes_ms() const {
    return stopped_ || !open_.empty() ? std::numeric_limits<std::uint64_t>::max() : paused_until_ms_;
}

void PartitionReader::on_answer(std::uint64_t now_ms, std::uint64_t id, FetchAnswer answer, Output& out) {
    const auto found = std::find_if(open_.begin(), open_.end(), [id](const Open& open) { return open.fetch.id == id; });
    if (found == open_.end() || stopped_) return;  // given up meanwhile
    found->answer = std::move(answer);
    while (!open_.empty() && open_.front().answer) {
        auto open = std::move(open_.front());
        open_.pop_front();
        // What was guessed behind a fetch that did not go well is not worth waiting for.
        if (!settle(now_ms, open, out)) open_.clear();
    }
}

bool PartitionReader::settle(std::uint64_t now_ms, Open& open, Output& out) {
    using Step = LogPosition::Step;
    const FetchAnswer& answer = *open.answer;
    const Offset from = next_offset();
    // Too far; or an error, as with more answers than the node has memory for: then the fetch is sent again when no other is open.
    if (open.fetch.offset > from || (open.guessed && !answer.status.ok())) {
        no_guess_for_ = kNoGuessAfterMiss;
        return false;
    }
    const auto first = std::ranges::find_if(answer.batches, [from](const FetchedBatch& each) { return each.header.end_offset() >= from; });
    const ReadPosition before = position_.last();
    const bool has_log = answer.status.ok() || !answer.batches.empty();
    switch (has_log ? position_.on_response(answer.log, first == answer.batches.end() ? nullptr : &first->header)
                    : position_.on_error(answer.status.code, answer.next_offset)) {
        case Step::records: break;
        case Step::again: out.news.has_lost_last_read = answer.status.code == ErrorCode::damaged; return false;
        case Step::gap:
            report_move(from, answer.status.code == ErrorCode::damaged ? answer.status : Status{answer.status.code, kExpired}, out);
            return false;
        case Step::rewound:
            if (follows_new_log_) {
                report_move(from, {ErrorCode::offset_out_of_range, kOthersNow}, out);
            } else {
                position_ = LogPosition(before, topic_id());
                stop(answer.status.code == ErrorCode::offset_out_of_range ? answer.status : Status{ErrorCode::offset_out_of_range, kOthersNow}, out);
            }
            return false;
        case Step::other_topic: stop({ErrorCode::unknown_topic, "the topic was deleted, and another one of its name was made"}, out); return false;
        case Step::failed: on_failure(now_ms, answer.status, out); return false;
    }
    const bool joined = take_batches(open, out);
    if (!answer.status.ok()) {
        on_failure(now_ms, answer.status, out);
        return false;
    }
    pause_ms_ = 0;
    const FetchResponse& log = answer.log;
    const LogBounds bounds{next_offset(), log.start, log.stable_end.value_or(log.high_watermark), log.end, log.tombstone_horizon};
    if (std::exchange(bounds_, bounds) != bounds) out.news.bounds = bounds;
    return joined;
}

void PartitionReader::rewind(Offset offset) {
    position_.move_to(offset);
    open_.clear();
    bounds_.reset();
    stopped_ = false;
    same_count_ = 0;
}

// Takes what joins on to the position. False if a guess that was sent meanwhile can't be right.
bool PartitionReader::take_batches(Open& open, Output& out) {
    auto& answer = *open.answer;
    const auto before = next_offset();
    if (answer.status.ok()) known_end_ = answer.held_from.value_or(answer.log.end);
    for (auto& batch : answer.batches) {
        const Offset from = next_offset();
        if (batch.header.end_offset() <= from) continue;
        if (batch.header.base_offset > from) {
            position_.move_to(batch.header.base_offset);
            report_move(from, {ErrorCode::damaged, "the node has no records here"}, out);
        }
        batch.from = next_offset();
        position_.advance({batch.header.end_offset(), batch.header.epoch});
        out.batches.push_back(std::move(batch));
    }
    if (next_offset() == before) return answer.batches.empty();

    bad_batches_ = 0;
    const auto count = next_offset() - open.fetch.offset;
    same_count_ = count == last_count_ ? same_count_ + 1 : 0;
    last_count_ = count;
    if (no_guess_for_ > 0) --no_guess_for_;
    return true;
}

void PartitionReader::on_failure(std::uint64_t now_ms, const Status& status, Output& out) {
    same_count_ = 0;
    switch (status.code) {
        case ErrorCode::corrupt_batch:
            if (++bad_batches_ >= kBadBatchTries)
                stop(status, out);
            else
                pause(now_ms);
            return;
        case ErrorCode::not_leader: pause_ms_ = std::min(pause_ms_, kLongestLeaderPauseMs / 2); [[fallthrough]];
        case ErrorCode::unreachable:
        case ErrorCode::timed_out:
            position_.look_back();  // the node may come back with that record damaged
            pause(now_ms);
            return;
        default:
            if (is_retriable(status.code))
                pause(now_ms);
            else
                stop(status, out);
    }
}

void PartitionReader::report_move(Offset from, Status why, Output& out) const {
    ConsumerProblem problem;
    problem.status = std::move(why);
    problem.from = from;
    problem.to = next_offset();
    out.problems.push_back(std::move(problem));
}

void PartitionReader::stop(const Status& why, Output& out) {
    stopped_ = true;
    ConsumerProblem problem;
    problem.status = why;
    problem.from = problem.to = next_offset();
    problem.stopped = true;
    out.problems.push_back(std::move(problem));
}

void PartitionReader::pause(std::uint64_t now_ms) {
    pause_ms_ = std::clamp(pause_ms_ * 2, kFirstPauseMs, kLongestPauseMs);
    paused_until_ms_ = now_ms + pause_ms_;
}

}  // namespace sedge
