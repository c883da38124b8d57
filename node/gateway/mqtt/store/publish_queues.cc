#include "node/gateway/mqtt/store/publish_queues.h"

#include <algorithm>
#include <string>
#include <vector>

#include "node/gateway/mqtt/base/message.h"
#include "schema/mqtt/packed_record.h"

namespace sedge::gateway::mqtt {

PartitionQueue& PublishQueues::queue_at(Placement::Place place) {
    return queues_
        .try_emplace({place.topic->name(), place.partition}, context_, table_, placement_, place, on_stranded_)
        .first->second;
}

PartitionQueue& PublishQueues::queue_for(MappedTopic& topic, const RecordView& record) {
    return queue_at({&topic, topic.partition_of(record)});
}

PublishTicket PublishQueues::add_behind(const PublishTicket& record, PartitionQueue& queue, const RecordView& copy,
                                        const std::shared_ptr<PublishSource>& source, TaskNumber waiter,
                                        bool skips_sync) {
    auto group = std::ranges::find(waiting_, record.batch, &WaitingCopies::records);
    if (group == waiting_.end()) group = waiting_.insert(group, {record.batch, &queue, skips_sync});
    group->copies.push_back({record.position, pack_record(copy), begin_run(source, group->outcome, waiter)});
    context_.memory.queued_bytes += group->copies.back().packed.size();
    return {group->outcome, group->outcome->records - 1};
}

void PublishQueues::queue_waiting_copies() {
    waiting_.remove_if([this](WaitingCopies& group) {
        if (!group.records->is_done) return false;
        for (WaitingCopy& each : group.copies) {
            context_.memory.queued_bytes -= each.packed.size();
            if (const Reason reason = PublishTicket{group.records, each.position}.reason(); is_failure(reason)) {
                each.run.settle(1, reason, context_.tasks);
            } else {
                group.queue->insert(as_retained(unpack_record(each.packed).value_or(RecordView())), std::move(each.run),
                                    group.skips_sync);
            }
        }
        return true;
    });
}

bool PublishQueues::empty() const {
    return waiting_.empty() && std::ranges::all_of(queues_, [](const auto& each) { return each.second.empty(); });
}

bool PublishQueues::is_any_down() const {
    return std::ranges::any_of(queues_, [](const auto& each) { return each.second.is_down(); });
}

bool PublishQueues::holds_relayed() const {
    return std::ranges::any_of(queues_, [](const auto& each) { return each.second.holds_relayed(); });
}

std::uint64_t PublishQueues::oldest_batch_ms() const {
    std::uint64_t oldest_ms = kNeverMs;
    for (const auto& [place, queue] : queues_) oldest_ms = std::min(oldest_ms, queue.oldest_batch_ms());
    return oldest_ms;
}

// An MQTT topic's records all lie in one queue, and join the next one before any newer record does.
void PublishQueues::follow_layout() {
    queue_waiting_copies();  // before any newer copy
    if (placement_.is_adopted()) return;
    bool can_release = true;
    for (auto& [place, queue] : queues_) can_release = queue.can_release_moved() && can_release;
    if (!can_release) return;
    std::vector<PartitionQueue::Moved> moved;
    for (auto& [place, queue] : queues_) queue.take_moved(moved);
    placement_.adopt();
    for (PartitionQueue::Moved& each : moved) requeue(each);
}

void PublishQueues::requeue(PartitionQueue::Moved& moved) {
    RecordView record = unpack_record(moved.record).value_or(RecordView());
    const MappedTopic& topic = *moved.target.topic;
    const PublishSource& source = *moved.run.source;
    on_moved_(record);
    if (!source.rights().allows(Operation::write, topic.name(), record.key)) {
        context_.environment.on_problem(MqttProblem::not_authorized, 0,
                                        "user '" + source.user() + "' may not write to the topic '" + topic.name() +
                                            "', into which a new rule has moved a publish");
        return moved.run.settle(1, Reason::not_authorized, context_.tasks);
    }
    if (topic.stamps_writer()) stamp_writer(record, source.user());
    queue_at(moved.target).insert(record, std::move(moved.run));
}

void PublishQueues::poll() {
    if (context_.is_stopping) context_.linger.hurry();
    if (context_.is_due(context_.linger.due_ms())) {
        context_.linger.close();
        for (auto& [place, queue] : queues_) queue.on_round_closed();
    }
    for (auto& [place, queue] : queues_) queue.poll();
}

}  // namespace sedge::gateway::mqtt
