#include "tests/sim/mesh/mesh_committed.h"

#include <algorithm>
#include <string>

#include "schema/record_batch.h"
#include "tests/sim/random.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

std::string place(const MeshNode& node, const node::Broker::PartitionView& view, std::uint64_t offset) {
    return "offset " + std::to_string(offset) + " of " + view.topic + "/" + std::to_string(view.id.partition.value) + " on " + node.name() +
           " (epoch " + std::to_string(view.epoch.value) + ")";
}

}  // namespace

// What expired in the step that committed it was never looked at: a replica that keeps it longer may fill that gap later.
bool MeshCommitted::overlaps_neighbour(const Batches& committed, Batches::const_iterator batch) {
    const auto next = std::next(batch);
    return (next != committed.end() && next->first < batch->second.end) ||
           (batch != committed.begin() && std::prev(batch)->second.end > batch->first);
}

MeshCommitted::Batch MeshCommitted::batch_of(ByteView bytes) {
    Fingerprint hash;
    hash.add(bytes);
    const BatchHeader header = *read_batch_header(bytes);
    return {header.end_offset().value, hash.value(), header.is_lost ? std::optional(header.epoch) : std::nullopt};
}

bool MeshCommitted::is_same_batch(ByteView a, ByteView b) { return std::ranges::equal(a, b) || batch_of(a) == batch_of(b); }

void MeshCommitted::check(const MeshNode& node, const node::Broker::PartitionView& view) {
    Seen& seen = seen_[{node.id(), view.id}];
    if (seen.start != node.nonce() || seen.log != view.log) seen = {node.nonce(), view.log, 0, view.start.value, view.start.value};
    check_watermark(node, view, seen);
    Epoch& newest = newest_epoch_[view.id];
    newest = std::max(newest, view.epoch);
    if (view.leads && view.epoch == newest) check_leader(node, view, seen);
}

std::uint64_t MeshCommitted::end_of(const PartitionId& partition) const {
    const auto found = committed_.find(partition);
    return found == committed_.end() || found->second.empty() ? 0 : found->second.rbegin()->second.end;
}

void MeshCommitted::given_up(const PartitionId& partition, ByteView lost_batch) {
    const std::uint64_t from = read_batch_header(lost_batch)->base_offset.value;
    const Batch lost = batch_of(lost_batch);
    Batches& committed = committed_[partition];
    const bool reaches_it = !committed.empty() && committed.rbegin()->second.end >= from;
    committed.erase(committed.lower_bound(from), committed.lower_bound(lost.end));
    if (reaches_it) committed[from] = lost;
    given_up_[partition][from] = lost.end;
}

bool MeshCommitted::is_given_up(const PartitionId& partition, std::uint64_t offset) const {
    const auto all = given_up_.find(partition);
    if (all == given_up_.end()) return false;
    const auto behind = all->second.upper_bound(offset);
    return behind != all->second.begin() && offset < std::prev(behind)->second;
}

void MeshCommitted::check_watermark(const MeshNode& node, const node::Broker::PartitionView& view, Seen& seen) {
    if (view.high_watermark.value < seen.watermark) violated("the high watermark goes back: " + place(node, view, seen.watermark));
    seen.watermark = view.high_watermark.value;
    seen.checked = std::max(seen.checked, view.start.value);
    const MeshLog& log = node.disk().log(view.id);
    Batches& committed = committed_[view.id];
    while (seen.checked < seen.watermark) {
        // A purge may leave the start inside a batch.
        const auto at = seen.checked == view.start.value ? batch_from(log, seen.checked) : log.find(seen.checked);
        if (at == log.end() || at->first > seen.checked) violated("no batch begins at what is below the high watermark: " + place(node, view, seen.checked));
        const Batch batch = batch_of(at->second.view());
        if (batch.end > seen.watermark) violated("a batch is committed in part: " + place(node, view, seen.checked));
        if (is_given_up(view.id, seen.checked)) {  // it may not have heard of that yet
            seen.checked = batch.end;
            continue;
        }
        const auto [known, is_new] = committed.emplace(at->first, batch);
        if (known->second != batch) violated("committed records differ: " + place(node, view, seen.checked));
        if (is_new && overlaps_neighbour(committed, known)) violated("committed records are cut otherwise: " + place(node, view, seen.checked));
        seen.checked = batch.end;
    }
}

// Whoever leads in the newest epoch has all that anybody may have been told to be committed.
void MeshCommitted::check_leader(const MeshNode& node, const node::Broker::PartitionView& view, Seen& seen) {
    const MeshLog& log = node.disk().log(view.id);
    const Batches& committed = committed_[view.id];
    seen.complete = std::max(seen.complete, view.start.value);
    for (auto known = committed.lower_bound(seen.complete); known != committed.end(); ++known) {
        const auto at = log.find(known->first);
        if (at == log.end() || batch_of(at->second.view()) != known->second)
            violated("a leader does not have what is committed: " + place(node, view, known->first));
        seen.complete = known->second.end;
    }
}

}  // namespace sedge::sim
