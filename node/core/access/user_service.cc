#include "node/core/access/user_service.h"

#include <algorithm>
#include <utility>

#include "node/core/access/revocation_keeper.h"
#include "node/core/access/user_forgetting.h"
#include "node/core/base/errors.h"
#include "node/core/base/mesh_limits.h"
#include "schema/limits.h"
#include "schema/support/format.h"

namespace sedge::node {
namespace {

constexpr std::size_t kUserPageBytes = 1U << 20U;
constexpr std::size_t kRevocationsPerPage = 10'000;
constexpr std::uint64_t kSecretsReserveShare = 8;
constexpr std::uint64_t kAgreeingClocksMs = 60'000;
// A node that reaches no majority never finishes its startup, and then goes by the users that it has stored. Users'
// handshakes wait until then, so the time is below the 2 s for which the `sedge` command tries to connect.
constexpr std::uint64_t kRefreshUsersMs = 1'500;
// A node without users, such as a new one, could only refuse them, so it waits longer.
constexpr std::uint64_t kLearnUsersMs = 3'000;

// An upper bound for the user's size in a response.
std::size_t listed_bytes(const User& user) {
    constexpr std::size_t kUserBytes = 256, kVerifierBytes = 320, kPermissionBytes = 64;
    std::size_t bytes = kUserBytes + kVerifierBytes * user.password.size();
    for (const Permission& permission : user.permissions)
        bytes += kPermissionBytes + permission.pattern.size() + permission.key.size();
    return bytes;
}

Status may_lack_users(const BrokerOptions& options) {
    return {ErrorCode::not_leader, node_name(options) + " may not know all users yet; try again"};
}

// The Authorizer admits `with_passwords` only from the admin.
void add_to_list(ListUsersResponse& list, std::string_view name, const User& user, const ListUsersRequest& request) {
    UserInfo& info = list.users.emplace_back(describe_user(name, user));
    if (request.with_passwords) info.password = user.password;
    if (request.with_ids) list.ids.push_back(user.id);
}

}  // namespace

UserService::UserService(const BrokerOptions& options, const Lifecycle& lifecycle, const UserDirectory& users,
                         Responder& responder, WriteQueue& writes, const Cluster& cluster, const VoterManager& voters,
                         RegisterLookups& lookups, UserProposer& proposer, LimitListener& limits)
    : options_(options),
      lifecycle_(lifecycle),
      users_(users),
      responder_(responder),
      writes_(writes),
      cluster_(cluster),
      voters_(voters),
      lookups_(lookups),
      proposer_(proposer),
      limits_(limits) {}

void UserService::on_edit(Now now, const ConnectionId& from, std::uint64_t correlation_id, Result<UserEdit> edit) {
    if (!edit.ok()) return responder_.reject(from, correlation_id, edit.status());
    if (const std::optional<PublicKey>& key = edit->key; key && users_.is_reserved(*key)) {
        return responder_.reject(
            from, correlation_id,
            {ErrorCode::invalid_config, "this is the key of the mesh or of its admin; a user needs a key of its own"});
    }
    Status status = check_mesh(now);
    if (status.ok() && edit->keeps_old == true)
        status = cluster_.check_level(kFeatureLevel5, "keep an old key or password");
    if (status.ok()) status = check_capacity(now, *edit);
    if (!status.ok()) return responder_.reject(from, correlation_id, std::move(status));
    time_revocation(now, *edit);
    proposer_.propose(now, from, correlation_id, std::move(edit).value());
}

Status UserService::check_mesh(Now now) const {
    if (cluster_.has_majority(now)) return {};
    return {ErrorCode::unconfirmed, "nothing was changed: " + voters_.advice_without_majority()};
}

// A removal also voids the user's certificates.
void UserService::time_revocation(Now now, UserEdit& edit) const {
    const auto takes_certificates = [](const Member& each) { return !label_of(each, kClientCaLabel).empty(); };
    if (edit.kind == UserEdit::Kind::remove && edit.user != kEveryUser &&
        std::ranges::any_of(cluster_.members(), takes_certificates))
        edit.revokes_until_ms = now.wall_ms;
    if (edit.kind != UserEdit::Kind::revoke || edit.is_restored) return;
    // Two clocks that agree are taken to be right.
    edit.corrects_future =
        std::max(edit.revokes_until_ms, now.wall_ms) - std::min(edit.revokes_until_ms, now.wall_ms) < kAgreeingClocksMs;
    edit.revokes_until_ms = std::max(edit.revokes_until_ms, now.wall_ms);
}

// No limit stops a change that only takes access away. A new key or password may replace a stolen one, so it has some
// capacity beyond the limit.
Status UserService::check_capacity(Now now, const UserEdit& edit) {
    const auto reject_at = [this](LimitId limit, std::string message) {
        limits_.on_rejection(limit, message);
        return Status{ErrorCode::invalid_config, std::move(message)};
    };
    const auto user = users_.all().find(edit.user);
    const bool adds_user = edit.kind == UserEdit::Kind::add && user == users_.all().end();
    const bool adds_permission = edit.kind == UserEdit::Kind::add_permission;
    const std::uint64_t most_bytes = cluster_.smallest_segment_bytes() / mesh_limits::kCheckpointShare;
    if (!adds_user && !adds_permission) {
        const bool sets_secret = edit.key || (edit.password && !edit.password->empty());
        if (!sets_secret || !cluster_.registers().is_full(most_bytes + most_bytes / kSecretsReserveShare)) return {};
        return reject_at(LimitId::registers,
                         "the space for users and topics is full; the user can still be removed, or lose its key or "
                         "password. The mesh forgets old keys by itself; otherwise "
                         "start the nodes with larger segments (--segment-bytes)");
    }
    if (adds_user && users_.count() + proposer_.being_added() >= limits::kMaxUsers) {
        return reject_at(LimitId::users, formatted("a mesh has at most {} users; remove one first", limits::kMaxUsers));
    }
    if (cluster_.registers().is_full(most_bytes)) {
        return reject_at(
            LimitId::registers,
            "the space for users and topics is full; start the nodes with larger segments (--segment-bytes)");
    }
    // The voters may know the user better, so only the proposal rejects the request.
    if (adds_permission && user != users_.all().end()) {
        const auto edited = apply_edit(edit, user->second, 0);
        if (!edited.ok()) limits_.on_rejection(LimitId::user_permissions, edited.status().message);
    }
    // On a full disk, the rest of the segment is kept for votes that matter more.
    return writes_.ensure_capacity(now, kEmptyEntryBytes, RoomFor::records);
}

bool UserService::knows_users(Now now) const {
    if (!cluster_.has_started()) return false;
    const std::uint64_t wait_ms = users_.all().empty() ? kLearnUsersMs : kRefreshUsersMs;
    if (now.monotonic_ms >= lifecycle_.started_ms() + wait_ms) return true;
    if (!lifecycle_.knows_all_topics()) return false;
    // No peer reports the removal of a user that is forgotten, so UserApplier must have asked the voters.
    const Registers& registers = cluster_.registers();
    const auto is_valid = [&](const RegisterKey& key) { return stores_valid_value(registers, key); };
    return registers.voters().users_floor == 0 || std::ranges::all_of(unknown_stored_users(registers), is_valid);
}

void UserService::on_list(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                          const ListUsersRequest& request) {
    const bool may_choose = users_.is_superuser(from.principal) || request.user == kEveryUser;
    const std::string_view only = may_choose ? request.user : users_.name_of(from.principal);
    const auto found = users_.all().find(only);
    if (found != users_.all().end()) {
        ListUsersResponse response;
        if (only > request.after) add_to_list(response, only, found->second, request);
        if (request.effective && !response.users.empty())
            response.users.front().permissions = users_.permissions_of(only);
        if (!request.with_ids) return responder_.respond(from, correlation_id, response);
        return confirm(now, from, correlation_id, only, found->second.id,
                       [this, from, correlation_id, response] { responder_.respond(from, correlation_id, response); });
    }
    if (!knows_users(now) && (!only.empty() || users_.all().empty() || request.with_passwords)) {
        return responder_.reject(from, correlation_id, may_lack_users(options_));
    }
    if (only.empty()) return responder_.respond(from, correlation_id, page_for(request));
    confirm(now, from, correlation_id, only, std::nullopt, [this, from, correlation_id, unknown = unknown_user(only)] {
        responder_.reject(from, correlation_id, unknown);
    });
}

// Gossip may bring a user late, and its removal too.
void UserService::confirm(Now now, const ConnectionId& from, std::uint64_t correlation_id, std::string_view name,
                          std::optional<UserId> id, std::function<void()> respond) {
    if (!from.stamp.asks_voters || cluster_.decides_alone()) return respond();
    const auto then = [this, from, correlation_id, id, respond = std::move(respond)](Now, const RegisterValue* newest) {
        if (newest == nullptr)
            return responder_.reject(from, correlation_id, no_answer_from_voters("which users the mesh has"));
        const std::optional<User> user = decode_user_record(*newest).value_or(UserRecord{}).user;
        if (user ? id == user->id : !id) return respond();
        responder_.reject(from, correlation_id, may_lack_users(options_));
    };
    lookups_.look_up(now, user_register(name), then);
}

void UserService::on_list(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                          const ListRevocationsRequest& request) {
    if (!knows_users(now)) return responder_.reject(from, correlation_id, may_lack_users(options_));
    RevocationsResponse page;
    auto next = users_.revocations().upper_bound(request.after);
    for (; next != users_.revocations().end() && page.revocations.size() < kRevocationsPerPage; ++next)
        page.revocations.push_back({next->first, next->second});
    page.more = next != users_.revocations().end();
    responder_.respond(from, correlation_id, page);
}

ListUsersResponse UserService::page_for(const ListUsersRequest& request) const {
    ListUsersResponse page;
    std::size_t bytes = 0;
    auto next = users_.all().upper_bound(request.after);
    for (; next != users_.all().end() && bytes < kUserPageBytes; ++next) {
        bytes += listed_bytes(next->second);
        add_to_list(page, next->first, next->second, request);
    }
    page.more = next != users_.all().end();
    return page;
}

}  // namespace sedge::node
