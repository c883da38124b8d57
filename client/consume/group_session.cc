#include "client/consume/group_session.h"

#include <utility>

#include "client/net/never.h"

namespace sedge {
namespace {

constexpr std::uint32_t kAgainMs = 200;  // after a failure
constexpr std::uint32_t kAgainAfterRefusalMs = 1'000;
// A heartbeat may wait for so long, and its answer may be late by as much: then there is still time for two more.
constexpr std::uint32_t kHeartbeatsPerSession = 5;
// Clocks do not run alike, and to stop takes a moment, too.
constexpr std::uint64_t kUsablePercent = 95;

}  // namespace

std::optional<GroupSession::Heartbeat> GroupSession::next(std::uint64_t now_ms) {
    if (is_silent() || now_ms < next_ms_) return std::nullopt;
    is_asking_ = true;
    if (is_abandoned(now_ms)) {
        const Heartbeat last{member_, 0, 0, now_ms, true};
        forget();  // not once it is answered: others may own its partitions as soon as this is sent
        has_left_ = true;
        return last;
    }
    // Where something is to be acted on, or was wrong, the answer is wanted at once.
    return Heartbeat{member_, acted_on_, has_news() || !failure_.ok() ? 0 : patience_ms(), now_ms, false};
}

std::uint32_t GroupSession::patience_ms() const { return session_ms_ / kHeartbeatsPerSession; }

std::uint64_t GroupSession::next_ms() const { return is_silent() ? kNever : next_ms_; }

bool GroupSession::on_poll(std::uint64_t now_ms) {
    polled_ms_ = now_ms;
    return std::exchange(has_left_, false);
}

// Others own what was its own. It may join again, under another name.
void GroupSession::forget() {
    member_ = draw_name_();
    told_ = {};
    acted_on_ = owns_until_ms_ = next_ms_ = 0;
}

void GroupSession::on_answer(std::uint64_t now_ms, const Heartbeat& asked, const Status& status, const GroupHeartbeatResponse& told) {
    is_asking_ = false;
    if (asked.leaves) return;  // if it did not get through, the session ends by itself
    // Only an accepted heartbeat ends a refusal: the member still reads nothing while it joins again.
    const Status before = std::exchange(failure_, status);
    if (status.ok()) {
        owns_until_ms_ = asked.sent_ms + session_ms_ * kUsablePercent / 100;
        told_ = told;
        next_ms_ = has_news() ? now_ms + patience_ms() : now_ms;
        return;
    }
    next_ms_ = now_ms + kAgainMs;
    if (status.code == ErrorCode::not_authorized || status.code == ErrorCode::invalid_config || status.code == ErrorCode::inconsistent_protocol) {
        refusal_ = status;
        next_ms_ = now_ms + kAgainAfterRefusalMs;
    }
    if (status.code == ErrorCode::fenced) {  // to join again would fence the successor in turn
        refusal_ = status;
        return forget();
    }
    if (status.code != ErrorCode::unknown_member) return;
    failure_ = before.code == ErrorCode::not_authorized ? before : Status{};
    forget();
}

}  // namespace sedge
