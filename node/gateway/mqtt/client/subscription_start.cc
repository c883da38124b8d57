#include "node/gateway/mqtt/client/subscription_start.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/gateway/mqtt/base/engine_limits.h"

namespace sedge::gateway::mqtt {

SubscriptionStart::Outcome SubscriptionStart::advance(const std::vector<std::string_view>& filters,
                                                      const std::vector<std::string_view>& retaining) {
    SessionServices& services = core_.services;
    const Outcome open = services.context.now_ms() >= deadline_ms_ + (has_matches_ ? kSessionOutageMs : 0)
                             ? Outcome::late
                             : Outcome::pending;
    // A reader begins a later topic at that topic's seam, which must not be older than the subscription.
    const bool knows_seams = services.feeds.has_read_seams(sync_);
    const Outcome found = knows_seams || services.context.now_ms() >= deadline_ms_ ? Outcome::found : Outcome::pending;
    if (!retaining.empty()) core_.services.retained.need();  // a late subscription gets the copies that the node has
    std::vector<TopicFeed*> feeds;
    for (const std::string_view filter : filters) services.feeds.add_feeds_of(filter, feeds);
    if (!services.layout.is_ready() || !has_ends(feeds) || !ends_ || !services.feeds.knows_seams()) return open;
    if (retaining.empty()) return found;
    if (!cut_)
        cut_ = std::make_shared<RetainedCut>(services.context, services.retained, services.retained_logs,
                                             std::move(feeds), ends_->offsets());
    if (!cut_->has_synced(core_.task)) return open;
    has_matches_ =
        needs_cut_ || has_matches_ || !cut_->has_read_logs() ||
        std::ranges::any_of(retaining, [this](std::string_view filter) { return may_have_retained(filter); });
    if (!has_matches_) cut_.reset();
    // The records behind an unread seam would follow a retained message that is newer than they are. Such a
    // seam may be stored until the cut has its ends.
    return !cut_ || (cut_->has_ends(core_.task) && services.feeds.has_read_seams(cut_sync_)) ? found : open;
}

bool SubscriptionStart::has_ends(const std::vector<TopicFeed*>& feeds) {
    for (const Routes::StoredSeam& seam : core_.services.mesh.routes().seams()) {
        if (std::ranges::none_of(feeds, [&](TopicFeed* feed) { return feed->lacks_partitions_of(seam); })) continue;
        ends_.reset();
        return false;
    }
    const std::uint64_t version = core_.services.mesh.routes().version();
    const auto is_queried = [this](const TopicFeed* feed) {
        return ends_ && std::ranges::any_of(ends_->ends(), [&](const auto& each) { return each.first == feed; });
    };
    const bool is_outdated =
        std::exchange(routes_version_, version) != version || !std::ranges::all_of(feeds, is_queried);
    if (!ends_ || is_outdated || (ends_->is_done() && !ends_->is_complete())) {
        ends_.emplace(feeds, core_.task.number());
        cut_.reset();
        cut_sync_.reset();
        has_matches_ = false;
    }
    return ends_->is_done();
}

bool SubscriptionStart::may_have_retained(std::string_view filter) const {
    constexpr std::size_t kProbeSteps = 64;
    std::string from;
    std::size_t steps = kProbeSteps;
    return core_.services.retained.next(filter, from, steps, {}) || steps == 0;
}

}  // namespace sedge::gateway::mqtt
