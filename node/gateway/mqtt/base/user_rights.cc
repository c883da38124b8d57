#include "node/gateway/mqtt/base/user_rights.h"

#include <algorithm>
#include <utility>

#include "schema/keys/key_permissions.h"
#include "schema/mqtt/topic_names.h"

namespace sedge::gateway::mqtt {
namespace {

constexpr std::size_t kMaxRightsLookups = 64;

// True if a permission is for all keys of the topic, or for a key filter that passes the test.
bool grants(const UserRights& rights, Operation operation, std::string_view topic, const auto& passes) {
    return std::ranges::any_of(rights.permissions, [&](const Permission& granted) {
        return concerns(granted, operation, ResourceKind::topic, topic) && (granted.key.empty() || passes(granted.key));
    });
}

}  // namespace

bool UserRights::allows_some(Operation operation, std::string_view topic) const {
    return grants(*this, operation, topic, [](std::string_view) { return true; });
}

bool UserRights::allows(Operation operation, std::string_view topic, std::optional<ByteView> key) const {
    return grants(*this, operation, topic,
                  [&](std::string_view keys) { return key && key_matches(keys, as_text(*key)); });
}

// A record whose key the rules map to another topic is delivered as TOPIC/KEY.
bool UserRights::reads_some_of(std::string_view topic, std::string_view filter) const {
    return grants(*this, Operation::read, topic, [&](const std::string& keys) {
        return overlaps(keys, filter) || overlaps(std::string(topic) + "/" + keys, filter);
    });
}

bool UserRights::reads_all_of(std::string_view topic, std::string_view filter) const {
    return grants(*this, Operation::read, topic, [&](std::string_view keys) { return covers(keys, filter); });
}

RightsDirectory::RightsDirectory(EngineContext& context)
    : context_(context),
      unrestricted_(
          std::make_shared<UserRights>(UserRights{true, true, {{Operation::manage, ResourceKind::topic, "*"}}})),
      revocations_call_(context.channel) {}

std::shared_ptr<const UserRights> RightsDirectory::find(std::string_view user) {
    if (!is_stored_user(user)) return unrestricted_;
    wants_revocations_ = true;
    std::weak_ptr<UserRights>& slot = users_[std::string(user)];
    std::shared_ptr<UserRights> rights = slot.lock();
    if (!rights) {
        slot = rights = std::make_shared<UserRights>();
        wanted_.emplace_back(user);
    }
    return rights;
}

std::uint64_t RightsDirectory::revocation_of(std::string_view user) {
    if (user.empty()) return 1;
    wants_revocations_ = true;
    if (!knows_revocations_) return 0;
    const auto found = revocations_.find(user);
    return 1 + (found == revocations_.end() ? 0 : found->second);
}

void RightsDirectory::on_revocations(const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) {
        context_.read_clock();
        return revocations_retry_.on_failure(context_.now_ms(), error->status.message);
    }
    revocations_retry_.on_success();
    const auto& page = std::get<RevocationsResponse>(reply.body);
    for (const Revocation& each : page.revocations) revocations_[each.user] = each.until_ms;
    knows_revocations_ = !page.more || page.revocations.empty();
    if (knows_revocations_) context_.tasks.wake_waiting();
}

void RightsDirectory::on_access_changed() {
    revocations_.clear();
    revocations_call_.cancel();
    knows_revocations_ = false;
    ++generation_;
    wanted_.clear();
    std::erase_if(users_, [](const auto& each) { return each.second.expired(); });
    for (const auto& [user, rights] : users_) {
        rights.lock()->is_known = false;
        wanted_.push_back(user);
    }
}

void RightsDirectory::poll() {
    if (wants_revocations_ && !knows_revocations_ && !revocations_call_.is_pending() &&
        context_.is_due(revocations_retry_.due_ms())) {
        const std::string after = revocations_.empty() ? std::string() : revocations_.rbegin()->first;
        revocations_call_.start(ListRevocationsRequest{after}, [this](const Reply& reply) { on_revocations(reply); });
    }
    calls_.remove_if([](const RequestChannel::Call& call) { return !call.is_pending(); });
    while (!wanted_.empty() && calls_.size() < kMaxRightsLookups && context_.is_due(retry_.due_ms())) {
        const std::string user = std::move(wanted_.front());
        wanted_.pop_front();
        calls_.emplace_back(context_.channel)
            .start(ListUsersRequest{.user = user, .effective = true},
                   [this, user, generation = generation_](const Reply& reply) { on_reply(user, generation, reply); },
                   {}, {.asks_voters = true});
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
