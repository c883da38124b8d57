#include "node/gateway/mqtt/base/log_history.h"

#include <algorithm>
#include <utility>

#include "node/gateway/mqtt/base/record_chunk.h"
#include "node/gateway/session/fetching.h"

namespace sedge::gateway::mqtt {

std::shared_ptr<const HistoryCheck> LogHistory::check(std::uint64_t offset, std::uint32_t epoch, TaskNumber waiter) {
    Round& round = waiting_[epoch];
    round.offset = std::max(round.offset, offset);
    round.waiters.push_back(waiter);
    return round.check;
}

void LogHistory::poll() {
    while (running_ ? running_->search.is_done() : !waiting_.empty()) {
        if (running_) {
            *running_->round.check = {true, running_->search.shared_end().value};
            for (const TaskNumber waiter : running_->round.waiters) context_.tasks.wake(waiter);
            running_.reset();
            continue;
        }
        auto next = waiting_.extract(waiting_.begin());
        const DivergenceSearch search({Offset{next.mapped().offset}, Epoch{next.key()}}, Offset{});
        running_ = std::make_unique<Running>(Running{std::move(next.mapped()), search});
    }
    if (!running_ || call_.is_pending() || !context_.is_due(retry_.due_ms())) return;
    Running& running = *running_;
    if (running.needs_end) {
        return call_.start(topic_.end_request(partition_, Isolation::uncommitted),
                           [this, &running](const Reply& reply) { on_end(running, reply); });
    }
    call_.start(probe_of(topic_.name(), PartitionIndex{partition_}, running.search.probe()),
                [this, &running](const Reply& reply) { on_probe(running, reply); });
}

// A replaced leader may answer a fetch with nothing. Only list_offsets proves where the log ends.
void LogHistory::on_probe(Running& running, const Reply& reply) {
    const ErrorResponse* error = reply.error();
    if (const std::optional<BatchHeader> batch = first_batch_of(reply)) {
        retry_.on_success();
        running.search.on_batch(*batch);
    } else if (error == nullptr) {
        running.needs_end = true;
    } else if (end_of_gap(error->status.code, error->next_offset, running.search.probe())) {
        running.search.on_unreadable();
    } else {
        running.needs_end = error->status.code == ErrorCode::offset_out_of_range;
        if (!running.needs_end) on_failure(error->status);
    }
}

void LogHistory::on_end(Running& running, const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) return on_failure(error->status);
    running.needs_end = false;
    const Offset end = std::get<ListOffsetsResponse>(reply.body).offset;
    if (running.search.probe() < end) return on_failure({ErrorCode::not_leader, "its leader is catching up"});
    while (!running.search.is_done() && running.search.probe() >= end) running.search.on_beyond_end();
}

void LogHistory::on_failure(const Status& status) {
    topic_.on_error(status.code);
    context_.on_failure(retry_, "read the topic '" + topic_.name() + "'", status);
}

}  // namespace sedge::gateway::mqtt
