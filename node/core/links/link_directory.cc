#include "node/core/links/link_directory.h"

#include <utility>

namespace sedge::node {

void LinkDirectory::start(Now now) {
    if (const RegisterValue* stored = stored_.load(now)) apply(*stored);
}

void LinkDirectory::on_register(ByteView value) {
    apply(value);
    stored_.on_applied();
}

// A value that does not decode leaves the links as they were, and with them their holds.
void LinkDirectory::apply(ByteView value) {
    std::optional<LinkRegister> decoded = decode_link_register(value);
    if (!decoded) return;
    value_ = std::move(*decoded);
    ++version_;
}

void LinkDirectory::on_tick(Now now) {
    has_waited_ = now.monotonic_ms >= lifecycle_.started_ms() + kLearnLinksMs;
    stored_.on_tick(now);
}

}  // namespace sedge::node
