#include "node/core/groups/transactions/marker_sender.h"

#include <algorithm>
#include <utility>

#include "node/core/log/topic/topic_register.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kFirstMarkerRetryMs = 100;  // it doubles up to four times
constexpr std::uint32_t kMarkerRetryDoublings = 4;
constexpr std::size_t kMaxHeldVerdicts = 64;  // the leaders report again
constexpr std::size_t kMaxTopicConfirmations = 16;

}  // namespace

MarkerSender::MarkerSender(const CoreContext& context, Cluster& cluster, PeerSender& peers,
                           const PartitionDirectory& directory, MarkerWriter& writer)
    : options_(context.options),
      catalogue_(context.catalogue),
      tickets_(context.tickets),
      cluster_(cluster),
      peers_(peers),
      directory_(directory),
      writer_(writer) {}

void MarkerSender::hold(MarkerJob job, Offset log_end) { jobs_.push_back({std::move(job), log_end}); }

void MarkerSender::hold(NodeId to, std::vector<MarkerOrder> verdict, Offset log_end, std::uint64_t round) {
    if (verdicts_.size() < kMaxHeldVerdicts) verdicts_.push_back({to, std::move(verdict), log_end, round});
}

void MarkerSender::clear() {
    jobs_.clear();
    verdicts_.clear();
    deliveries_.clear();
    marked_.clear();
    confirming_.clear();
    next_retry_ms_ = UINT64_MAX;
    *std::exchange(is_cleared_, std::make_shared<bool>(false)) = true;
}

void MarkerSender::release(Now now, Offset high_watermark, std::uint64_t confirmed_round) {
    Outbox outbox;
    Doubts doubts;
    if (now.monotonic_ms >= next_retry_ms_) {
        next_retry_ms_ = UINT64_MAX;
        for (auto each = deliveries_.begin(); each != deliveries_.end();) attempt(now, each++, outbox, doubts);
    }
    for (; !jobs_.empty() && jobs_.front().log_end <= high_watermark; jobs_.pop_front()) {
        const MarkerJob& job = jobs_.front().job;
        for (const auto& [topic, indexes] : job.partitions.by_topic()) {
            for (const PartitionIndex index : indexes) {
                Delivery delivery{{job.id, job.marker.producer.id, topic, index}, job.marker, job.is_urgent};
                attempt(now, deliveries_.emplace(tickets_.next(), std::move(delivery)).first, outbox, doubts);
            }
        }
    }
    for (; !verdicts_.empty(); verdicts_.pop_front()) {
        const HeldVerdict& verdict = verdicts_.front();
        if (verdict.log_end > high_watermark || verdict.round > confirmed_round) break;
        send(now, verdict.to, verdict.orders);
    }
    for (const auto& [to, orders] : outbox) send(now, to, orders);
    for (auto& [topic, tickets] : doubts) confirm(now, topic, std::move(tickets));
}

void MarkerSender::retry_at(Delivery& delivery, std::uint64_t ms) {
    delivery.due_ms = ms;
    next_retry_ms_ = std::min(next_retry_ms_, ms);
}

void MarkerSender::attempt(Now now, Deliveries::iterator each, Outbox& outbox, Doubts& doubts) {
    Delivery& delivery = each->second;
    if (now.monotonic_ms < delivery.due_ms) return retry_at(delivery, delivery.due_ms);
    const std::uint64_t wait_ms = kFirstMarkerRetryMs << std::min(delivery.attempts++, kMarkerRetryDoublings);
    const Topic* topic = catalogue_.find(delivery.target.topic);
    const PartitionIndex index = delivery.target.partition;
    const bool is_known = topic != nullptr && index.value < topic->partitions.size();
    if (!is_known && !delivery.marker.commit && !delivery.marker.keeps_epoch) return finish(each);  // it is reported
    if (is_known && delivery.sent_for.value_or(topic->description.id) != topic->description.id) {
        // A late acknowledgement from the former topic must not count.
        Delivery anew{std::move(delivery.target), delivery.marker, delivery.is_urgent};
        deliveries_.erase(each);
        return retry_at(deliveries_.emplace(tickets_.next(), std::move(anew)).first->second, now.monotonic_ms);
    }
    if (!is_known || delivery.found_nothing) {
        doubts[delivery.target.topic].push_back(each->first);
        return retry_at(delivery, now.monotonic_ms + wait_ms);
    }
    const auto leader = directory_.leader_of(*topic, index);
    if (!leader) return retry_at(delivery, now.monotonic_ms + wait_ms);
    delivery.sent_for = topic->description.id;
    outbox[*leader].push_back({{topic->description.id, index}, delivery.marker, each->first, delivery.is_urgent});
    const bool is_local = *leader == options_.node_id;
    retry_at(delivery, now.monotonic_ms + (is_local ? wait_ms : cluster_.links().timeout_ms(*leader, wait_ms)));
}

void MarkerSender::send(Now now, NodeId to, const std::vector<MarkerOrder>& orders) {
    if (to == options_.node_id) return writer_.on_orders(now, to, orders);
    MarkerOrders message;
    for (const MarkerOrder& each : orders) {
        message.orders.push_back(each);
        if (message.orders.size() < kMaxTransactionMessageItems && &each != &orders.back()) continue;
        peers_.send(to, PeerKind::marker_orders, encode_marker_orders(message));
        message.orders.clear();
    }
}

void MarkerSender::on_acks(Now now, const std::vector<MarkerAck>& acks) {
    for (const MarkerAck& ack : acks) {
        const auto each = deliveries_.find(ack.ticket);
        if (each == deliveries_.end() || each->second.found_nothing) continue;
        if (ack.found_nothing && each->second.marker.commit) {
            each->second.found_nothing = true;
            retry_at(each->second, now.monotonic_ms);
        } else {
            finish(each);
        }
    }
}

void MarkerSender::confirm(Now now, const std::string& topic, std::vector<std::uint64_t> tickets) {
    if (confirming_.size() >= kMaxTopicConfirmations || !confirming_.insert(topic).second) return;
    const auto then = [this, topic, doubted = std::move(tickets)](Now later, const RegisterValue& value) {
        confirming_.erase(topic);
        on_confirmed(later, doubted, value);
    };
    cluster_.read_register(now, topic_key(topic), then, is_cleared_);
}

// The read began after the decision, so it shows the topic that the producer wrote to, or a later state of its name.
void MarkerSender::on_confirmed(Now now, const std::vector<std::uint64_t>& tickets, const RegisterValue& value) {
    const std::optional<TopicRegister> agreed = decode_topic_register(value);
    for (const std::uint64_t ticket : tickets) {
        const auto each = deliveries_.find(ticket);
        if (each == deliveries_.end()) continue;
        Delivery& delivery = each->second;
        const bool exists = agreed && !agreed->deleted && delivery.target.partition.value < agreed->topic.partitions;
        if (!exists || (delivery.found_nothing && delivery.sent_for == agreed->topic.id)) {
            finish(each);
        } else if (delivery.attempts == 1) {
            retry_at(delivery, now.monotonic_ms);  // this node has probably learned the topic from the read
        }
    }
}

void MarkerSender::finish(Deliveries::iterator each) {
    marked_.push_back(std::move(each->second.target));
    deliveries_.erase(each);
    if (deliveries_.empty()) next_retry_ms_ = UINT64_MAX;
}

std::vector<MarkedPartition> MarkerSender::take_marked(Now now) {
    on_acks(now, writer_.take_local_acks());
    return std::exchange(marked_, {});
}

}  // namespace sedge::node
