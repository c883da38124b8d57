#include "node/gateway/mqtt/base/user_rights.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kMaxRightsLookups = 64;

}  // namespace

bool UserRights::allows(Operation operation, std::string_view topic) const {
    return std::ranges::any_of(permissions, [&](const Permission& granted) {
        return granted.resource == ResourceKind::topic &&
               (granted.operation == operation || granted.operation == Operation::manage) &&
               pattern_matches(granted.pattern, topic);
    });
}

RightsDirectory::RightsDirectory(EngineContext& context)
    : context_(context),
      unrestricted_(
          std::make_shared<UserRights>(UserRights{true, true, {{Operation::manage, ResourceKind::topic, "*"}}})) {}

std::shared_ptr<const UserRights> RightsDirectory::find(std::string_view user) {
    if (user.empty() || user == kAdminName) return unrestricted_;
    std::weak_ptr<UserRights>& slot = users_[std::string(user)];
    std::shared_ptr<UserRights> rights = slot.lock();
    if (!rights) {
        slot = rights = std::make_shared<UserRights>();
        wanted_.emplace_back(user);
    }
    return rights;
}

void RightsDirectory::on_access_changed() {
    ++generation_;
    wanted_.clear();
    std::erase_if(users_, [](const auto& each) { return each.second.expired(); });
    for (const auto& [user, rights] : users_) {
        rights.lock()->is_known = false;
        wanted_.push_back(user);
    }
}

void RightsDirectory::poll() {
    calls_.remove_if([](const RequestChannel::Call& call) { return !call.is_pending(); });
    while (!wanted_.empty() && calls_.size() < kMaxRightsLookups && context_.is_due(retry_.due_ms())) {
        const std::string user = std::move(wanted_.front());
        wanted_.pop_front();
        calls_.emplace_back(context_.channel)
            .start(ListUsersRequest{user},
                   [this, user, generation = generation_](const Reply& reply) { on_reply(user, generation, reply); });
    }
}

void RightsDirectory::on_reply(const std::string& user, std::uint64_t generation, const Reply& reply) {
    const auto found = users_.find(user);
    const std::shared_ptr<UserRights> rights = found == users_.end() ? nullptr : found->second.lock();
    if (!rights || generation != generation_) return;
    const ErrorResponse* error = reply.error();
    if (error != nullptr && error->status.code != ErrorCode::unknown_user) {
        wanted_.push_back(user);
        return context_.on_failure(retry_, "read the permissions of a user", error->status);
    }
    retry_.on_success();
    const auto* list = std::get_if<ListUsersResponse>(&reply.body);
    const bool exists = list != nullptr && !list->users.empty();
    *rights = {true, exists, exists ? list->users.front().permissions : std::vector<Permission>()};
    context_.tasks.wake_waiting();
}

}  // namespace sedge::gateway::mqtt
