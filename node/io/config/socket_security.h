// How a socket's connections are secured: by CURVE (ZeroMQ RFC 26), or not at all.
#pragma once

#include <cstdint>
#include <optional>

#include "schema/z85.h"

namespace sedge::node {

struct CurveKeys {
    CurveKey public_key{};
    CurveKey secret_key{};
};

// What one connection uses.
enum class Protection : std::uint8_t { plain, current_key, previous_key };

// Every node of a mesh has the same key pair, and uses it both as a server and as a client of other nodes.
struct SocketSecurity {
    std::optional<CurveKeys> keys = {};  // none: plain text only
    // The other two need `keys`. They let old and new peers work side by side during a rolling restart.
    std::optional<CurveKeys> previous_keys = {};
    bool allows_plain = false;

    Protection preferred() const { return keys ? Protection::current_key : Protection::plain; }
    bool accepts_plain() const { return !keys || allows_plain; }
    bool has_fallback() const { return keys && (previous_keys || allows_plain); }
    // nullopt for plain text.
    std::optional<CurveKeys> keys_for(Protection protection) const {
        if (protection == Protection::plain) return std::nullopt;
        return protection == Protection::previous_key ? previous_keys : keys;
    }
};

}  // namespace sedge::node
