#include "node/gateway/link/growth_barrier.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::link {
namespace {

// 0 if no copy waits.
std::uint32_t next_awaited_count(const SourceGrowth& growth, const PartitionCopies& copies) {
    std::uint32_t lowest = 0;
    for (const auto& copy : copies) {
        if (const auto key = copy->held_key(); key && (lowest == 0 || key->count < lowest)) lowest = key->count;
    }
    return lowest != 0 && growth.needs_dates() ? MovedKey::kUndated : lowest;
}

}  // namespace

void GrowthBarrier::poll(TopicPair& pair, const PartitionCopies& copies) {
    SourceGrowth& growth = pair.growth;
    for (;;) {
        const std::uint32_t count = next_awaited_count(growth, copies);
        if (std::exchange(count_, count) != count) {
            ends_.clear();
            if (count != 0) description_ = pair.description_wanted = pair.descriptions_asked + 1;
        }
        if (count == 0 || pair.description_known < description_) return;
        while (ends_.size() < copies.size()) ends_.push_back(copies[ends_.size()]->end());
        const bool is_dating = count == MovedKey::kUndated;
        for (const auto& copy : copies) {
            const std::uint32_t index = copy->index().value;
            const bool is_awaited = is_dating ? index >= growth.first_count() : index < growth.count_before(count);
            if (is_awaited && !copy->has_delivered(ends_[index])) return;
        }
        is_dating ? growth.on_dated() : growth.on_passed(count);
    }
}

}  // namespace sedge::gateway::link
