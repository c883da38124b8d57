#include "node/core/invitations/invitations.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "node/core/base/errors.h"
#include "node/core/invitations/permission_templates.h"
#include "node/core/topics/internal_topics.h"
#include "schema/z85.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kInvitationSeed = 0x696e76697465;
// By then the other nodes know a new user too, and need its claim no longer to judge other names.
constexpr std::uint64_t kUserSpreadMs = 1'000;
constexpr std::uint64_t kLongestInvitationMs = 3'660ULL * 86'400'000;

RegisterEditor::Edit edit_of_list(std::function<Status(InvitationList&)> edit) {
    return [edit = std::move(edit)](const RegisterValue& current) -> Result<std::optional<RegisterValue>> {
        const auto before = decode_invitations(current);
        if (!before)
            return Status{ErrorCode::invalid_config, "this node cannot read the mesh's invitations; upgrade it"};
        InvitationList after = *before;
        if (Status status = edit(after); !status.ok()) return status;
        return after == *before ? std::nullopt : std::optional(encode_invitations(after));
    };
}

// The key may be the revoked one, so the remedy must not simply admit it again.
Status taken_name(const std::string& user, const PublicKey& key, bool is_revoked) {
    const std::string cause =
        is_revoked ? "the user '" + user +
                         "' was revoked at the hub. Delete this link and create it again, which makes a new key. "
                         "Only if you have done so since"
                   : "the name '" + user +
                         "' is taken at the hub; choose another with --user. If it was this site's and no other link "
                         "uses it";
    return {ErrorCode::user_exists,
            cause + ", run there: sedge user alter " + user + " --public-key='" + to_z85(key) + "'"};
}

}  // namespace

Invitations::Invitations(const CoreContext& context, Responder& responder, WriteQueue& writes, Cluster& cluster,
                         const VoterManager& voters, UserDirectory& users, UserService& user_service,
                         const Neighbours& neighbours)
    : options_(context.options),
      catalogue_(context.catalogue),
      remarks_(context.remarks),
      responder_(responder),
      writes_(writes),
      cluster_(cluster),
      users_(users),
      user_service_(user_service),
      neighbours_(neighbours),
      stored_(cluster, kInvitationsKey, encode_invitations({})),
      editor_(responder, cluster, voters, kInvitationsKey, "invitations"),
      random_(context.options.random_seed ^ kInvitationSeed) {}

// --- The register ---

void Invitations::load(Now now) {
    if (const RegisterValue* value = stored_.load(now)) apply(now, *value);
}

void Invitations::on_register(Now now, ByteView value) {
    apply(now, value);
    stored_.on_applied();
}

// A value that does not decode admits nobody.
void Invitations::apply(Now now, ByteView value) {
    list_ = decode_invitations(value).value_or(InvitationList());
    UserDirectory::InvitationKeys keys;
    for (const StoredInvitation& each : list_) {
        keys.emplace(key_from_z85(each.info.public_key).value_or(PublicKey{}), each.credential);
    }
    users_.set_invitations(std::move(keys));
    note_claims(now);
}

void Invitations::on_tick(Now now) {
    stored_.on_tick(now);
    editor_.on_tick(now);
    if (users_.version() != users_version_) note_claims(now);
    if (now.monotonic_ms >= settle_ms_) settle_claims(now);
}

std::uint64_t Invitations::next_tick_ms() const {
    if (!list_.empty() && users_.version() != users_version_) return 0;
    return std::min({stored_.next_tick_ms(), editor_.next_tick_ms(), settle_ms_});
}

std::uint64_t Invitations::revision_of(std::string_view user) const {
    const ChosenValue* known = cluster_.registers().known(user_register(user));
    return known == nullptr ? 0 : decode_user_record(known->value).value_or(UserRecord{}).revision;
}

void Invitations::note_claims(Now now) {
    users_version_ = users_.version();
    auto before = std::exchange(known_claims_, {});
    for (const StoredInvitation& invitation : list_) {
        for (const OpenClaim& each : invitation.open) {
            if (auto known = before.extract(each.user)) known_claims_.insert(std::move(known));
            const auto user = users_.all().find(each.user);
            // After a restart the directory also has users that this voter has accepted, but the mesh has not chosen.
            const bool is_user = user != users_.all().end() && revision_of(each.user) != 0;
            if (!is_user && revision_of(each.user) <= each.revision) continue;
            KnownClaim& known = known_claims_.try_emplace(each.user, KnownClaim{now.monotonic_ms}).first->second;
            // The user's register may be known before the directory has it. The claim's own mark may be a rival's.
            if (is_user && !known.key) known.key = user->second.key;
        }
    }
    settle_ms_ = known_claims_.empty() ? UINT64_MAX : std::min(settle_ms_, now.monotonic_ms + kUserSpreadMs);
}

