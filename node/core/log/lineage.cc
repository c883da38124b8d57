#include "node/core/log/lineage.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace sedge::node {

Lineage Lineage::of_unreplicated(Offset start, Offset end, Epoch last_epoch) {
    Lineage lineage;
    if (start >= end) return lineage;
    const Offset last{end.value - 1};
    if (start < last) lineage.on_append(Epoch{}, start);
    lineage.on_append(last_epoch, last);
    return lineage;
}

void Lineage::on_append(Epoch epoch, Offset offset) {
    if (!steps_.empty() && steps_.back().epoch == epoch) return;
    assert(steps_.empty() || (steps_.back().epoch < epoch && steps_.back().first < offset));
    steps_.push_back({epoch, offset});
}

void Lineage::on_unreplicated_append(Epoch epoch, Offset offset, Offset start) {
    constexpr std::size_t kMaxSteps = 16;  // each start of the node adds one, and a checkpoint has them all
    if (!steps_.empty() && steps_.back().epoch == epoch) return;
    // Before 0.4, a new identity could lower a node's epoch.
    if (!steps_.empty() && (steps_.back().epoch > epoch || steps_.back().first >= offset)) {
        steps_.clear();
        if (start < offset) on_append(Epoch{}, start);
    }
    on_append(epoch, offset);
    if (steps_.size() <= kMaxSteps) return;
    steps_.erase(steps_.begin() + 1);
    steps_.front().epoch = {};
}

std::vector<EpochEnd> Lineage::ends_below(Offset offset) const {
    std::vector<EpochEnd> ends;
    auto step = std::ranges::lower_bound(steps_, offset, {}, &Step::first);
    for (; step != steps_.begin() && std::prev(step)->epoch != Epoch{} && ends.size() < KnownLog::kMaxEpochs; offset = step->first)
        ends.insert(ends.begin(), EpochEnd{(--step)->epoch, offset});
    return ends;
}

void Lineage::truncate(Offset end) {
    while (!steps_.empty() && steps_.back().first >= end) steps_.pop_back();
}

void Lineage::forget_below(Offset start) {
    while (steps_.size() > 1 && steps_[1].first <= start) steps_.erase(steps_.begin());
}

std::optional<Epoch> Lineage::last_epoch() const {
    return steps_.empty() ? std::nullopt : std::optional(steps_.back().epoch);
}

std::optional<Epoch> Lineage::epoch_of(Offset offset) const {
    std::optional<Epoch> found;
    for (const Step& step : steps_) {
        if (step.first > offset) break;
        found = step.epoch;
    }
    return found;
}

Offset Lineage::epoch_end(Offset offset) const {
    const auto next = std::ranges::upper_bound(steps_, offset, {}, &Step::first);
    return next == steps_.end() ? Offset{UINT64_MAX} : next->first;
}

std::optional<Lineage> Lineage::from_steps(std::vector<Step> steps) {
    const auto not_rising = [](const Step& a, const Step& b) { return a.epoch >= b.epoch || a.first >= b.first; };
    if (std::adjacent_find(steps.begin(), steps.end(), not_rising) != steps.end()) return std::nullopt;
    Lineage lineage;
    lineage.steps_ = std::move(steps);
    return lineage;
}

namespace {

// Where the records of step `i` end.
Offset end_of(std::span<const Lineage::Step> steps, std::size_t i, Offset log_end) {
    return i + 1 < steps.size() ? steps[i + 1].first : log_end;
}

}  // namespace

Offset common_end(const Lineage& mine, Offset my_end, const Lineage& theirs, Offset their_end) {
    // The newest epoch that both know decides: of its records both have a prefix, and behind it they differ.
    for (std::size_t i = mine.steps().size(); i-- > 0;) {
        for (std::size_t j = theirs.steps().size(); j-- > 0;) {
            if (mine.steps()[i].epoch != theirs.steps()[j].epoch || mine.steps()[i].epoch == Epoch{}) continue;
            return std::min(end_of(mine.steps(), i, my_end), end_of(theirs.steps(), j, their_end));
        }
    }
    // No epoch in common: they share at most what lies below both their first steps, and nothing says that it is the same.
    return Offset{0};
}

Offset common_end_with_leader(const Lineage& follower, Offset follower_end, const Lineage& leader, Offset leader_end) {
    const auto steps = leader.steps();
    const bool was_unreplicated = !steps.empty() && steps.front().epoch == Epoch{};
    if (was_unreplicated && (steps.size() == 1 || follower.last_epoch() < steps[1].epoch))
        return std::min(follower_end, end_of(steps, 0, leader_end));
    return common_end(follower, follower_end, leader, leader_end);
}

Offset common_end_with_reader(const KnownLog& reader, const Lineage& leader, Offset leader_end) {
    const auto [last_epoch, position] = reader.epochs.back();
    if (reader.at_most) {
        const auto later = std::ranges::upper_bound(leader.steps(), last_epoch, {}, &Lineage::Step::epoch);
        return std::min(position, later == leader.steps().end() ? leader_end : later->first);
    }
    if (leader.last_epoch() == last_epoch) return std::min(position, leader_end);  // the usual case
    Lineage read;
    for (Offset first; const EpochEnd& each : reader.epochs) read.on_append(each.epoch, std::exchange(first, each.end));
    return common_end_with_leader(read, position, leader, leader_end);
}

}  // namespace sedge::node
