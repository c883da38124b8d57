#include "node/core/log/lost_batches.h"

#include <algorithm>
#include <utility>

#include "node/core/log/replica_log.h"
#include "node/core/log/retention/record_clock.h"

namespace sedge::node {

std::vector<SharedBytes> lost_batches(const Partition& partition, Offset from, Offset to) {
    std::vector<SharedBytes> batches;
    const Lineage& history = partition.lineage;
    const auto steps = history.steps();
    while (from < to) {
        const auto next = std::ranges::find_if(steps, [from](const Lineage::Step& step) { return step.first > from; });
        const Offset end = std::min({to, next == steps.end() ? to : next->first, from + UINT32_MAX});
        Buffer batch = make_lost_batch(static_cast<std::uint32_t>(end - from));
        stamp_batch(batch, from, kNoAppendTime, history.epoch_of(from).value_or(Epoch{}));
        batches.push_back(SharedBytes::take(std::move(batch)));
        from = end;
    }
    return batches;
}

}  // namespace sedge::node
