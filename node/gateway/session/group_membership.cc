#include "node/gateway/session/group_membership.h"

#include <utility>

namespace sedge::gateway {
namespace {

constexpr std::uint32_t kMemberSessionMs = limits::kDefaultSessionMs;
constexpr std::uint32_t kHeartbeatWaitMs = kMemberSessionMs / 4;
// Allows for clocks that run at different rates.
constexpr std::uint64_t kAssignmentValidMs = kMemberSessionMs - kMemberSessionMs / 20;

}  // namespace

GroupMembership::GroupMembership(RequestChannel& channel, Options options)
    : options_(std::move(options)), call_(channel) {}

void GroupMembership::leave() {
    if (!std::exchange(is_wanted_, false) || is_leaving_) return;
    call_.cancel();
    retry_.on_success();
    is_leaving_ = may_be_member_;
    epoch_ = valid_until_ms_ = 0;
    assignment_.reset();
}

void GroupMembership::confirm() { assignment_.reset(); }

void GroupMembership::repeat_assignment() {
    if (is_leaving_) return;
    must_report_ = true;
    assignment_.reset();
    call_.cancel();
}

std::uint64_t GroupMembership::poll(std::uint64_t now_ms) {
    if (call_.is_pending() || assignment_ || (!is_wanted_ && !is_leaving_)) return kNeverMs;
    if (now_ms < retry_.due_ms()) return retry_.due_ms();
    GroupHeartbeatRequest request;
    request.group = options_.group;
    request.member = options_.member;
    request.leave = is_leaving_;
    if (is_leaving_) {
        call_.start(request, [this](const Reply& reply) { on_left(reply); });
        return kNeverMs;
    }
    request.epoch = epoch_;
    request.topics = std::vector<std::string_view>{options_.topic};
    request.session_ms = kMemberSessionMs;
    request.filter = options_.filter;
    request.max_wait_ms = must_report_ || !is_valid(now_ms + kHeartbeatWaitMs) ? 0 : kHeartbeatWaitMs;
    may_be_member_ = true;
    call_.start(request, [this, now_ms](const Reply& reply) { on_heartbeat(reply, now_ms); });
    return kNeverMs;
}

void GroupMembership::on_heartbeat(const Reply& reply, std::uint64_t sent_ms) {
    if (const ErrorResponse* error = reply.error()) {
        retry_.on_failure(reply.now_ms, "group '" + options_.group + "': " + error->status.message);
        if (error->status.code != ErrorCode::unknown_member) return;
        epoch_ = valid_until_ms_ = 0;
        assignment_.emplace();
        return;
    }
    retry_.on_success();
    const auto& response = std::get<GroupHeartbeatResponse>(reply.body);
    if (std::exchange(must_report_, false) || response.epoch != epoch_) assignment_ = response.partitions;
    epoch_ = response.epoch;
    valid_until_ms_ = sent_ms + kAssignmentValidMs;
}

void GroupMembership::on_left(const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) {
        return retry_.on_failure(reply.now_ms, "group '" + options_.group + "': " + error->status.message);
    }
    retry_.on_success();
    is_leaving_ = may_be_member_ = false;
}

}  // namespace sedge::gateway
