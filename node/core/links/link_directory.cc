#include "node/core/links/link_directory.h"

#include <utility>

namespace sedge::node {

void LinkDirectory::start(Now now) {
    const RegisterValue* stored = cluster_.registers().remembered(RegisterKey(kLinksKey));
    if (stored == nullptr) return;
    apply(*stored);
    confirm_at_ms_ = now.monotonic_ms + kConfirmAfterMs;
}

void LinkDirectory::on_register(ByteView value) {
    apply(value);
    confirm_at_ms_ = UINT64_MAX;
    cluster_.registers().remember(RegisterKey(kLinksKey));
}

// A value that does not decode leaves the links as they were, and with them their holds.
void LinkDirectory::apply(ByteView value) {
    std::optional<LinkRegister> decoded = decode_link_register(value);
    if (!decoded) return;
    value_ = std::move(*decoded);
    ++version_;
}

// A read of an empty register produces no update, so the register gets a value without links instead.
void LinkDirectory::on_tick(Now now) {
    has_waited_ = now.monotonic_ms >= lifecycle_.started_ms() + kLearnLinksMs;
    if (now.monotonic_ms < confirm_at_ms_) return;
    confirm_at_ms_ = UINT64_MAX;
    const auto fill_if_empty = [](const RegisterValue& current) {
        return current.empty() ? std::optional(encode_link_register({.revision = 1})) : std::nullopt;
    };
    cluster_.change_register(now, RegisterKey(kLinksKey), fill_if_empty, [](Now, const RegisterValue&) {});
}

}  // namespace sedge::node
