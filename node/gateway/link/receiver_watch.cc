#include "node/gateway/link/receiver_watch.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::link {

void ReceiverWatch::set_targets(std::vector<std::string> targets) {
    std::erase_if(targets, [](const std::string& each) { return !check_topic_name(each).ok(); });
    if (targets == targets_) return;
    // A poll for all topics covers the new targets too.
    if (call_.is_pending() && targets_.size() <= limits::kMaxWatchedTopics) {
        call_.cancel();
        state_ = std::max<std::uint64_t>(state_, 1);
    }
    targets_ = std::move(targets);
}

bool ReceiverWatch::poll(Moment& moment) {
    if (is_unknown_ || targets_.empty() || route_.receiver.side == Side::system) return false;
    if (!call_.is_pending() && moment.has_reached(trouble_.due_ms())) {
        const std::uint64_t wait_ms =
            std::min<std::uint64_t>(keep_alive_of(route_.link, route_.tuning) * 15 / 16, limits::kMaxWatchWaitMs);
        WatchTopicsRequest request{{}, state_, state_ == 0 ? 0 : static_cast<std::uint32_t>(wait_ms)};
        if (targets_.size() <= limits::kMaxWatchedTopics) request.topics = targets_;
        call_.start(request, [this](const Reply& reply) { on_reply(reply); });
    }
    return std::exchange(has_changed_, false);
}

void ReceiverWatch::on_reply(const Reply& reply) {
    if (const auto* response = std::get_if<WatchTopicsResponse>(&reply.body)) {
        has_changed_ = has_changed_ || (state_ != 0 && state_ != response->state);
        state_ = std::max<std::uint64_t>(response->state, 1);
        return trouble_.on_success();
    }
    // Such a node runs an earlier release, and is left to the hourly audit.
    is_unknown_ = reply.status().code == ErrorCode::unknown_api;
    state_ = std::max<std::uint64_t>(state_, 1);
    trouble_.on_error(reply.now_ms, route_.receiver.side, reply.status());
}

void ReceiverWatch::on_disconnect() {
    if (route_.is_pull()) return;
    call_.cancel();
    trouble_.on_success();
    state_ = 0;
    is_unknown_ = false;
}

}  // namespace sedge::gateway::link
