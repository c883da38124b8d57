#include "node/gateway/mqtt/store/queued_batch.h"

#include <cassert>

namespace sedge::gateway::mqtt {

RecordRun begin_run(const std::shared_ptr<PublishSource>& source, const std::shared_ptr<PublishOutcome>& outcome,
                    TaskNumber waiter) {
    if (outcome->waiters.empty() || outcome->waiters.back() != waiter) outcome->waiters.push_back(waiter);
    ++outcome->unsettled;
    if (source) source->on_queued();
    return {source, outcome, nullptr, outcome->records++};
}

void RecordRun::settle(std::uint32_t count, Reason reason, TaskQueue& tasks) {
    assert(count <= records && count <= outcome->unsettled);
    for (std::uint32_t i = 0; reason != Reason::success && i < count; ++i)
        outcome->rejected.emplace_back(position + i, reason);
    position += count;
    records -= count;
    if (source) source->on_settled(count);
    outcome->unsettled -= count;
    if (outcome->unsettled != 0) return;
    outcome->is_done = true;
    for (const TaskNumber waiter : std::exchange(outcome->waiters, {})) tasks.wake(waiter);
}

void QueuedBatch::add(const RecordView& record, RecordRun run) {
    assert(is_open() && run.records == 1);
    builder_.add(record.timestamp_ms, record.key, record.value, record.headers);
    size_bytes_ = builder_.size_bytes();
    RecordRun* last = runs_.empty() ? nullptr : &runs_.back();
    const bool goes_on = last != nullptr && last->source == run.source && last->outcome == run.outcome &&
                         last->position + last->records == run.position && last->after == run.after &&
                         last->relayed_at == run.relayed_at;
    goes_on ? void(++last->records) : runs_.push_back(std::move(run));
}

void QueuedBatch::close(BatchQueue& holder) {
    assert(is_open() && holder.empty());
    holder_ = &holder;
    if (!empty()) holder.push(builder_);
}

void QueuedBatch::rewrite(const Visitor& visit) {
    if (empty()) return;
    BatchQueue own{ProducerId{}};
    BatchQueue* const holder = holder_;
    if (is_open()) close(own);
    BatchQueue& records = *holder_;
    holder_ = nullptr;
    size_bytes_ = 0;
    std::vector<RecordRun> runs = std::exchange(runs_, {});
    auto run = runs.begin();
    records.drain([&](RecordView record) {
        RecordRun one = *run;
        one.records = 1;
        ++run->position;
        if (--run->records == 0) ++run;
        if (visit(record, one)) add(record, std::move(one));
    });
    assert(run == runs.end());
    if (holder != nullptr) close(*holder);
}

void QueuedBatch::for_each(const std::function<void(const RecordView&, const RecordRun&)>& visit) const {
    if (empty()) return;
    const Buffer open = is_open() ? BatchBuilder(builder_).finish() : Buffer();
    auto run = runs_.begin();
    std::uint32_t taken = 0;
    (void)for_each_record(is_open() ? open : holder_->front().bytes, [&](Offset /*offset*/, const RecordView& record) {
        if (taken == run->records) ++run, taken = 0;
        ++taken;
        visit(record, *run);
        return true;
    });
}

void QueuedBatch::set_relayed(std::uint64_t position) {
    for (RecordRun& run : runs_) run.relayed_at = run.relayed_at.value_or(position);
}

void QueuedBatch::settle(std::uint32_t count, Reason reason, TaskQueue& tasks) {
    for (auto run = runs_.begin(); count != 0; ++run) {
        assert(run != runs_.end());
        const std::uint32_t settled = std::min(count, run->records);
        run->settle(settled, reason, tasks);
        count -= settled;
    }
    std::erase_if(runs_, [](const RecordRun& run) { return run.records == 0; });
}

}  // namespace sedge::gateway::mqtt
