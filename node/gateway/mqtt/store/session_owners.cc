#include "node/gateway/mqtt/store/session_owners.h"

#include <algorithm>

namespace sedge::gateway::mqtt {
namespace {

constexpr std::uint64_t kSweepEveryMs = 1'000;

}  // namespace

SessionOwners::SessionOwners(EngineContext& context, SessionTable& table, RightsDirectory& rights)
    : context_(context), table_(table), rights_(rights), call_(context.channel) {
    table.add_listener([this](const SessionKey& key, bool /*is_tombstone*/) { on_record(key); });
}

bool SessionOwners::is_orphan(std::string_view id, std::string_view user) const {
    if (orphans_.contains(id)) return true;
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

void SessionOwners::on_record(const SessionKey& key) {
    const SessionRow* state = table_.state_row(key.id);
    const auto orphan = orphans_.find(key.id);
    if (orphan != orphans_.end() && (state == nullptr || state->ballot != orphan->second)) orphans_.erase(orphan);
    if (state == nullptr || !key.id.starts_with(kClientIdPrefix)) return;
    const std::string_view user = state->header().user;
    if (user.empty() || user == kAdminName || owners_.contains(user)) return;
    owners_.try_emplace(std::string(user));
    has_new_owners_ = true;
}

void SessionOwners::poll() {
    if (has_new_owners_) is_current_ = false;
    // A restore may bring sessions of a removed name back before their user.
    if (context_.now_ms() >= next_sweep_ms_) {
        next_sweep_ms_ = context_.now_ms() + kSweepEveryMs;
        std::erase_if(owners_, [this](const auto& each) { return !table_.users().contains(each.first); });
    }
    if (is_current_ || call_.is_pending() || !context_.is_due(retry_.due_ms())) return;
    if (after_.empty()) has_new_owners_ = false;
    call_.start(ListUsersRequest{{}, after_}, [this](const Reply& reply) { on_page(reply); });
}

void SessionOwners::on_page(const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) return context_.on_failure(retry_, "list the users", error->status);
    retry_.on_success();
    const auto& page = std::get<ListUsersResponse>(reply.body);
    for (const auto& user : page.users) {
        after_ = user.name;
        listed_.insert(user.name);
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
    note_orphans();
}

void SessionOwners::note_orphans() {
    const auto is_removed = [](const auto& each) { return each.second.is_absent && each.second.was_seen; };
    if (std::ranges::none_of(owners_, is_removed)) return;
    for (const auto& [id, rows] : table_.sessions()) {
        const SessionRow* state = table_.state_row(id);
        if (state == nullptr) continue;
        const auto owner = owners_.find(state->header().user);
        if (owner != owners_.end() && is_removed(*owner)) orphans_.insert_or_assign(id, state->ballot);
    }
}

}  // namespace sedge::gateway::mqtt
