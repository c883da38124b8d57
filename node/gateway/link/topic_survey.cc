#include "node/gateway/link/topic_survey.h"

#include <algorithm>
#include <utility>

#include "schema/topic_pattern.h"

namespace sedge::gateway::link {
namespace {

constexpr std::uint64_t kListedEntryBytes = 100;  // of a node, a topic or a partition
// What the surveys of an idle link may cost.
constexpr std::uint64_t kFarSurveyBytesPerSecond = 25, kLocalSurveyBytesPerSecond = 50'000;
// After a change they may cost so much more.
constexpr std::uint64_t kHurriedSurveyFactor = 20;

}  // namespace

std::optional<std::vector<TopicInfo>> TopicSurvey::poll(Moment& moment) {
    const std::uint64_t budget = route_.is_pull() ? kFarSurveyBytesPerSecond : kLocalSurveyBytesPerSecond;
    const std::uint64_t cheap_ms = listed_bytes_ * 1000 / budget;
    const std::uint64_t longest_ms =
        std::max(route_.is_pull() ? route_.tuning.keep_alive_ms * 2 / 3 : route_.tuning.survey_ms, cheap_ms);
    const std::uint64_t shortest_ms = std::max(route_.tuning.survey_ms / 2, cheap_ms / kHurriedSurveyFactor);
    std::optional<std::vector<TopicInfo>> topics;
    if (std::exchange(is_complete_, false)) {
        topics = std::exchange(found_, {});
        std::ranges::sort(*topics, {}, &TopicInfo::name);
        pause_ms_ = std::min(std::max(2 * pause_ms_, shortest_ms), longest_ms);
        moment.wake_at(finished_ms_ + shortest_ms);  // the caller may hurry
    }
    const std::uint64_t due_ms = finished_ms_ == 0 ? 0 : finished_ms_ + std::max(pause_ms_, shortest_ms);
    if (!call_.is_pending() && moment.has_reached(std::max(due_ms, trouble_.due_ms()))) {
        found_.clear();
        listed_bytes_ = 0;
        ask({});
    }
    return topics;
}

void TopicSurvey::cancel() {
    call_.cancel();
    is_complete_ = false;
    hurry();
}

void TopicSurvey::ask(const std::string& after) {
    MetadataRequest request;
    if (std::ranges::any_of(patterns(), is_topic_pattern))
        request.after = after;
    else
        request.topics.assign(patterns().begin(), patterns().end());
    call_.start(request, [this](const Reply& reply) { on_reply(reply); });
}

void TopicSurvey::on_reply(const Reply& reply) {
    if (const ErrorResponse* error = reply.error())
        return trouble_.on_error(reply.now_ms, route_.source.side, error->status);
    trouble_.on_success();
    const auto& response = std::get<MetadataResponse>(reply.body);
    listed_bytes_ += response.nodes.size() * kListedEntryBytes;
    for (const TopicInfo& topic : response.topics) {
        listed_bytes_ += (1 + topic.partitions.size()) * kListedEntryBytes;
        // The limit also bounds what a far mesh can make this node remember.
        if (link_matches(patterns(), topic.name) && found_.size() < limits::kMaxTopics) found_.push_back(topic);
    }
    if (response.more && !response.topics.empty()) return ask(response.topics.back().name);
    is_complete_ = true;
    finished_ms_ = reply.now_ms;
}

}  // namespace sedge::gateway::link
