#include "node/core/access/user_directory.h"

#include <algorithm>

#include "node/core/access/member_owner.h"
#include "schema/keys/key_permissions.h"
#include "schema/support/owner_hash.h"

namespace sedge::node {
namespace {

bool takes_access_away(const User& before, const std::optional<User>& after) {
    return !after || after->credential != before.credential ||
           !std::ranges::includes(after->permissions, before.permissions);
}

bool keeps_passwords(const User& before, const User& after) {
    if (after.password == before.password) return after.old_password == before.old_password;
    return before.old_password.empty() && !before.password.empty() && after.old_password == before.password;
}

bool is_limited_to_keys(const Permission& permission) { return !permission.key.empty(); }

}  // namespace

void UserDirectory::update(std::string_view name, std::optional<User> user) {
    const auto known = users_.find(name);
    if (known == users_.end() ? !user : user == known->second) return;
    ++version_;
    update_login(name, known == users_.end() ? nullptr : &known->second, user);
    if (known != users_.end()) {
        const User& before = known->second;
        if (takes_access_away(before, user)) {
            revoked_.insert({Principal::Kind::user, before.credential});
            former_permissions_[before.credential] = before.permissions;
        }
        if (!user || user->credential != before.credential) former_permissions_.erase(before.credential);
        unindex(*known);
        users_.erase(known);
    }
    if (user) {
        const Entry& entry = *users_.emplace(name, std::move(*user)).first;
        index(entry);
        update_permissions(entry);
    } else {
        effective_.erase(effective_.find(name));
    }
    if (name != kEveryUser) return;
    for (const Entry& each : users_) update_permissions(each);
}

// A fetch that waits with the former keys would hide records that the user may read by now, so a gain ends it too.
void UserDirectory::update_permissions(const Entry& entry) {
    const auto& [name, user] = entry;
    const auto everyone = users_.find(kEveryUser);
    std::vector<Permission>& present = effective_[name];
    const std::vector<Permission> before = std::exchange(
        present,
        effective_permissions(name, user.permissions,
                              everyone == users_.end() ? std::vector<Permission>() : everyone->second.permissions));
    if (present == before ||
        (std::ranges::includes(present, before) && std::ranges::none_of(before, is_limited_to_keys)))
        return;
    revoked_.insert({Principal::Kind::user, logins_.at(name)});
    if (user.key) revoked_.insert({Principal::Kind::user, user.credential});
}

void UserDirectory::set_removed(std::string_view name, bool is_removed) {
    if (!is_removed) {
        removed_.erase(owner_hash(name));
    } else if (removed_.emplace(owner_hash(name), name).second) {
        ++removals_;
    }
}

void UserDirectory::set_invitations(InvitationKeys keys) {
    if (keys == invitations_) return;
    invitations_ = std::move(keys);
    ++version_;
}

void UserDirectory::revoke_certificates(std::string_view name, std::uint64_t until_ms) {
    if (std::exchange(revocations_[std::string(name)], until_ms) == until_ms) return;
    ++version_;
    if (name == kAdminName) ++admin_login_;
    const auto login = logins_.find(name);
    if (login == logins_.end()) return;
    revoked_.insert({Principal::Kind::user, login->second});
    former_permissions_.erase(login->second);
    auto entry = by_credential_.extract(login->second);
    entry.key() = login->second = next_login_--;
    by_credential_.insert(std::move(entry));
}

std::uint64_t UserDirectory::revoked_until_ms(std::string_view name) const {
    const auto found = revocations_.find(name);
    return found == revocations_.end() ? 0 : found->second;
}

// Leaves the login out of `by_credential_`, because the user's entry is about to be replaced.
void UserDirectory::update_login(std::string_view name, const User* before, const std::optional<User>& after) {
    if (before != nullptr) {
        const auto login = logins_.find(name);
        const bool stays_valid = after && keeps_passwords(*before, *after);
        by_credential_.erase(login->second);
        if (!stays_valid || !std::ranges::includes(after->permissions, before->permissions)) {
            revoked_.insert({Principal::Kind::user, login->second});
            former_permissions_[login->second] = before->permissions;
        }
        if (stays_valid) return;
        former_permissions_.erase(login->second);
        logins_.erase(login);
    }
    if (after) logins_.emplace(name, next_login_--);
}

void UserDirectory::index(const Entry& entry) {
    const User& user = entry.second;
    by_credential_.emplace(logins_.at(entry.first), &entry);
    if (!user.key || !by_credential_.emplace(user.credential, &entry).second) return;
    by_key_.emplace(*user.key, &entry);
    if (user.old_key) by_key_.emplace(*user.old_key, &entry);
}

void UserDirectory::unindex(const Entry& entry) {
    const User& user = entry.second;
    for (const std::optional<PublicKey>& key : {user.key, user.old_key}) {
        if (!key) return;
        const auto [first, last] = by_key_.equal_range(*key);
        const auto indexed = std::find_if(first, last, [&](const auto& each) { return each.second == &entry; });
        if (indexed == last) return;
        by_key_.erase(indexed);
        by_credential_.erase(user.credential);
    }
}

bool UserDirectory::is_reserved(const PublicKey& key) const {
    return std::ranges::count(security_.admin_keys, key) + std::ranges::count(security_.mesh_keys, key) > 0 ||
           invitations_.contains(key);
}

std::optional<Principal> UserDirectory::authenticate(const PublicKey& key) const {
    if (std::ranges::count(security_.admin_keys, key) > 0) return Principal{Principal::Kind::admin};
    if (const auto found = invitations_.find(key); found != invitations_.end())
        return Principal{Principal::Kind::invitation, found->second};
    // A user may have got the mesh's key before the nodes had it.
    if (is_reserved(key) || by_key_.count(key) != 1) return std::nullopt;
    return Principal{Principal::Kind::user, by_key_.find(key)->second->second.credential};
}

std::optional<Login> UserDirectory::find_login(std::string_view name) const {
    if (name == kAdminName) return Login{{Principal::Kind::admin, admin_login_}, {}, {true}, revoked_until_ms(name)};
    const auto user = users_.find(name);
    if (user == users_.end() || name == kEveryUser) return std::nullopt;
    const Principal principal{Principal::Kind::user, logins_.at(user->first)};
    return Login{principal, user->second.password, viewer_of(principal), revoked_until_ms(name),
                 user->second.old_password};
}

const UserDirectory::Entry* UserDirectory::find(const Principal& principal) const {
    if (principal.kind != Principal::Kind::user) return nullptr;
    const auto found = by_credential_.find(principal.credential);
    return found == by_credential_.end() ? nullptr : found->second;
}

bool UserDirectory::is_valid(const Principal& principal) const {
    if (principal.kind == Principal::Kind::admin)
        return principal.credential == 0 || principal.credential == admin_login_;
    if (principal.kind == Principal::Kind::invitation)
        return std::ranges::any_of(invitations_, [&](const auto& each) { return each.second == principal.credential; });
    return is_unrestricted(principal) || principal.kind == Principal::Kind::node || find(principal) != nullptr;
}

std::string_view UserDirectory::name_of(const Principal& principal) const {
    switch (principal.kind) {
        case Principal::Kind::anonymous: return kAnonymousName;
        case Principal::Kind::admin: return kAdminName;
        case Principal::Kind::node: return kNodePrincipalName;
        case Principal::Kind::invitation: return "(invitation)";
        case Principal::Kind::user: break;
    }
    const Entry* entry = find(principal);
    return entry == nullptr ? std::string_view() : entry->first;
}

std::string_view UserDirectory::name_with_hash(std::uint64_t hash) const {
    const auto found =
        std::ranges::find_if(users_, [hash](const Entry& each) { return owner_hash(each.first) == hash; });
    return found == users_.end() ? std::string_view() : found->first;
}

Quota UserDirectory::quota_of(const Principal& principal) const {
    const Entry* entry = find(principal);
    if (entry == nullptr) return {};
    Quota quota = entry->second.quota;
    const auto everyone = users_.find(kEveryUser);
    for (const auto field : {&Quota::connections, &Quota::bytes_in, &Quota::bytes_out}) {
        if (quota.*field == 0 && everyone != users_.end()) quota.*field = everyone->second.quota.*field;
    }
    return quota;
}

bool UserDirectory::allows(const Principal& principal, std::optional<Operation> operation, ResourceKind resource,
                           std::string_view name) const {
    if (is_unrestricted(principal)) return true;
    if (is_reserved_name(resource, name)) return false;
    if (principal.kind == Principal::Kind::node) return operation != Operation::manage;
    const Entry* entry = find(principal);
    return entry != nullptr && any_grants(permissions_of(entry->first), operation, resource, name);
}

std::vector<std::string> UserDirectory::permitted_keys(const Principal& principal, Operation operation,
                                                       std::string_view topic) const {
    const Entry* entry = find(principal);
    if (entry == nullptr) return {};
    std::vector<std::string> keys;
    for (const Permission& each : permissions_of(entry->first)) {
        if (!concerns(each, operation, ResourceKind::topic, topic)) continue;
        if (each.key.empty()) return {};
        keys.push_back(each.key);
    }
    return keys;
}

std::uint64_t UserDirectory::view_of(const Principal& principal) const {
    const Entry* entry = find(principal);
    if (entry == nullptr) return 0;
    std::string text;
    for (const Permission& each : permissions_of(entry->first)) {
        if (each.operation != Operation::read || each.key.empty()) continue;
        // A pattern stands for the topics that it matches, so a permission on all keys that matches it covers them.
        if (!permitted_keys(principal, Operation::read, each.pattern).empty())
            text += each.pattern + " " + each.key + "\n";
    }
    return text.empty() ? 0 : owner_hash(text);
}

Viewer UserDirectory::viewer_of(const Principal& principal) const {
    const Entry* entry = find(principal);
    if (entry != nullptr) return {false, entry->first, permissions_of(entry->first), entry->second.id};
    return {is_unrestricted(principal) || principal.kind == Principal::Kind::node};
}

bool UserDirectory::knows_topic(const Principal& principal, std::string_view name) const {
    if (allows(principal, std::nullopt, ResourceKind::topic, name)) return true;
    const auto former = former_permissions_.find(principal.credential);
    return former != former_permissions_.end() && any_grants(former->second, std::nullopt, ResourceKind::topic, name);
}

}  // namespace sedge::node
