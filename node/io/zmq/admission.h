// Who may use a ListeningSocket that has keys. All functions are called on the event loop.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/core/api/principal.h"
#include "node/io/zmq/zap_handler.h"

namespace sedge::node {

class UserQuotas;

struct Identity {
    Principal principal;
    std::string user;                 // for the log
    std::vector<std::string> keys{};  // at a plain socket, the filters of those that it may write; empty: all
    bool is_authorized = true;        // false refuses the key of a known user
};

struct Admission {
    // Of the socket's context; it must outlive the socket. Without it no CURVE connection is served.
    ZapHandler* zap = nullptr;
    // nullopt refuses the key. It is asked again for open connections, so it must have no side effects.
    // If it is empty, only holders of the socket's own secret keys are admitted.
    std::function<std::optional<Identity>(const CurveKey& key)> authenticate = {};
    // False while `authenticate` may be out of date. The handshake of a user or of an unknown key then waits.
    std::function<bool()> knows_all_keys = [] { return true; };
    // Limits the connections and bytes of users, if it is set. It must outlive the socket.
    UserQuotas* quotas = nullptr;
};

}  // namespace sedge::node
