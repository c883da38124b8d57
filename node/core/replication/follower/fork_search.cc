#include "node/core/replication/follower/fork_search.h"

#include <algorithm>
#include <utility>

#include "node/core/log/replica_role.h"

namespace sedge::node {

std::optional<Offset> ForkSearch::find(Partition& partition, const Lineage& leader, Offset leader_end) {
    const FollowerRole& follower = partition.role->follower();
    const auto is_for_it = [&](const auto& each) { return each.second.partition == partition.id; };
    if (!follower.fork() && std::ranges::none_of(searches_, is_for_it)) {
        const Offset known_from = leader.steps().empty() ? leader_end : leader.steps().front().first;
        go_on({partition.id, partition.role->epoch(), leader, partition.start, std::max(partition.start, known_from),
               std::min(partition.end, leader_end)},
              partition);
    }
    return follower.fork();
}

void ForkSearch::go_on(Search search, Partition& partition) {
    if (search.low >= search.high) {
        partition.role->follower().on_fork_found(search.shared);
        return;
    }
    const std::uint64_t id = reads_.start(ReadRecords{0, partition.id, search.middle(), partition.end, 1}, *this);
    searches_.emplace(id, std::move(search));
}

// A damaged batch counts as different. That can only move the result to an earlier offset.
void ForkSearch::on_read(Now /*now*/, std::uint64_t read_id, ReadResult& result) {
    Search search = std::move(searches_.extract(read_id).mapped());
    Partition* partition = catalogue_.find(search.partition);
    if (partition == nullptr || partition->role == nullptr || !partition->role->has_follower_role()) return;
    if (partition->role->epoch() != search.role_epoch || result.outcome == ReadResult::Outcome::failed) return;
    const Offset middle = search.middle();
    const auto batch = read_batch_header(result.batches.empty() ? ByteView() : result.batches.front().view());
    if (batch.ok() && batch->epoch != Epoch{} && batch->epoch == search.leader.epoch_of(middle)) {
        const Offset end = std::min({batch->end_offset(), search.leader.epoch_end(middle), search.high});
        search.shared = search.low = std::max(end, middle + 1);
    } else {
        search.high = middle;
    }
    go_on(std::move(search), *partition);
}

}  // namespace sedge::node
