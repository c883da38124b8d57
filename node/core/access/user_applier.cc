#include "node/core/access/user_applier.h"

namespace sedge::node {

void UserApplier::start(Now now) {
    confirm_from_ms_ = now.monotonic_ms + kConfirmAfterMs;
    for (const auto& [key, record] : cluster_.registers().memory()) {
        if (record.value.empty() || !user_of_register(key)) continue;
        apply(key, record.value);
        unconfirmed_.insert(key);
    }
}

void UserApplier::on_user_register(const RegisterKey& key, ByteView value) {
    apply(key, value);
    unconfirmed_.erase(key);
    cluster_.registers().remember(key);
}

// A value that does not decode grants nothing.
void UserApplier::apply(const RegisterKey& key, ByteView value) {
    if (const auto name = user_of_register(key)) {
        users_.update(*name, decode_user_record(value).value_or(UserRecord{}).user);
    }
}

// A read of an empty register produces no update, so the register gets a record without a user instead.
void UserApplier::on_tick(Now now) {
    const auto fill_if_empty = [](const RegisterValue& current) {
        return current.empty() ? std::optional(encode_user_record({.revision = 1})) : std::nullopt;
    };
    while (now.monotonic_ms >= next_tick_ms()) {
        ++confirming_;
        cluster_.change_register(now, std::move(unconfirmed_.extract(unconfirmed_.begin()).value()), fill_if_empty,
                                 [this](Now, const RegisterValue&) { --confirming_; });
    }
}

}  // namespace sedge::node
