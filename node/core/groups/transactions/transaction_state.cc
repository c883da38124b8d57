#include "node/core/groups/transactions/transaction_state.h"

#include <algorithm>

namespace sedge::node {
namespace {

constexpr std::size_t kTreeNodeBytes = 48;

std::size_t partition_names_bytes(const PartitionNames& partitions) {
    std::size_t bytes = partitions.size() * kTreeNodeBytes;
    for (const auto& [topic, indexes] : partitions.by_topic()) bytes += 3 * kTreeNodeBytes + topic.size();
    return bytes;
}

}  // namespace

void PartitionNames::add(std::string_view topic, PartitionIndex index) {
    auto found = by_topic_.find(topic);
    if (found == by_topic_.end()) found = by_topic_.try_emplace(std::string(topic)).first;
    if (found->second.insert(index).second) ++size_;
}

void PartitionNames::add(const PartitionNames& others) {
    for (const auto& [topic, indexes] : others.by_topic_) {
        for (const PartitionIndex index : indexes) add(topic, index);
    }
}

void PartitionNames::remove(std::string_view topic, PartitionIndex index) {
    const auto found = by_topic_.find(topic);
    if (found == by_topic_.end()) return;
    size_ -= found->second.erase(index);
    if (found->second.empty()) by_topic_.erase(found);
}

bool PartitionNames::contains(std::string_view topic, PartitionIndex index) const {
    const auto found = by_topic_.find(topic);
    return found != by_topic_.end() && found->second.contains(index);
}

std::size_t memory_bytes(const TransactionState& state) {
    std::size_t bytes = partition_names_bytes(state.partitions);
    for (const Completion& each : state.completions) bytes += sizeof each + partition_names_bytes(each.partitions);
    for (const auto& [key, offset] : state.offsets) {
        bytes += 4 * kTreeNodeBytes + std::get<0>(key).size() + std::get<1>(key).size() + offset.metadata.size();
    }
    return bytes;
}

const Completion* unfinished_in_epoch(const TransactionState& state) {
    const auto found = std::ranges::find_if(
        state.completions, [&](const Completion& each) { return each.marker.producer == state.producer; });
    return found == state.completions.end() ? nullptr : &*found;
}

TransactionMarker next_marker(TransactionState& state, bool is_commit) {
    return {state.producer, is_commit, state.keeps_epoch, state.keeps_epoch ? ++state.last_number : 0};
}

void close_transaction(TransactionState& state) {
    state.is_open = false;
    state.partitions = {};
    state.offsets.clear();
    state.abort_reason.clear();
}

}  // namespace sedge::node
