#include "node/gateway/mqtt/store/session_owners.h"

#include <algorithm>

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kOwnersEveryMs = 1'000;

}  // namespace

bool SessionOwners::is_removed(std::string_view user) const {
    const auto found = owners_.find(user);
    if (!is_current_ || found == owners_.end() || !found->second.is_absent) return false;
    const Owner& owner = found->second;
    const bool is_full = table_.client_sessions() >= context_.options.max_sessions || !table_.has_capacity();
    return owner.was_seen || (is_full && owner.rights->is_known && !owner.rights->exists);
}

void SessionOwners::on_access_changed() {
    is_current_ = owners_.empty();
    call_.cancel();
    listed_.clear();
    after_.clear();
}

void SessionOwners::poll() {
    if (context_.now_ms() >= next_check_ms_ && is_current_) {
        next_check_ms_ = context_.now_ms() + kOwnersEveryMs;
        std::erase_if(owners_, [this](const auto& each) { return !table_.users().contains(each.first); });
        for (const auto& [user, sessions] : table_.users()) {
            if (!user.empty() && user != kAdminName && owners_.try_emplace(user).second) is_current_ = false;
        }
    }
    if (is_current_ || call_.is_pending() || !context_.is_due(retry_.due_ms())) return;
    call_.start(ListUsersRequest{{}, after_}, [this](const Reply& reply) { on_page(reply); });
}

void SessionOwners::on_page(const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) return context_.on_failure(retry_, "list the users", error->status);
    retry_.on_success();
    const auto& page = std::get<ListUsersResponse>(reply.body);
    for (const auto& user : page.users) {
        after_ = user.name;
        if (owners_.contains(user.name)) listed_.insert(user.name);
    }
    if (page.more && !page.users.empty()) return;
    for (auto& [user, owner] : owners_) {
        const bool exists = listed_.contains(user);
        owner.was_seen = owner.was_seen || exists;
        owner.is_absent = !exists;
        owner.rights = owner.was_seen ? nullptr : rights_.find(user);
    }
    listed_.clear();
    after_.clear();
    is_current_ = true;
}

}  // namespace sedge::gateway::mqtt
