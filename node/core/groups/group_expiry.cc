#include "node/core/groups/group_expiry.h"

#include <algorithm>

namespace sedge::node {
namespace {

// A coordinator that runs for less than one interval adds nothing to the idle times.
constexpr std::uint64_t kSweepsPerExpiry = 16, kShortestSweepMs = 100, kLongestSweepMs = 300'000;
constexpr std::uint64_t kSweepRetryMs = 1'000;
constexpr std::size_t kIdleRecordBytes = 400;  // in the log, with the longest name

}  // namespace

void GroupExpiry::begin(std::uint64_t now_ms) {
    swept_ms_ = ordered_ms_ = now_ms;
    for (const auto& [name, group] : store_.groups()) store_.set_active(name, false);
}

std::uint64_t GroupExpiry::next_tick_ms() const {
    if (sweep_) return retry_ms_;
    const bool visits_all = expiry_ms_ != UINT64_MAX || keeps_order_;
    const bool has_candidates = visits_all ? !store_.groups().empty() : store_.usage().classic_bytes > 0;
    if (!has_candidates) return UINT64_MAX;
    return std::max(retry_ms_,
                    swept_ms_ + std::clamp(expiry_ms_ / kSweepsPerExpiry, kShortestSweepMs, kLongestSweepMs));
}

void GroupExpiry::on_tick(std::uint64_t now_ms) {
    if (now_ms < next_tick_ms()) return;
    if (!store_.room().has_all()) {
        retry_ms_ = now_ms + kSweepRetryMs;
        return;
    }
    if (!sweep_) {
        sweep_ = Sweep{now_ms - swept_ms_};
        sweep_->stores_order = keeps_order_ && now_ms >= ordered_ms_ + kOrderSweepMs;
        if (sweep_->stores_order) ordered_ms_ = now_ms;
    }
    // Together the records of one tick take no more space than the largest single record.
    std::size_t records_left = std::max<std::size_t>(store_.limits().record_bytes / kIdleRecordBytes, 1);
    for (auto next = store_.groups().lower_bound(sweep_->next_group); next != store_.groups().end();) {
        sweep_->next_group = (next++)->first;
        if (records_left == 0) return;
        if (visit(sweep_->next_group, *sweep_)) --records_left;
    }
    sweep_.reset();
    swept_ms_ = now_ms;
}

bool GroupExpiry::visit(const std::string& name, const Sweep& sweep) {
    const ConsumerGroup& group = store_.group(name);
    const bool was_active = group.is_active;
    store_.set_active(name, false);
    const bool has_offsets = !group.committed.empty();
    const std::uint64_t limit_ms = has_offsets ? expiry_ms_ : std::min(expiry_ms_, kEmptyClassicMs);
    if (was_active || group.member_count() > 0 || (limit_ms == UINT64_MAX && !sweep.stores_order)) return false;
    const std::uint64_t idle_ms = limit_ms == UINT64_MAX ? store_.idle_ms(group) : group.idle_ms + sweep.credit_ms;
    store_.store(name, idle_ms < limit_ms ? encode_idle_record(idle_ms) : encode_group_deleted());
    if (idle_ms >= limit_ms && has_offsets && listener_ != nullptr) listener_->on_group_expired(name, idle_ms);
    return true;
}

}  // namespace sedge::node
