#include "node/gateway/links/topic_watch.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::link {

bool TopicWatch::poll(Moment& moment, const std::vector<std::string>& targets,
                      const std::vector<std::string>& patterns) {
    if (mesh_.side == Side::system || (mesh_.side == Side::local && targets.empty())) return false;
    if (call_.is_pending() && !watches_all_ && targets != targets_) {
        call_.cancel();
        state_ = std::max<std::uint64_t>(state_, 1);
    }
    if (!call_.is_pending() && moment.has_reached(trouble_.due_ms())) {
        const std::uint64_t wait_ms =
            std::min<std::uint64_t>(keep_alive_of(link_, tuning_) * 15 / 16, limits::kMaxWatchWaitMs);
        WatchTopicsRequest request{targets_ = targets, state_, static_cast<std::uint32_t>(wait_ms)};
        request.topics.insert(request.topics.end(), patterns.begin(), patterns.end());
        // Any name will do for a push that has no topic yet, since an empty list stands for all topics.
        if (request.topics.empty()) request.topics.emplace_back("none");
        watches_all_ = request.topics.size() > limits::kMaxWatchedTopics;
        if (watches_all_) request.topics.clear();
        call_.start(request, [this](const Reply& reply) { on_reply(reply); });
    }
    return std::exchange(has_changed_, false);
}

void TopicWatch::on_reply(const Reply& reply) {
    const auto* response = std::get_if<WatchTopicsResponse>(&reply.body);
    mesh_.is_watched = response != nullptr;
    if (response != nullptr) {
        has_changed_ = has_changed_ || (state_ != 0 && state_ != response->state);
        state_ = std::max<std::uint64_t>(response->state, 1);
        return trouble_.on_success();
    }
    state_ = std::max<std::uint64_t>(state_, 1);
    trouble_.on_error(reply.now_ms, mesh_.side, reply.status());
}

void TopicWatch::on_disconnect(bool is_between_rounds) {
    call_.cancel();
    trouble_.on_success();
    if (is_between_rounds && mesh_.is_watched) return;
    state_ = 0;
    mesh_.is_watched = false;
}

}  // namespace sedge::gateway::link
