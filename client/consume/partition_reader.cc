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
constexpr std::uint32_t kNoGuessAfterMiss = 64;
constexpr std::uint32_t kSameCountsToGuess = 1;
// One is read from the disk, one is on its way, one is looked at here.
constexpr std::size_t kFetchesUnderWay = 3;

}  // namespace

std::optional<PartitionReader::Fetch> PartitionReader::next_fetch(std::uint64_t now_ms) {
    if (stopped_ || now_ms < paused_until_ms_ || open_.size() >= kFetchesUnderWay) return std::nullopt;
    if (search_) {
        if (!open_.empty()) return std::nullopt;
        open_.push_back({{++last_id_, search_->asks(), true}, false, std::nullopt});
        return open_.back().fetch;
    }
    auto offset = looks_back_ ? Offset{next_offset_.value - 1} : next_offset_;
    const bool guessed = !open_.empty();
    if (guessed) {
        if (same_count_ < kSameCountsToGuess || no_guess_for_ > 0 || open_.front().answer) return std::nullopt;
        offset = open_.back().fetch.offset + last_count_;
        if (offset >= known_end_) return std::nullopt;  // it would only wait there
    }
    const Fetch fetch{++last_id_, offset};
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
    // Too far; or more answers than the node has memory for: then the fetch is sent again when no other is open.
    if (open.fetch.offset > next_offset_ || (open.guessed && open.answer->status.code == ErrorCode::busy)) {
        no_guess_for_ = kNoGuessAfterMiss;
        return false;
    }
    if (is_other_topic(open.answer->topic_id)) {
        stop({ErrorCode::unknown_topic, "the topic was deleted, and another one of its name was made"}, out);
        return false;
    }
    if (search_) {
        search(now_ms, open, out);
        return false;
    }
    if (!may_take(*open.answer, out)) return false;
    const bool joined = take_batches(open, out);
    if (!open.answer->status.ok()) {
        on_failure(now_ms, open, out);
        return false;
    }
    pause_ms_ = 0;
    const LogBounds bounds{next_offset_, open.answer->start, open.answer->stable_end, open.answer->end, open.answer->tombstone_horizon};
    if (std::exchange(bounds_, bounds) != bounds) out.news.bounds = bounds;
    return joined;
}

void PartitionReader::rewind(Offset offset) {
    next_offset_ = offset;
    read_epochs_.truncate(offset);
    open_.clear();
    search_.reset();
    epoch_.reset();
    bounds_.reset();
    looks_back_ = stopped_ = false;
    same_count_ = 0;
}

// Its offsets mean nothing there. While a client is connected it is told of the deletion; this is for who was away.
bool PartitionReader::is_other_topic(const TopicId& id) {
    if (id == TopicId{}) return false;
    const TopicId before = std::exchange(topic_id_, id);
    return before != TopicId{} && before != id;
}

// Other records have the offsets that were read, or none have.
void PartitionReader::leave_log(const Status& why, Offset start, Output& out) {
    looks_back_ = false;
    if (follows_new_log_)
        search_.emplace(read_epochs_, start);
    else
        stop(why, out);
}

void PartitionReader::search(std::uint64_t now_ms, const Open& open, Output& out) {
    const FetchAnswer& answer = *open.answer;
    const auto code = answer.status.code;
    if (code != ErrorCode::ok && code != ErrorCode::offset_out_of_range && !(code == ErrorCode::damaged && answer.next_offset)) {
        on_failure(now_ms, open, out);
        return;
    }
    if (answer.status.ok() && answer.batches.empty() && search_->asks() < answer.end) return pause(now_ms);  // it may not be read yet
    pause_ms_ = 0;
    const std::optional<Offset> parting = search_->on_answer(answer);
    if (!parting) return;
    search_.reset();
    skip_to(*parting, {ErrorCode::offset_out_of_range, kOthersNow}, out);
}

