#include "node/gateway/mqtt/store/orphan_watch.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {

void OrphanWatch::add(TaskNumber task, std::string id, SessionBallot ballot) {
    orphans_.push_back({task, std::move(id), ballot, context_.now_ms()});
    checked_position_ = 0;
}

bool OrphanWatch::has_moved(const Orphan& orphan) const {
    return std::ranges::any_of(table_.rows(orphan.id), [&](const SessionRow& row) {
        return row.ballot > orphan.ballot && row.header().incarnation != context_.incarnation();
    });
}

// A queue that moves keeps the records, since a client that connects for each message repeats none. After a pause
// of the node, they may be older than the queue knows.
void OrphanWatch::poll() {
    if (orphans_.empty()) return;
    const std::uint64_t oldest_ms = queues_.oldest_batch_ms();
    while (!orphans_.empty() && orphans_.front().since_ms < oldest_ms) orphans_.pop_front();
    if (orphans_.empty()) return;
    if (context_.now_ms() < oldest_ms + kBatchLifeMs && context_.now_ms() >= context_.resumed_ms + kBatchLifeMs) return;
    if (std::exchange(checked_position_, table_.tail().position()) == checked_position_) return;
    for (Orphan& each : orphans_) {
        if (each.task != 0 && has_moved(each)) queues_.on_ousted(std::exchange(each.task, 0));
    }
}

}  // namespace sedge::gateway::mqtt
