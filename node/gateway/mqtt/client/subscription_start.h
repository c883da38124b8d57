// Finds where the subscriptions of one SUBSCRIBE begin: the ends of their topics, and the cut for their retained
// messages. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "node/gateway/mqtt/client/session_core.h"
#include "node/gateway/mqtt/retained/retained_cut.h"

namespace sedge::gateway::mqtt {

class SubscriptionStart {
  public:
    enum class Outcome : std::uint8_t { pending, found, late };

    SubscriptionStart(SessionCore& core, std::uint64_t patience_ms)
        : core_(core), deadline_ms_(core.context().now_ms() + patience_ms) {}
    // For a session that is still owed retained messages. It is never late, and always finds a cut.
    explicit SubscriptionStart(SessionCore& core) : core_(core), deadline_ms_(UINT64_MAX / 2), needs_cut_(true) {}

    // `retaining` are those of the filters that want retained messages. The task must wait() while it is pending.
    Outcome advance(const std::vector<std::string_view>& filters, const std::vector<std::string_view>& retaining);

    // These require `found`. The cut is nullptr if no retained message matches.
    const EndsQuery* ends() const { return ends_ ? &*ends_ : nullptr; }
    const std::shared_ptr<RetainedCut>& cut() const { return cut_; }

  private:
    bool has_ends(const std::vector<TopicFeed*>& feeds);
    bool may_have_retained(std::string_view filter) const;

    SessionCore& core_;
    const std::uint64_t deadline_ms_;
    const bool needs_cut_ = false;
    std::uint64_t routes_version_ = 0;
    std::optional<LogTail::SyncTicket> sync_, cut_sync_;
    std::optional<EndsQuery> ends_;
    std::shared_ptr<RetainedCut> cut_;
    bool has_matches_ = false;
};

}  // namespace sedge::gateway::mqtt
