#include "schema/topics/log_position.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace sedge {

LogPosition::LogPosition(ReadPosition at, TopicId topic) : known_{.topic_id = topic} { advance(at); }

LogPosition LogPosition::at_most(ReadPosition at) {
    LogPosition position({at.next, at.last_epoch == Epoch{} ? Epoch{UINT32_MAX} : at.last_epoch});
    position.known_.at_most = !position.known_.epochs.empty();
    return position;
}

ReadPosition LogPosition::last() const {
    return {next_, known_.epochs.empty() || known_.at_most ? Epoch{} : known_.epochs.back().epoch};
}

void LogPosition::name_in(FetchRequest& request) const {
    assert(known_.epochs.empty() ? !looks_back_ : known_.epochs.back().end == next_);
    request.offset = Offset{next_.value - (looks_back_ ? 1 : 0)};
    request.known = known_;
}

LogPosition::Step LogPosition::on_error(ErrorCode code, std::optional<Offset> next_offset) {
    if (code == ErrorCode::damaged && !next_offset && std::exchange(looks_back_, false)) return Step::again;
    if (!next_offset) return Step::failed;
    if (code == ErrorCode::log_changed) return rewind(std::min(*next_offset, next_));
    if (code != ErrorCode::offset_out_of_range && code != ErrorCode::damaged) return Step::failed;
    if (*next_offset > next_) {
        move_to(*next_offset);
        return Step::gap;
    }
    if (*next_offset == next_ && std::exchange(looks_back_, false)) return Step::again;  // that record is gone
    // The position lies beyond the end, and the error names the log's start.
    return code == ErrorCode::offset_out_of_range && *next_offset < next_ ? rewind(*next_offset) : Step::failed;
}

LogPosition::Step LogPosition::on_response(const FetchResponse& response, const BatchHeader* first) {
    if (known_.topic_id == TopicId{}) known_.topic_id = response.topic_id;
    if (response.topic_id != known_.topic_id && response.topic_id != TopicId{}) return Step::other_topic;
    if (!response.epochs) return first == nullptr ? Step::records : compare(*first, response.start);
    looks_back_ = false;
    const std::vector<EpochEnd>& told = *response.epochs;
    if (!told.empty() && told.back().end == next_) known_ = {told, known_.topic_id};
    return Step::records;
}

// For a response that no leader has checked: to a fetch that was sent ahead, or from release 0.4.
LogPosition::Step LogPosition::compare(const BatchHeader& first, Offset log_start) {
    const bool has_looked_back = std::exchange(looks_back_, false);
    if (known_.epochs.empty() || next_ <= log_start) return Step::records;
    const Epoch last = known_.epochs.back().epoch;
    if (first.epoch == last || (known_.at_most && first.epoch < last)) return Step::records;
    if (first.base_offset < next_) return rewind(log_start);
    if (std::exchange(awaited_epoch_, first.epoch) == first.epoch && !has_looked_back) return Step::records;
    looks_back_ = true;
    return Step::again;
}

LogPosition::Step LogPosition::rewind(Offset offset) {
    move_to(offset);
    return Step::rewound;
}

void LogPosition::advance(ReadPosition to) {
    if (to.next <= next_) return;
    std::vector<EpochEnd>& epochs = known_.epochs;
    if (std::exchange(known_.at_most, false)) epochs.clear();
    while (!epochs.empty() && epochs.back().epoch >= to.last_epoch) epochs.pop_back();
    if (epochs.size() == KnownLog::kMaxEpochs) epochs.erase(epochs.begin());
    if (to.last_epoch != Epoch{}) epochs.push_back({to.last_epoch, to.next});
    next_ = to.next;
    looks_back_ = false;
    awaited_epoch_ = {};
}

void LogPosition::move_to(Offset offset) {
    std::vector<EpochEnd>& epochs = known_.epochs;
    // The oldest epoch may have begun behind the offset.
    const auto last = std::ranges::lower_bound(epochs, offset, {}, &EpochEnd::end);
    if (last == epochs.end() || (last == epochs.begin() && offset < last->end)) {
        epochs.clear();
    } else {
        last->end = offset;
        epochs.erase(last + 1, epochs.end());
    }
    known_.at_most = known_.at_most && !epochs.empty();
    next_ = offset;
    looks_back_ = false;
    awaited_epoch_ = {};
}

}  // namespace sedge
