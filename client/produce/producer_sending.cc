// The producer on its connection's thread: batches leave, are answered, and are reported.
#include <algorithm>
#include <string>
#include <utility>

#include "client/produce/producer_impl.h"

namespace sedge {

std::uint64_t Producer::Impl::work(std::uint64_t now_ms) {
    own_thread_.store(std::this_thread::get_id(), std::memory_order_relaxed);
    bool abandon = false;
    Status aborted;
    {
        const Lock lock(mutex_);
        follow_growth();
        working_ = active_;
        abandon = abandoning_;
        if (transaction_.drops_batches()) aborted = transaction_.refusal();
    }
    if (abandon) {
        fail_batches({ErrorCode::shutting_down, "given up before it was acknowledged"});
        const Lock lock(mutex_);
        abandoning_ = false;
        changed_.notify_all();
        return is_transactional() ? now_ms : kNever;
    }
    if (!aborted.ok()) fail_batches(aborted);
    auto next = kNever;
    for (auto* partition : working_) next = std::min(next, work_on(*partition, now_ms));
    const Lock lock(mutex_);
    if (!working_.empty()) {
        std::erase_if(active_, [](Partition* partition) {
            const bool idle = !partition->filling && partition->complete.empty() && partition->sender->idle();
            partition->listed = !idle;
            return idle;
        });
    }
    return is_transactional() ? std::min(next, send_end_request(lock, now_ms)) : next;
}

void Producer::Impl::follow_growth() {
    const bool has_new_topics = std::exchange(followed_topics_, topics_.size()) != topics_.size();
    if (std::exchange(followed_routes_, connection_.routes_version()) == connection_.routes_version() && !has_new_topics) return;
    for (auto& [name, topic] : topics_)
        if (const TopicShape shape = connection_.shape_of(name); shape.id == topic.id) set_shape(topic, shape);
}

// All batches of a partition that are under way go the same way, so that none overtakes another. False: there is a better way now, and
// those on the old one have to arrive first.
bool Producer::Impl::choose_route(Partition& partition) {
    const auto version = connection_.routes_version();
    if (partition.routes_version == version) return true;
    auto best = connection_.to_leader(partition.topic, partition.index);
    if (best != partition.route && partition.sender->waits_for_answers()) return false;
    partition.route = std::move(best);
    partition.routes_version = version;
    return true;
}

std::uint64_t Producer::Impl::work_on(Partition& partition, std::uint64_t now_ms) {
    if (connection_.has_quota()) partition.sender->postpone_deadlines(now_ms + options_.delivery_timeout_ms);
    const bool may_send = choose_route(partition);
    auto next = partition.sender->work(now_ms);
    while (may_send && partition.sender->has_room()) {
        auto batch = take_ready(partition, now_ms, next);
        if (!batch) return next;
        partition.sender->send(std::move(batch));
    }
    give_up_overdue(partition, now_ms);
    return next;
}

// The next batch that should leave now, if there is one.
std::unique_ptr<OutgoingBatch> Producer::Impl::take_ready(Partition& partition, std::uint64_t now_ms, std::uint64_t& next_ms) {
    const Lock lock(mutex_);
    if (transaction_.drops_batches()) return nullptr;
    if (partition.complete.empty()) {
        if (!partition.filling) return nullptr;
        const auto leaves = partition.filling->leaves_ms;
        if (now_ms < leaves) {
            next_ms = std::min(next_ms, leaves);
            return nullptr;
        }
        return close_filling(partition);
    }
    auto batch = std::move(partition.complete.front());
    partition.complete.pop_front();
    return batch;
}

// Batches that never got away for as long as they may wait.
void Producer::Impl::give_up_overdue(Partition& partition, std::uint64_t now_ms) {
    std::vector<std::unique_ptr<OutgoingBatch>> overdue;
    {
        const Lock lock(mutex_);
        while (!partition.complete.empty() && now_ms >= partition.sender->deadline_ms(*partition.complete.front())) {
            overdue.push_back(std::move(partition.complete.front()));
            partition.complete.pop_front();
        }
        if (partition.filling && partition.complete.empty() && now_ms >= partition.sender->deadline_ms(*partition.filling))
            overdue.push_back(close_filling(partition));
    }
    for (auto& batch : overdue) deliver(partition, *batch, {ErrorCode::timed_out, "could not be sent in time"}, nullptr);
}

void Producer::Impl::transmit(Partition& partition, const OutgoingBatch& batch, std::uint64_t attempt) {
    {
        const Lock lock(mutex_);
        ++stats_.batches_sent;
        if (batch.attempts > 1) ++stats_.batches_retried;
    }
    ProduceRequest request;
    request.topic = partition.topic;
    request.partition = partition.index;
    request.acks = options_.acks;
    if (options_.acks == Acks::none) {
        transmit_unanswered(partition, request, batch, attempt);
        return;
    }
    const auto settle = [this, &partition, attempt](Reply& reply) {
        const auto* stored = std::get_if<ProduceResponse>(&reply.body);
        auto status = std::move(reply.status);
        if (status.ok() && stored == nullptr) status = {ErrorCode::bad_request, "the node's answer makes no sense"};
        if (status.code == ErrorCode::unknown_partition && Connection::now_ms() < partition.is_new_until_ms) status.code = ErrorCode::not_leader;
        if (status.code == ErrorCode::unknown_producer) look_up_again(partition.topic);  // it may have been made anew, with more partitions
        partition.sender->on_answer(Connection::now_ms(), attempt, status, reply.maybe_done || is_maybe_done(status.code), stored);
    };
    connection_.send(request, batch.bytes, 0, settle, partition.route);
}

// Nothing is said to the batch, but what is asked behind it takes the same way to the leader: when that is answered, the batch has been read, too.
void Producer::Impl::transmit_unanswered(Partition& partition, const ProduceRequest& request, const OutgoingBatch& batch,
                                         std::uint64_t attempt) {
    const auto settle = [&partition, attempt](Reply& reply) {
        ProduceResponse read;
        read.partition = partition.index;
        const bool was_answered = !reply.node.empty();  // whatever it says
        partition.sender->on_answer(Connection::now_ms(), attempt, was_answered ? Status{} : reply.status, reply.maybe_done, &read);
    };
    connection_.send(request, batch.bytes, 0, {}, partition.route);
    connection_.send(ListOffsetsRequest{partition.topic, partition.index, ListOffsetsRequest::At::end, 0}, {}, 0, settle, partition.route);
}

void Producer::Impl::deliver(const Partition& partition, OutgoingBatch& batch, const Status& status, const ProduceResponse* stored) {
    Delivery delivery;
    delivery.status = status;
    delivery.topic = partition.topic;
    delivery.partition = partition.index;
    delivery.maybe_stored = batch.maybe_stored;
    if (stored != nullptr) delivery.durable_copies = stored->durable_copies;
    std::uint64_t place = 0, unheard = 0;
    for (auto& report : batch.reports) {
        if (stored != nullptr) delivery.offset = stored->offset + place++;
        delivery.tag = report.tag;
        if (report.done)
            report.done(delivery);
        else
            ++unheard;
    }
    // The last two: the topic may take smaller batches than before, or need keys.
    if (status.code == ErrorCode::unknown_topic || status.code == ErrorCode::unknown_partition || status.code == ErrorCode::record_too_large ||
        status.code == ErrorCode::invalid_record)
        look_up_again(partition.topic);
    const Lock lock(mutex_);
    if (!status.ok()) transaction_.abort(status);
    if (!status.ok() && unheard != 0) {
        unheard_failures_ += unheard;
        last_unheard_failure_ = status;
    }
    if (const auto found = unreported_batches_.find(batch.flushes_before); --found->second == 0) unreported_batches_.erase(found);
    (status.ok() ? stats_.acknowledged : stats_.failed) += batch.count();
    stats_.buffered_bytes -= batch.budget_bytes;
    changed_.notify_all();
}

void Producer::Impl::look_up_again(std::string_view topic) {
    const Lock lock(mutex_);
    topics_.find(std::string(topic))->second.stale = true;
}

void Producer::Impl::fail_batches(const Status& why) {
    for (auto* partition : working_) {
        std::deque<std::unique_ptr<OutgoingBatch>> unsent;
        {
            const Lock lock(mutex_);
            unsent = std::move(partition->complete);
            partition->complete.clear();
            if (partition->filling) unsent.push_back(std::move(partition->filling));
        }
        partition->sender->abandon(why);
        for (auto& batch : unsent) deliver(*partition, *batch, why, nullptr);
    }
}

}  // namespace sedge
