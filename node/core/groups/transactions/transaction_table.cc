#include "node/core/groups/transactions/transaction_table.h"

#include <algorithm>
#include <vector>

namespace sedge::node {
namespace {

// A page with the longest names still fits a frame.
constexpr std::size_t kTransactionsPerPage = 10'000;
constexpr std::size_t kTransactionPartitionsPerPage = 10'000;

std::vector<TransactionPartition> first_partitions_of(const PartitionNames& partitions, std::size_t most) {
    std::vector<TransactionPartition> listed;
    for (const auto& [topic, indexes] : partitions.by_topic()) {
        for (const PartitionIndex index : indexes) {
            if (listed.size() == most) return listed;
            listed.push_back({topic, index});
        }
    }
    return listed;
}

}  // namespace

TransactionTable::Item* TransactionTable::find(std::string_view id) {
    const auto found = entries_.find(id);
    return found == entries_.end() ? nullptr : &*found;
}

TransactionTable::Item* TransactionTable::find(ProducerId producer) {
    const auto found = by_producer_.find(producer);
    return found == by_producer_.end() ? nullptr : found->second.item;
}

TransactionTable::Item& TransactionTable::put(std::string_view id, TransactionState state) {
    Item* item = find(id);
    if (item == nullptr) {
        item = &*entries_.try_emplace(std::string(id)).first;
    } else {
        remove_from_index(*item);
    }
    item->second.state = std::move(state);
    add_to_index(*item);
    return *item;
}

void TransactionTable::erase(std::string_view id) {
    const auto found = entries_.find(id);
    if (found == entries_.end()) return;
    remove_from_index(*found);
    entries_.erase(found);
}

bool TransactionTable::on_marked(Item& item, std::uint64_t job, std::string_view topic, PartitionIndex index) {
    std::vector<Completion>& completions = item.second.state.completions;
    const auto completion = std::ranges::find(completions, job, &Completion::job);
    if (completion == completions.end()) return false;
    completion->partitions.remove(topic, index);
    if (!completion->partitions.empty()) return false;
    remove_from_index(item);
    completions.erase(completion);
    add_to_index(item);
    return true;
}

void TransactionTable::add_to_index(Item& item) {
    const TransactionState& state = item.second.state;
    for (const Completion& each : state.completions) by_producer_[each.marker.producer.id].item = &item;
    Indexed& own = by_producer_[state.producer.id];
    bytes_ -= own.bytes;
    own = {&item, memory_bytes(state)};
    bytes_ += own.bytes;
}

void TransactionTable::remove_from_index(const Item& item) {
    const auto remove = [this](ProducerId producer) {
        if (const auto node = by_producer_.extract(producer)) bytes_ -= node.mapped().bytes;
    };
    remove(item.second.state.producer.id);
    for (const Completion& each : item.second.state.completions) remove(each.marker.producer.id);
}

ListTransactionsResponse TransactionTable::list(std::uint64_t now_ms, const ListTransactionsRequest& request) const {
    ListTransactionsResponse response;
    std::vector<const Item*> page;
    std::size_t unfinished = 0;
    for (auto each = entries_.upper_bound(request.after); each != entries_.end() && !response.more; ++each) {
        if (each->second.is_idle() && !request.all) continue;
        response.more = page.size() == kTransactionsPerPage;
        if (response.more) break;
        page.push_back(&*each);
        if (!each->second.is_idle()) ++unfinished;
    }
    const std::size_t share = kTransactionPartitionsPerPage / std::max<std::size_t>(unfinished, 1);
    for (const Item* each : page) response.transactions.push_back(describe(now_ms, *each, share));
    return response;
}

// Shows the id's oldest unfinished transaction, because that is the one that holds readers up.
TransactionInfo TransactionTable::describe(std::uint64_t now_ms, const Item& item, std::size_t max_partitions) {
    const auto& [id, entry] = item;
    const TransactionState& state = entry.state;
    if (entry.is_idle()) {
        return {id, state.producer.id, state.producer.epoch, "idle", now_ms - entry.used_ms, state.timeout_ms};
    }
    if (state.completions.empty()) return describe_open(now_ms, item, max_partitions);
    const Completion& oldest = state.completions.front();
    return {id,
            oldest.marker.producer.id,
            oldest.marker.producer.epoch,
            oldest.marker.commit ? "committing" : "aborting",
            now_ms - oldest.since_ms,
            state.timeout_ms,
            first_partitions_of(oldest.partitions, max_partitions)};
}

TransactionInfo TransactionTable::describe_open(std::uint64_t now_ms, const Item& item, std::size_t max_partitions) {
    const auto& [id, entry] = item;
    const TransactionState& state = entry.state;
    return {id,
            state.producer.id,
            state.producer.epoch,
            "open",
            now_ms - entry.opened_ms.value_or(now_ms),
            state.timeout_ms,
            first_partitions_of(state.keeps_epoch ? state.partitions : entry.reported, max_partitions)};
}

std::vector<TransactionPartition> TransactionTable::pending_offsets(std::string_view group) const {
    PartitionNames pending;
    for (const auto& [id, entry] : entries_) {
        const PendingOffsets& offsets = entry.state.offsets;
        if (offsets.empty()) continue;
        auto each = offsets.lower_bound({std::string(group), {}, {}});
        for (; each != offsets.end() && std::get<0>(each->first) == group; ++each) {
            pending.add(std::get<1>(each->first), std::get<2>(each->first));
        }
    }
    return first_partitions_of(pending, limits::kMaxListedElements / 2);
}

}  // namespace sedge::node