void Invitations::settle_claims(Now now) {
    settle_ms_ = now.monotonic_ms + kUserSpreadMs;
    auto due = known_claims_;
    std::erase_if(due, [now](const auto& each) { return now.monotonic_ms < each.second.since_ms + kUserSpreadMs; });
    if (due.empty() || !cluster_.has_majority(now) || std::exchange(is_settling_, true)) return;
    const auto settle = edit_of_list([due](InvitationList& list) {
        for (const auto& [user, known] : due) settle_claim(list, user, known.key);
        return Status{};
    });
    const auto change = [settle](const RegisterValue& current) {
        const auto next = settle(current);
        return next.ok() ? *next : std::nullopt;
    };
    cluster_.change_register(now, RegisterKey(kInvitationsKey), change,
                             [this](Now, const RegisterValue&) { is_settling_ = false; });
}

// --- The admin's requests ---

InvitationsResponse Invitations::listing(Now now, bool changed) const {
    InvitationsResponse response{{}, changed, now.wall_ms};
    InvitationList settled = list_;
    for (const auto& [user, known] : known_claims_) settle_claim(settled, user, known.key);
    for (const StoredInvitation& each : settled)
        response.invitations.emplace_back(each.info).claims = export_claims(each);
    return response;
}

void Invitations::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const ListInvitationsRequest& /*request*/) {
    responder_.respond(from, correlation_id, listing(now, false));
}

Status Invitations::check_creation(Now now, const CreateInvitationRequest& request) {
    if (!options_.security.has_keys)
        return {ErrorCode::invalid_config, "an open mesh admits every link; secure it before you invite sites"};
    if (!check_link_name(request.name).ok())
        return {ErrorCode::bad_request, "an invitation's name has 1 to 64 of the characters a-z A-Z 0-9 . _ -"};
    const auto key = key_from_z85(request.public_key);
    const auto holder = key ? users_.authenticate(*key) : std::nullopt;
    if (!key || (holder ? holder->kind != Principal::Kind::invitation : users_.is_reserved(*key)))
        return {ErrorCode::bad_request, "an invitation needs a key of its own, as 40 characters of Z85"};
    if (request.uses == 0 || request.lifetime_ms == 0 || request.lifetime_ms > kLongestInvitationMs)
        return {ErrorCode::bad_request, "an invitation needs at least one use, and expires within ten years"};
    if (Status status = check_templates(request.permissions); !status.ok()) return status;
    // On a full disk, the rest of the segment is kept for votes that matter more.
    return writes_.ensure_capacity(now, kEmptyEntryBytes, RoomFor::records);
}

void Invitations::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const CreateInvitationRequest& request) {
    if (Status status = check_creation(now, request); !status.ok())
        return responder_.reject(from, correlation_id, std::move(status));
    StoredInvitation added{{std::string(request.name),
                            std::string(request.public_key),
                            request.uses,
                            0,
                            now.wall_ms + request.lifetime_ms,
                            request.permissions,
                            {},
                            request.quota},
                           random_.next() | 1U,
                           {random_.next(), random_.next()}};
    if (!import_claims(request.claims, added))
        return responder_.reject(from, correlation_id,
                                 {ErrorCode::bad_request, "the invitation's claims are malformed"});
    change(now, from, correlation_id, "invitation_created", added.info.name,
           [added, now](InvitationList& list) { return add_invitation(list, added, now.wall_ms); });
}

void Invitations::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const DeleteInvitationRequest& request) {
    const std::string name(request.name.substr(0, limits::kMaxLinkNameBytes + 1));
    change(now, from, correlation_id, "invitation_deleted", name, [name](InvitationList& list) {
        std::erase_if(list, [&](const StoredInvitation& each) { return each.info.name == name; });
        return Status{};
    });
}

void Invitations::change(Now now, const ConnectionId& from, std::uint64_t correlation_id, const char* event,
                         std::string name, Edit edit) {
    auto respond = [this, from, correlation_id, event, name = std::move(name)](Now later, bool has_changed) {
        if (has_changed)
            remarks_.push_back(
                {.event = event, .reason = {}, .is_warning = false, .fields = {{"invitation", name}}, .client = from});
        writes_.respond_when_durable(from, correlation_id, listing(later, has_changed));
    };
    editor_.propose(now, from, correlation_id, edit_of_list(std::move(edit)), std::move(respond));
}

// --- Enrolment ---

std::vector<Permission> Invitations::templates_for(const ConnectionId& invitee) const {
    const auto invitation = std::ranges::find(list_, invitee.principal.credential, &StoredInvitation::credential);
    std::vector<Permission> templates;
    if (invitation != list_.end()) templates = invitation->info.permissions;
    if (const auto all = users_.all().find(kEveryUser); all != users_.all().end())
        templates.insert(templates.end(), all->second.permissions.begin(), all->second.permissions.end());
    return templates;
}

