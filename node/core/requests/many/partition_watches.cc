#include "node/core/requests/many/partition_watches.h"

#include "node/core/requests/fetch/fetch_presenter.h"

namespace sedge::node {

Prospect prospect_of(const Partition& partition, Offset offset, Isolation isolation) {
    if (partition.is_elsewhere || offset < partition.start || offset > partition.end) return Prospect::error;
    return offset < visible_end(partition, isolation) ? Prospect::records : Prospect::nothing;
}

void PartitionWatches::add(std::uint64_t request, const PartitionId& partition, Offset offset, Isolation isolation) {
    // Clients mostly list their partitions in order, which makes the end the right place.
    const auto next = watches_.emplace_hint(watches_.end(), partition, Watch{request, offset, isolation});
    by_request_[request].push_back(next);
}

void PartitionWatches::remove(std::uint64_t request) {
    const auto removed = by_request_.extract(request);
    if (removed.empty()) return;
    for (const Watches::iterator watch : removed.mapped()) watches_.erase(watch);
}

std::vector<std::uint64_t> PartitionWatches::satisfied_by(const Partition& partition) const {
    std::vector<std::uint64_t> requests;
    for (auto [next, end] = watches_.equal_range(partition.id); next != end; ++next) {
        const Watch& watch = next->second;
        if (prospect_of(partition, watch.offset, watch.isolation) != Prospect::nothing)
            requests.push_back(watch.request);
    }
    return requests;
}

std::vector<std::uint64_t> PartitionWatches::of_topic(TopicId topic) const {
    std::vector<std::uint64_t> requests;
    for (auto next = watches_.lower_bound({topic, {}}); next != watches_.end() && next->first.topic == topic; ++next)
        requests.push_back(next->second.request);
    return requests;
}

}  // namespace sedge::node
