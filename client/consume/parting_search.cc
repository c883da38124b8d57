#include "client/consume/parting_search.h"

#include <algorithm>

namespace sedge {

void ReadEpochs::on_read(ReadPosition position) {
    constexpr std::size_t kMostEpochs = 64;
    if (position.last_epoch == Epoch{}) return;
    if (!ends_.empty() && ends_.back().last_epoch == position.last_epoch) ends_.pop_back();
    if (ends_.size() == kMostEpochs) ends_.erase(ends_.begin());
    ends_.push_back(position);
}

void ReadEpochs::truncate(Offset offset) {
    const auto last = std::ranges::lower_bound(ends_, offset, {}, &ReadPosition::next);
    if (last == ends_.end()) return;
    last->next = offset;
    ends_.erase(offset == Offset{} ? last : last + 1, ends_.end());
}

PartingSearch::PartingSearch(const ReadEpochs& read, Offset start) : PartingSearch(ReadPosition{}, start) {
    earlier_ = read.ends();
    if (!earlier_.empty()) take_earlier_epoch();
}

void PartingSearch::take_earlier_epoch() {
    read_ = earlier_.back();
    earlier_.pop_back();
    low_ = asks_ = start_;
    high_ = read_.next;
    has_new_ = false;
}

std::optional<Offset> PartingSearch::on_answer(const FetchAnswer& answer) {
    if (answer.status.code == ErrorCode::offset_out_of_range) {  // the log has changed meanwhile
        start_ = low_ = asks_ = answer.next_offset.value_or(Offset{});
        high_ = read_.next;
        has_own_ = has_new_ = false;
        return start_ < high_ ? std::nullopt : std::optional(start_);
    }
    if (answer.status.code == ErrorCode::damaged) {
        // What can be read behind the damage tells.
        if (answer.next_offset && *answer.next_offset < high_ && *answer.next_offset > asks_) {
            asks_ = *answer.next_offset;
            return std::nullopt;
        }
        high_ = std::min(high_, asks_);
    } else if (answer.batches.empty()) {
        high_ = std::min(high_, asks_);
    } else {
        const BatchHeader& batch = answer.batches.front().header;
        high_ = std::min(high_, answer.end);
        if (batch.epoch > read_.last_epoch) {
            has_new_ = true;
            high_ = std::min(high_, batch.base_offset);
        } else {
            has_own_ = has_own_ || batch.epoch == read_.last_epoch;
            low_ = batch.end_offset();
        }
    }
    if (low_ >= high_ && !has_own_ && !earlier_.empty()) {
        take_earlier_epoch();
        return std::nullopt;
    }
    if (low_ >= high_) return has_own_ || has_new_ ? std::max(start_, high_) : start_;
    asks_ = Offset{low_.value + (high_.value - low_.value) / 2};
    return std::nullopt;
}

}  // namespace sedge