Status Invitations::check_name(std::string_view user, const std::vector<Permission>& templates) const {
    Status status = check_reach(user, templates, users_, catalogue_);
    if (status.ok())
        status = check_named(user, templates, named_by(neighbours_.rules.all()), "what an MQTT rule names");
    for (const StoredLink& each : neighbours_.links.all()) {
        if (status.ok()) status = check_named(user, templates, named_by(each.definition), "what a link names");
    }
    return status;
}

Result<UserEdit> Invitations::enrolment_of(Now now, const ConnectionId& from, const EnrolRequest& request) const {
    // A superuser passes the Authorizer with every request.
    if (from.principal.kind != Principal::Kind::invitation)
        return Status{ErrorCode::invalid_config, "only a client with an invitation's key can enrol"};
    const auto invitation = std::ranges::find(list_, from.principal.credential, &StoredInvitation::credential);
    if (invitation == list_.end()) return deleted_invitation();
    Result<UserEdit> edit = user_edit_of(AddUserRequest{request.user, request.public_key});
    if (!edit.ok()) return edit;
    const std::optional<PublicKey> key = edit->key;
    const auto holder = key ? users_.authenticate(*key) : std::nullopt;
    if (holder && holder->kind == Principal::Kind::user && users_.name_of(*holder) == request.user) return edit;
    if (!key || holder || users_.is_reserved(*key))
        return Status{ErrorCode::bad_request, "a user needs a key of its own"};
    if (!user_service_.knows_users(now))
        return Status{ErrorCode::not_leader, node_name(options_) + " may not know all users yet; try again"};
    if (const auto user = users_.all().find(request.user); user != users_.all().end())
        return taken_name(edit->user, *key, !user->second.key && users_.revoked_until_ms(edit->user) != 0);
    if (known_claims_.contains(request.user)) return removed_invitee(request.user, *key);
    if (Status status = check_name(request.user, templates_for(from)); !status.ok()) return status;
    edit->permissions = permissions_for(request.user, invitation->info.permissions);
    const Quota& quota = invitation->info.quota;
    edit->quota = {quota.connections, quota.bytes_in, quota.bytes_out};
    return edit;
}

void Invitations::on_request(Now now, const ConnectionId& from, std::uint64_t correlation_id,
                             const EnrolRequest& request) {
    const auto names_group = [](const Permission& each) {
        return each.resource == ResourceKind::group && each.pattern.find(kUserPlaceholder) != std::string::npos;
    };
    if (std::ranges::none_of(templates_for(from), names_group) || catalogue_.find(kGroupsTopic) == nullptr ||
        !enrolment_of(now, from, request).ok())
        return enrol(now, from, correlation_id, request);
    if (!responder_.accounts().begin_wait(from))
        return responder_.reject(from, correlation_id, {ErrorCode::busy, "too many requests wait; try again"});
    const auto on_groups = [this, from, correlation_id, user = std::string(request.user),
                            key = std::string(request.public_key)](Now later, const ResponseBody& response,
                                                                   const auto& /*batches*/) {
        responder_.accounts().end_wait(from);
        const auto* listed = std::get_if<ListGroupsResponse>(&response);
        if (listed == nullptr)
            return responder_.reject(from, correlation_id,
                                     {ErrorCode::busy, "the hub cannot list its groups; try again"});
        std::vector<Permission> groups;
        groups.reserve(listed->groups.size());
        for (const GroupSummary& each : listed->groups) groups.push_back({{}, ResourceKind::group, each.group});
        const Status status = check_named(user, templates_for(from), groups, "a group that exists already");
        status.ok() || users_.all().contains(user) ? enrol(later, from, correlation_id, {user, key})
                                                   : responder_.reject(from, correlation_id, status);
    };
    neighbours_.requests.ask(ListGroupsRequest{}, on_groups);
}

void Invitations::enrol(Now now, const ConnectionId& from, std::uint64_t correlation_id, const EnrolRequest& request) {
    const Result<UserEdit> edit = enrolment_of(now, from, request);
    if (!edit.ok()) return responder_.reject(from, correlation_id, edit.status());
    if (users_.all().contains(edit->user))
        return responder_.respond(from, correlation_id, UserResponse{{edit->user}, false});
    const auto claimed = std::make_shared<UserEdit>(*edit);
    const auto claim = [claimed, credential = from.principal.credential, known = revision_of(edit->user),
                        now](InvitationList& list) {
        const auto revision =
            claim_invitation(list, credential, claimed->user, claimed->key.value_or(PublicKey{}), known, now.wall_ms);
        if (revision.ok()) claimed->invited_at_revision = *revision;
        return revision.ok() ? Status{} : revision.status();
    };
    editor_.propose(now, from, correlation_id, edit_of_list(claim),
                    [this, from, correlation_id, claimed](Now later, bool) {
                        user_service_.on_edit(later, from, correlation_id, *claimed);
                    });
}

}  // namespace sedge::node
