#include "node/core/log/log_comparison.h"

#include <utility>

namespace sedge::node {

bool is_more_complete(const LogTip& log, const LogTip& than) {
    // A log without records may begin at any offset, after retention, and has no epoch to compare.
    if (!log.last_epoch || !than.last_epoch) return log.end > than.end;
    return std::pair(*log.last_epoch, log.end) > std::pair(*than.last_epoch, than.end);
}

void LogComparison::trust() {
    is_trusted_ = true;
    waits_since_ms_.reset();
}

void LogComparison::on_rejoined(Epoch epoch, Offset leader_end) {
    target_ = Target{epoch, leader_end};
    waits_since_ms_.reset();
}

void LogComparison::on_follower_progress(Offset durable_end, Offset leader_watermark) {
    if (is_trusted_ || !target_ || durable_end < target_->end) return;
    // This proves nothing about later epochs: the leader may be deposed without knowing it, and the disk may have
    // forgotten that it followed the successor.
    caught_up_in_ = target_->epoch;
    // A leader that commits new records is not deposed, because its successor would have to acknowledge them.
    if (leader_watermark > target_->end) trust();
}

LogComparison::Decision LogComparison::decide(std::uint64_t now_ms, Epoch won, const LogTip& own,
                                              std::span<const IsrWitness> others, std::uint64_t isr_wait_ms,
                                              std::uint64_t all_reports_ms) {
    using Action = Decision::Action;
    using State = IsrWitness::State;
    if (std::exchange(won_, won) != won) {
        won_ms_ = now_ms;
        disregarded_.clear();
    }
    const IsrWitness* best = nullptr;
    bool expects_one = false;
    bool misses_one = false;
    for (const IsrWitness& each : others) {
        if (disregarded_.contains(each.node)) continue;
        expects_one = expects_one || each.state == State::expected;
        misses_one = misses_one || each.state == State::away;
        if (each.state != State::reported) continue;
        if (best == nullptr || is_more_complete(each.position, best->position)) best = &each;
    }
    if (best != nullptr) {
        waits_since_ms_.reset();
        if (is_more_complete(best->position, own)) return {Action::yield, best->node};
        return {expects_one && now_ms < won_ms_ + all_reports_ms ? Action::wait : Action::lead, {}};
    }
    // A disregarded log was more complete, and may have held committed records.
    if (!expects_one && !misses_one) return {disregarded_.empty() ? Action::lead : Action::lead_unclean, {}};
    if (!waits_since_ms_) waits_since_ms_ = now_ms;
    // However short the configured wait is, a living member gets the time to report.
    const bool is_early = expects_one && now_ms < won_ms_ + all_reports_ms;
    return {is_early || now_ms - *waits_since_ms_ < isr_wait_ms ? Action::wait : Action::lead_unclean, {}};
}

void LogComparison::on_asked(NodeId node, std::uint64_t next_question_ms) {
    asked_ = node;
    next_question_ms_ = next_question_ms;
}

bool LogComparison::take_response(NodeId from) {
    if (asked_ != from) return false;
    asked_.reset();
    next_question_ms_ = 0;
    return true;
}

void LogComparison::on_yielded(std::uint64_t now_ms, std::uint64_t stand_back_ms) {
    stands_back_until_ms_ = now_ms + stand_back_ms;
}

}  // namespace sedge::node
