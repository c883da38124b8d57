#include "node/core/replication/election/election_pacer.h"

#include <algorithm>
#include <cassert>

namespace sedge::node {
namespace {

// Changes may queue for this long, plus half the time of the fastest one. Other partitions feel that delay.
constexpr std::uint64_t kElectionQueueMs = 250;

}  // namespace

bool ElectionPacer::admit(const PartitionId& partition) {
    if (has_turn_ == partition || (turns_.empty() && running_ < limit_)) return true;
    if (!waiting_.insert(partition).second) return false;
    std::deque<PartitionIndex>& queue = queues_[partition.topic];
    if (queue.empty()) turns_.push_back(partition.topic);
    queue.push_back(partition.partition);
    return false;
}

std::optional<PartitionId> ElectionPacer::next() {
    has_turn_.reset();
    if (!has_next()) return std::nullopt;
    const auto queue = queues_.find(turns_.front());
    turns_.pop_front();
    has_turn_ = PartitionId{queue->first, queue->second.front()};
    waiting_.erase(*has_turn_);
    queue->second.pop_front();
    if (queue->second.empty())
        queues_.erase(queue);
    else
        turns_.push_back(queue->first);
    return has_turn_;
}

void ElectionPacer::on_decided(std::uint64_t took_ms) {
    assert(running_ > 0);
    --running_;
    fastest_ms_ = std::min(fastest_ms_, took_ms);
    if (took_ms > fastest_ms_ + fastest_ms_ / 2 + kElectionQueueMs) {
        if (limit_ > min_limit_) --limit_;
    } else if (!turns_.empty() && limit_ < kMaxLimit) {
        ++limit_;
    }
    if (running_ > 0 || !turns_.empty()) return;
    limit_ = min_limit_;
    fastest_ms_ = UINT64_MAX;
}

bool ElectionPacer::admit_handover(std::uint64_t now_ms, const PartitionId& partition, std::uint64_t timeout_ms) {
    if (!turns_.empty()) return false;  // a transfer is never urgent
    std::erase_if(handover_deadlines_ms_, [now_ms](const auto& each) { return now_ms >= each.second; });
    if (handover_deadlines_ms_.size() >= kMaxHandovers) return false;
    handover_deadlines_ms_[partition] = now_ms + timeout_ms;
    return true;
}

bool ElectionPacer::is_electing(std::uint64_t now_ms, NodeId node, std::uint64_t within_ms) const {
    const auto last = last_change_ms_.find(node);
    return last != last_change_ms_.end() && now_ms < last->second + within_ms;
}

}  // namespace sedge::node
