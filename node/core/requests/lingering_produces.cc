#include "node/core/requests/lingering_produces.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "node/core/log/replica_role.h"

namespace sedge::node {

LingeringProduce::LingeringProduce(ConnectionId from, std::uint64_t correlation_id, const ProduceRequest& request,
                                   ByteView batch)
    : from_(std::move(from)), batch_(batch.begin(), batch.end()) {
    encode_request(correlation_id, request, header_);
}

Request LingeringProduce::request() const { return std::get<Request>(decode_request(header_)); }

std::size_t LingeringProduces::add(Partition& partition, ProducerId producer, LingeringProduce produce) {
    assert(is_led_here(partition));
    partition.has_lingering = true;
    entries_.push_back({std::move(produce), partition.id, appender_.append_epoch(partition), partition.life, producer});
    return bytes_[partition.id] += entries_.back().produce.size_bytes();
}

bool LingeringProduces::take_held_back(Now now, ProducerId producer, const Partition& partition) {
    return now.monotonic_ms < held_back_until_ms_ && held_back_.erase({producer, partition.id}) != 0;
}

bool LingeringProduces::is_leadership_ending() const {
    return std::ranges::any_of(bytes_, [this](const auto& each) {
        const Partition* partition = catalogue_.find(each.first);
        if (partition == nullptr || !is_led_here(*partition)) return true;
        return partition->is_replicated() &&
               partition->role->leader().transfer.purpose() != TransferState::Purpose::none;
    });
}

std::vector<LingeringProduces::Entry> LingeringProduces::take(Now now) {
    constexpr std::uint64_t kNextBatchMs = 1'000;
    if (now.monotonic_ms >= held_back_until_ms_) held_back_.clear();
    std::map<ProducerId, std::size_t> batches;
    for (const Entry& each : entries_) ++batches[each.producer];
    for (const Entry& each : entries_) {
        if (each.producer == ProducerId{} || batches[each.producer] < limits::kBatchesInFlight) continue;
        if (held_back_.empty()) held_back_until_ms_ = now.monotonic_ms + kNextBatchMs;
        held_back_.emplace(each.producer, each.partition);
    }
    for (const auto& [id, bytes] : std::exchange(bytes_, {})) {
        if (Partition* partition = catalogue_.find(id)) partition->has_lingering = false;
    }
    return std::exchange(entries_, {});
}

Partition* LingeringProduces::partition_of(const Entry& entry) const {
    Partition* partition = catalogue_.find(entry.partition);
    if (partition == nullptr || catalogue_.find(entry.partition.topic)->is_ending || !is_led_here(*partition))
        return nullptr;
    return partition->life == entry.life && appender_.append_epoch(*partition) == entry.epoch ? partition : nullptr;
}

}  // namespace sedge::node