// May these batches be taken? Not if the record before them is another one than was handed over. Where only the epoch has changed, that record is
// fetched once more first.
bool PartitionReader::may_take(const FetchAnswer& answer, Output& out) {
    if (looks_back_ && answer.status.code == ErrorCode::offset_out_of_range && answer.next_offset && *answer.next_offset < next_offset_) {
        leave_log(answer.status, *answer.next_offset, out);  // it ends before that record
        return false;
    }
    if (looks_back_ && (answer.status.code == ErrorCode::damaged || answer.status.code == ErrorCode::offset_out_of_range)) {
        looks_back_ = false;  // that record is gone: nobody can tell. What else is wrong the next answer says
        out.news.has_lost_last_read = answer.status.code == ErrorCode::damaged;
        epoch_.reset();
        return false;
    }
    if (answer.status.ok() && answer.batches.empty()) looks_back_ = false;  // not to be read yet, or lost: what comes next will tell
    if (!epoch_) return true;
    const auto first = std::find_if(answer.batches.begin(), answer.batches.end(),
                                    [this](const FetchedBatch& batch) { return batch.header.end_offset() >= next_offset_; });
    if (first == answer.batches.end()) return true;
    const bool is_other = first->header.epoch != *epoch_;
    if (is_other && first->header.base_offset < next_offset_) {
        leave_log({ErrorCode::offset_out_of_range, kOthersNow}, answer.start, out);
        return false;
    }
    if (is_other && !looks_back_) {
        looks_back_ = true;
        same_count_ = 0;  // no guesses behind it
        return false;
    }
    // It was looked at, and once is enough for what is there already; what comes later may come in another log.
    if (std::exchange(looks_back_, false) && answer.end > next_offset_) epoch_.reset();
    return true;
}

// Takes what joins on to next_offset_. False if a guess that was sent meanwhile can't be right.
bool PartitionReader::take_batches(Open& open, Output& out) {
    auto& answer = *open.answer;
    const auto before = next_offset_;
    if (answer.status.ok()) known_end_ = answer.held_from.value_or(answer.end);
    for (auto& batch : answer.batches) {
        if (batch.header.end_offset() <= next_offset_) continue;
        if (batch.header.base_offset > next_offset_)
            skip_to(batch.header.base_offset, {ErrorCode::damaged, "the node has no records here"}, out);
        batch.from = next_offset_;
        next_offset_ = batch.header.end_offset();
        epoch_ = batch.header.epoch;
        read_epochs_.on_read({next_offset_, batch.header.epoch});
        out.batches.push_back(std::move(batch));
    }
    if (next_offset_ == before) return answer.batches.empty();
    bad_batches_ = 0;
    const auto count = next_offset_ - open.fetch.offset;
    same_count_ = count == last_count_ ? same_count_ + 1 : 0;
    last_count_ = count;
    if (no_guess_for_ > 0) --no_guess_for_;
    return true;
}

void PartitionReader::on_failure(std::uint64_t now_ms, const Open& open, Output& out) {
    const auto& answer = *open.answer;
    const auto& status = answer.status;
    same_count_ = 0;
    switch (status.code) {
        case ErrorCode::damaged:
            if (answer.next_offset && *answer.next_offset > next_offset_)
                skip_to(*answer.next_offset, status, out);
            else
                stop(status, out);
            return;
        case ErrorCode::offset_out_of_range:
            // Before the start: retention took the records. Beyond the end: they were lost, or never there.
            if (answer.next_offset && *answer.next_offset > next_offset_)
                skip_to(*answer.next_offset, {status.code, "removed by retention before they were read"}, out);
            else
                leave_log(status, answer.next_offset.value_or(Offset{}), out);
            return;
        case ErrorCode::corrupt_batch:
            if (++bad_batches_ >= kBadBatchTries)
                stop(status, out);
            else
                pause(now_ms);
            return;
        case ErrorCode::not_leader: pause_ms_ = std::min(pause_ms_, kLongestLeaderPauseMs / 2); [[fallthrough]];
        case ErrorCode::unreachable:
        case ErrorCode::timed_out:
            looks_back_ = epoch_ && next_offset_ != Offset{};  // the node may come back with another disk
            pause(now_ms);
            return;
        default:
            if (is_retriable(status.code))
                pause(now_ms);
            else
                stop(status, out);
    }
}

void PartitionReader::skip_to(Offset offset, Status why, Output& out) {
    ConsumerProblem problem;
    problem.status = std::move(why);
    problem.from = next_offset_;
    problem.to = offset;
    out.problems.push_back(std::move(problem));
    next_offset_ = offset;
    read_epochs_.truncate(offset);
    epoch_.reset();
    looks_back_ = false;
}

void PartitionReader::stop(const Status& why, Output& out) {
    stopped_ = true;
    ConsumerProblem problem;
    problem.status = why;
    problem.from = problem.to = next_offset_;
    problem.stopped = true;
    out.problems.push_back(std::move(problem));
}

void PartitionReader::pause(std::uint64_t now_ms) {
    pause_ms_ = std::clamp(pause_ms_ * 2, kFirstPauseMs, kLongestPauseMs);
    paused_until_ms_ = now_ms + pause_ms_;
}

}  // namespace sedge
