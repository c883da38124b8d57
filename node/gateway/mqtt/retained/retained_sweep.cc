#include "node/gateway/mqtt/retained/retained_sweep.h"

#include "schema/mqtt/topic_tags.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kSweepEveryMs = 10'000, kSweepAgainMs = 1'000;
constexpr std::size_t kSweepBatchBytes = 256U << 10;

}  // namespace

void RetainedSweep::poll() {
    const std::uint64_t version = store_.perishable_copies() + mesh_.version();
    if (!store_.tail().is_loaded() || calls_.size() != 0 || (!is_needed_ && swept_version_ == version)) return;
    if (!context_.is_due(next_ms_)) return;
    swept_version_ = version;
    is_needed_ = false;
    BatchBuilder changes;
    store_.for_each_copy(0, [&](std::string_view name, const RetainedValue& copy) {
        if (copy.has_payload && changes.size_bytes() < kSweepBatchBytes) sweep(name, copy, changes);
    });
    next_ms_ =
        context_.now_ms() + (is_needed_ && changes.empty() && calls_.size() == 0 ? kSweepEveryMs : kSweepAgainMs);
    if (!is_needed_) return deleted_.clear();
    context_.is_due(next_ms_);
    if (changes.empty()) return;
    ProduceRequest request;
    request.topic = store_.topic().name();
    request.partition = PartitionIndex{};
    request.at_offset = Offset{store_.tail().position()};
    calls_.start(request, [](const Reply&) {}, changes.finish());
}

void RetainedSweep::sweep(std::string_view name, const RetainedValue& copy, BatchBuilder& changes) {
    const MqttMessage message = copy.message();
    is_needed_ = is_needed_ || message.expiry_s || copy.topic == nullptr || copy.is_gone();
    if (context_.ages.is_expiry_proven(message) || (copy.is_gone() && is_deleted(copy))) {
        changes.add(context_.wall_ms(), as_bytes(name), std::nullopt);
    } else if (copy.topic == nullptr && mesh_.topic_of(name).exists() &&
               copy.packed.size() < limits::kMaxBatchBytes / 2) {
        const MappedTopic& topic = mesh_.topic_of(name);
        RetainedCopy(message.record, topic.name(), topic.seen_id_tag().value_or(0), {}).add_to(changes);
    }
}

// This node may just not have heard of the topic yet.
bool RetainedSweep::is_deleted(const RetainedValue& copy) {
    const auto [known, is_new] = deleted_.try_emplace(copy.id_tag, false);
    if (!is_new) return known->second;
    const auto on_reply = [this, tag = copy.id_tag](const Reply& reply) {
        const auto* found = std::get_if<TopicResponse>(&reply.body);
        deleted_[tag] =
            found != nullptr ? tag_of(found->topic.id) != tag : reply.status().code == ErrorCode::unknown_topic;
        if (!deleted_[tag]) deleted_.erase(tag);
    };
    calls_.start(DescribeTopicRequest{copy.topic->name(), Operation::read}, on_reply, {}, {.asks_voters = true});
    return false;
}

}  // namespace sedge::gateway::mqtt
