#include "tests/sim/mesh/user_ledger.h"

#include <algorithm>

#include "node/core/access/user_directory.h"
#include "schema/request.h"
#include "tests/sim/violation.h"

namespace sedge::sim {

using node::Principal;
using node::UserRecord;

bool UserLedger::on_written(const node::JournalEntry& entry) {
    if (entry.type != node::EntryType::acceptor_record) return false;
    const auto vote = node::decode_acceptor_record(entry.payload.view());
    const auto name = vote ? node::user_of_register(vote->key) : std::nullopt;
    if (!vote || !name) return false;
    const node::User user = node::decode_user_record(vote->value).value_or(UserRecord{}).user.value_or(node::User{});
    if (!user.key) return true;
    const auto [known, is_new] = credentials_.emplace(user.credential, Credential{std::string(*name), *user.key});
    if (is_new) order_.push_back(user.credential);
    require(known->second.user == *name && known->second.key == *user.key, "a credential stands for two keys");
    return true;
}

UserRecord UserLedger::chosen(std::string_view user) const {
    const node::RegisterValue* value = registers_.chosen(node::user_register(user));
    return value == nullptr ? UserRecord{} : node::decode_user_record(*value).value_or(UserRecord{});
}

void UserLedger::check_keys() const {
    std::set<PublicKey> keys;
    for (const std::string_view name : kUserNames) {
        const std::optional<PublicKey> key = chosen(name).user.value_or(node::User{}).key;
        require(!key || keys.insert(*key).second, "two users have one key");
    }
}

void UserLedger::check_claims() const {
    for (const std::string_view name : kUserNames) {
        const std::optional<PublicKey> key = chosen(name).user.value_or(node::User{}).key;
        if (!key) continue;
        const node::RegisterKey claim = node::key_claim_register(*key);
        const node::RegisterValue* value = registers_.is_void(claim) ? nullptr : registers_.chosen(claim);
        require(value != nullptr && node::decode_key_claim(*value).value_or(node::KeyClaim{}).user == name,
                "a user has a key without its claim");
    }
}

bool UserLedger::is_forgotten(std::string_view user) const {
    const node::RegisterKey key = node::user_register(user);
    const node::RegisterValue* value = registers_.chosen(key);
    return registers_.is_void(key) || (value != nullptr && value->empty() && !registers_.users_floors().empty());
}

void UserLedger::before_turn(std::size_t place, const MeshNode& node) {
    NodeView& view = nodes_[place];
    if (view.id != node.id()) view = {};  // a new disk
    if (view.nonce == node.nonce()) return;
    if (!view.ended.empty()) mark_("restarts after a revocation");
    view.valid.clear();
    view.ending.clear();
    look_at_users(node, view);
}

void UserLedger::after_turn(std::size_t place, const MeshNode& node) {
    NodeView& view = nodes_[place];
    if (view.access_version != node.broker().versions().access) look_at_users(node, view);
    if (view.ending.empty() || node.is_full() || node.disk().has_unsynced(node::EntryType::acceptor_record)) return;
    view.ended.merge(view.ending);
    view.ending.clear();
}

void UserLedger::look_at_users(const MeshNode& node, NodeView& view) {
    const node::Broker& broker = node.broker();
    view.id = node.id();
    view.nonce = node.nonce();
    view.access_version = broker.versions().access;
    view.readers.clear();
    for (const auto& [number, credential] : credentials_) {
        const Principal principal{Principal::Kind::user, number};
        if (!broker.users().is_valid(principal)) {
            if (view.valid.erase(number) == 0) continue;
            view.ending.insert(number);
            if (is_forgotten(credential.user)) mark_("users dropped after they were forgotten");
            continue;
        }
        if (view.ended.contains(number)) violated(node.name() + " accepts a revoked key of " + credential.user);
        view.valid.insert(number);
        if (broker.allows(principal, Operation::read, ResourceKind::topic, kUsersTopic)) view.readers.insert(number);
    }
    for (std::uint8_t number = 0; number < kUserKeys; ++number) {
        const auto principal = broker.authenticate(user_key(number));
        if (!principal) continue;
        const auto known = credentials_.find(principal->credential);
        require(known != credentials_.end() && known->second.key == user_key(number) &&
                    known->second.user == broker.users().name_of(*principal),
                "a key authenticates a user who was never given it");
    }
}

// A turn first serves requests and then applies updates, so the permissions from before the turn count.
void UserLedger::check_responses(std::size_t place, const node::Effects& effects) {
    for (const node::Send& send : effects.sends) {
        const Principal principal = principal_of_client(send.to.id);
        if (principal.kind != Principal::Kind::user) continue;
        const auto response = decode_response(send.header, RequestBody(FetchRequest{}).index());
        require(response.ok(), "the response to a user does not parse");
        const bool could_read = nodes_[place].readers.contains(principal.credential);
        if (const auto* error = std::get_if<ErrorResponse>(&response->body)) {
            if (error->status.code != ErrorCode::not_authorized) continue;
            mark_(could_read ? "waiting fetches revoked" : "fetches refused");
        } else {
            require(could_read, "a user fetches without the permission");
            mark_("fetches of users");
        }
    }
}

void UserLedger::check_response(std::string_view user, const node::Ballot& asked_at, bool has_changed,
                                const std::optional<UserInfo>& shown) const {
    // The first value is the one at the time of the request.
    std::vector<node::RegisterValue> values = registers_.history(node::user_register(user), asked_at);
    if (asked_at == node::Ballot{}) values.emplace(values.begin());
    const bool was_chosen =
        std::any_of(values.begin() + (has_changed ? 1 : 0), values.end(), [&](const node::RegisterValue& value) {
            const UserRecord record = node::decode_user_record(value).value_or(UserRecord{});
            if (has_changed && value.empty()) return false;
            return record.user ? shown == node::describe_user(user, *record.user) : !shown;
        });
    if (!was_chosen)
        violated("a response shows " + std::string(user) + " as no majority has stored it since the request");
}

bool UserLedger::is_up_to_date(const MeshNode& node) const {
    const node::Broker& broker = node.broker();
    std::size_t keys = 0;
    for (const std::string_view name : kUserNames) {
        const node::User user = chosen(name).user.value_or(node::User{});
        if (!user.key) continue;
        ++keys;
        const Principal principal{Principal::Kind::user, user.credential};
        // All permissions of the simulated admins let the user read.
        if (broker.authenticate(*user.key) != principal || broker.users().quota_of(principal) != user.quota ||
            broker.allows(principal, Operation::read, ResourceKind::topic, kUsersTopic) == user.permissions.empty()) {
            return false;
        }
    }
    const auto is_valid = [&](std::uint64_t number) {
        return broker.users().is_valid({Principal::Kind::user, number});
    };
    return std::cmp_equal(std::ranges::count_if(order_, is_valid), keys);
}

std::uint64_t UserLedger::draw_credential(Random& random) const {
    constexpr std::uint64_t kNewest = 4;
    if (order_.empty()) return 0;
    return order_[order_.size() - 1 - random.index(std::min<std::size_t>(order_.size(), kNewest))];
}

}  // namespace sedge::sim
