#include "node/gateway/session/topic_lookup.h"

#include <utility>

#include "schema/topics/topic_settings.h"

namespace sedge::gateway {
namespace {

constexpr std::uint64_t kWatchGrowthMs = 2'000;

}  // namespace

TopicLookup::TopicLookup(RequestChannel& channel, std::string topic, OnLayout on_layout)
    : topic_(std::move(topic)), on_layout_(std::move(on_layout)), call_(channel), watch_call_(channel) {}

std::uint64_t TopicLookup::poll(std::uint64_t now_ms) {
    if (!is_wanted_ || call_.is_pending()) return kNeverMs;
    if (now_ms < retry_.due_ms()) return retry_.due_ms();
    call_.start(DescribeTopicRequest{topic_}, [this](const Reply& reply) { on_reply(reply); });
    return kNeverMs;
}

std::uint64_t TopicLookup::watch_growth(std::uint64_t now_ms) {
    if (is_wanted_ || watch_call_.is_pending()) return kNeverMs;
    if (now_ms < next_watch_ms_) return next_watch_ms_;
    watch_call_.start(MetadataRequest{{topic_}}, [this](const Reply& reply) { on_metadata(reply); });
    return kNeverMs;
}

void TopicLookup::on_metadata(const Reply& reply) {
    next_watch_ms_ = reply.now_ms + kWatchGrowthMs;
    const auto* metadata = std::get_if<MetadataResponse>(&reply.body);
    if (metadata == nullptr) return;
    const std::vector<TopicInfo>& topics = metadata->topics;
    if (topics.empty() || topics.front().id != id_ || topics.front().partitions.size() > partitions_) refresh();
}

void TopicLookup::on_reply(const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) {
        if (error->status.code != ErrorCode::unknown_topic) {
            return retry_.on_failure(reply.now_ms, error->status.message);
        }
        was_missing_ = true;
        return retry_.on_failure(
            reply.now_ms, "topic '" + topic_ + "' does not exist; create it with `sedge topic create " + topic_ + "`");
    }
    const TopicInfo& topic = std::get<TopicResponse>(reply.body).topic;
    const auto partitions = static_cast<std::uint32_t>(topic.partitions.size());
    const std::string_view grown_from = listed_setting(topic, kGrownFrom);
    const TopicLayout layout{topic.id,
                             partitions,
                             max_batch_bytes_of(topic),
                             listed_setting(topic, "stamp_writer") == "true",
                             !grown_from.empty() && grown_from != kNeverGrown,
                             partition_counts_of(grown_from, partitions),
                             sync_policy_of(topic).linger_ms};
    retry_.on_success();
    is_wanted_ = false;
    partitions_ = layout.partitions;
    id_ = layout.id;
    next_watch_ms_ = reply.now_ms + kWatchGrowthMs;
    on_layout_(reply.now_ms, layout);
}

}  // namespace sedge::gateway
