#include "node/gateway/mqtt/retained/name_holders.h"

#include "schema/keys/key_permissions.h"
#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt {

void NameHolders::on_access_changed() {
    is_current_ = false;
    call_.cancel();
    listed_.clear();
    of_everyone_.clear();
    after_.clear();
}

void NameHolders::poll() {
    if (is_current_ || call_.is_pending() || !context_.is_due(retry_.due_ms())) return;
    call_.start(ListUsersRequest{{}, after_}, [this](const Reply& reply) { on_page(reply); });
}

// kEveryUser comes first.
void NameHolders::on_page(const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) return context_.on_failure(retry_, "list the users", error->status);
    retry_.on_success();
    const auto& page = std::get<ListUsersResponse>(reply.body);
    for (const UserInfo& user : page.users) {
        after_ = user.name;
        if (user.name == kEveryUser) {
            of_everyone_ = user.permissions;
            continue;
        }
        for (const Permission& each : effective_permissions(user.name, user.permissions, of_everyone_)) {
            if (each.resource != ResourceKind::topic || each.operation == Operation::read) continue;
            const std::uint64_t own = owner_hash(user.name);
            std::uint64_t& holder = listed_[std::string(literal_levels(each.key))][{each.key, each.pattern}];
            holder = holder == 0 || holder == own ? own : owner_hash(each.pattern + " " + each.key);
        }
    }
    is_current_ = !page.more || page.users.empty();
    if (!is_current_) return;
    scopes_ = std::exchange(listed_, {});
    ++version_;
}

// In the reverse order of a map, a text comes before its prefix, and a letter before a wildcard.
std::uint64_t NameHolders::holder_of(std::string_view topic, std::string_view name) const {
    std::uint64_t holder = FairShares::kExempt;
    for_each_leading_levels(name, [&](std::string_view levels) {
        const auto found = scopes_.find(levels);
        if (found == scopes_.end()) return true;
        for (auto each = found->second.rbegin(); each != found->second.rend(); ++each) {
            const auto& [filter, pattern] = each->first;
            if (!pattern_matches(pattern, topic) || (!filter.empty() && !key_matches(filter, name))) continue;
            holder = each->second;
            return false;
        }
        return true;
    });
    return holder;
}

}  // namespace sedge::gateway::mqtt
