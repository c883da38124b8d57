#include "node/core/access/user_applier.h"

#include <algorithm>
#include <map>

#include "node/core/access/user_forgetting.h"

namespace sedge::node {
namespace {

bool adds_user(const RegisterKey& key, const RegisterValue& before, const RegisterValue& after) {
    if (!user_of_register(key)) return false;
    const std::optional<User> earlier = decode_user_record(before).value_or(UserRecord{}).user;
    const std::optional<User> present = decode_user_record(after).value_or(UserRecord{}).user;
    return present && (!earlier || !may_be_same_user(earlier->id, present->id));
}

}  // namespace

void UserApplier::load(Now now) {
    Registers& registers = cluster_.registers();
    registers.mark_tentative_if(adds_user);
    confirm_from_ms_ = now.monotonic_ms + kConfirmAfterMs;
    for (const auto& [key, record] : registers.memory()) {
        if (record.value.empty() || !user_of_register(key)) continue;
        if (record.is_tentative) {
            registers.confirm_now(now.monotonic_ms, key);
        } else {
            apply(key, record.value);
        }
        unconfirmed_.insert(key);
    }
}

void UserApplier::on_user_register(const RegisterKey& key, ByteView value) {
    apply_chosen(key, value);
    unconfirmed_.erase(key);
    void_.erase(key);
    cluster_.registers().remember(key);
}

// A value that does not decode grants nothing.
void UserApplier::apply(const RegisterKey& key, ByteView value) {
    if (const auto name = user_of_register(key)) {
        users_.update(*name, decode_user_record(value).value_or(UserRecord{}).user);
    }
}

void UserApplier::apply_chosen(const RegisterKey& key, ByteView value) {
    apply(key, value);
    if (const auto name = user_of_register(key)) users_.set_removed(*name, !users_.all().contains(*name));
}

std::uint64_t UserApplier::next_tick_ms() const {
    if (cluster_.registers().voters().users_floor != floor_) return 0;
    if (confirming_ >= kMaxConfirming) return UINT64_MAX;
    return std::min(void_.empty() ? UINT64_MAX : void_from_ms_, unconfirmed_.empty() ? UINT64_MAX : confirm_from_ms_);
}

void UserApplier::on_tick(Now now) {
    if (cluster_.registers().voters().users_floor != floor_) on_floor(now);
    while (now.monotonic_ms >= next_tick_ms()) {
        std::set<RegisterKey>& due = !void_.empty() && now.monotonic_ms >= void_from_ms_ ? void_ : unconfirmed_;
        confirm(now, due.extract(due.begin()).value());
    }
}

void UserApplier::on_floor(Now now) {
    const Registers& registers = cluster_.registers();
    floor_ = registers.voters().users_floor;
    // An only voter has void users only on an older disk. Its peers need time to report the living ones.
    void_from_ms_ = now.monotonic_ms + (registers.is_only_voter() ? kConfirmAfterMs : 0);
    if (unconfirmed_.empty()) confirm_from_ms_ = now.monotonic_ms + kConfirmAfterMs;
    for (const auto& [hash, name] : std::map(users_.removed())) {
        if (registers.known(user_register(name)) == nullptr) users_.set_removed(name, false);
    }
    std::vector<RegisterKey> keys = unknown_stored_users(registers);
    for (const auto& [name, user] : users_.all()) keys.push_back(user_register(name));
    for (RegisterKey& key : keys) {
        if (registers.known(key) != nullptr) continue;
        unconfirmed_.erase(key);
        (stores_valid_value(registers, key) ? unconfirmed_ : void_).insert(std::move(key));
    }
}

void UserApplier::confirm(Now now, const RegisterKey& key) {
    const Registers& registers = cluster_.registers();
    if (registers.known(key) != nullptr) return;
    // Its read would choose an empty value, which could outbid the value that a peer has yet to report.
    if (registers.is_only_voter() && !stores_valid_value(registers, key)) return on_empty(key);
    // Only a newer value replaces a valid one on the disk, so an empty register gets a record without a user.
    // Its revision stays 0, because an enrolment would take a higher one for a removal.
    const auto fill_if_empty = [this, key](const RegisterValue& current) {
        const bool fills = current.empty() && stores_valid_value(cluster_.registers(), key);
        return fills ? std::optional(encode_user_record({})) : std::nullopt;
    };
    ++confirming_;
    cluster_.change_register(now, key, fill_if_empty, [this, key](Now, const RegisterValue& chosen) {
        --confirming_;
        if (chosen.empty()) on_empty(key);
    });
}

void UserApplier::on_empty(const RegisterKey& key) {
    Registers& registers = cluster_.registers();
    if (registers.known(key) != nullptr) return;
    apply_chosen(key, {});
    registers.discard_void(key);
    if (stores_valid_value(registers, key)) unconfirmed_.insert(key);
}

}  // namespace sedge::node
