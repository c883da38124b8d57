#include "node/gateway/links/values/value_checks.h"

#include <algorithm>

namespace sedge::gateway::link {
namespace {

// A comparison reads the whole topic at both sides, so the pause behind it is so many times as long.
constexpr std::uint64_t kRestPerComparison = 100;

std::uint64_t sum_of_ends(const TopicCopy& topic) {
    std::uint64_t sum = 0;
    for (const auto& copy : topic.partitions()) sum += copy->end().value;
    return sum;
}

}  // namespace

void ValueChecks::poll(Moment& moment, const Flow& push, const Flow& pull) {
    const LinkRoute& route = push.route();
    // Such a link leaves older values out on purpose, or gives them other keys.
    if (route.link.from_end || route.link.from_ms != 0 || !route.link.key_prefix.empty()) return;
    if (const auto outcome = running_ ? running_->outcome() : std::nullopt)
        conclude(moment.now_ms(), route.tuning, *outcome);
    std::erase_if(topics_, [&](const auto& each) {
        return !push.topics().contains(each.first) || !pull.topics().contains(each.first);
    });
    for (const auto& [name, up] : push.topics()) {
        const auto found =
            up.pair().is_source_compacted && up.pair().target == name ? pull.topics().find(name) : pull.topics().end();
        if (found == pull.topics().end() || !found->second.pair().is_source_compacted) continue;
        const TopicCopy& down = found->second;
        Topic& topic = topics_[name];
        if (const std::pair ids(up.pair().source_id, down.pair().source_id); topic.ids != ids) topic = {ids};
        const bool is_whole = up.is_caught_up() && down.is_caught_up();
        if (const QuietEnds ends{sum_of_ends(up), sum_of_ends(down)}; topic.ends != ends) {
            topic.ends = is_whole ? std::optional(ends) : std::nullopt;
            topic.is_compared = false;
            // A reported difference must not outlast its repair because the topic never rests.
            if (topic.difference.text.empty())
                topic.due_ms = std::max(topic.due_ms, moment.now_ms() + 2 * route.tuning.patience_ms);
        }
        if (running_ || !is_whole || !topic.ends || topic.is_compared || !moment.has_reached(topic.due_ms)) continue;
        running_ = std::make_unique<ValueComparison>(route, name, *topic.ends, topic.difference);
        running_topic_ = name;
        started_ms_ = moment.now_ms();
        topic.is_compared = true;
    }
}

void ValueChecks::conclude(std::uint64_t now_ms, const LinkTuning& tuning, const Status& outcome) {
    Topic& topic = topics_[running_topic_];
    topic.difference = running_->difference();
    running_.reset();
    // The topic is too large, or retention deletes its values.
    const ErrorCode code = outcome.code;
    const bool lasts = code == ErrorCode::search_incomplete || code == ErrorCode::invalid_config;
    if (lasts) topic.difference = {};
    if (!outcome.ok() && !lasts) topic.is_compared = false;
    const std::uint64_t rest_ms = topic.difference.text.empty() ? kRestPerComparison * (now_ms - started_ms_) : 0;
    topic.due_ms =
        now_ms + (lasts ? tuning.audit_ms : std::min(std::max(rest_ms, tuning.max_retry_ms), tuning.audit_ms));
}

void ValueChecks::on_disconnect() {
    if (running_) topics_[running_topic_].is_compared = false;
    running_.reset();
}

bool ValueChecks::is_busy_by(std::uint64_t time_ms) const {
    return running_ || std::ranges::any_of(topics_, [time_ms](const auto& each) {
               return each.second.ends && !each.second.is_compared && each.second.due_ms <= time_ms;
           });
}

std::string ValueChecks::divergence() const {
    for (const auto& [name, topic] : topics_) {
        if (!topic.difference.text.empty()) return topic.difference.text;
    }
    return running_ ? running_->difference().text : "";
}

}  // namespace sedge::gateway::link
