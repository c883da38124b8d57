// The rules between options.
#include <algorithm>
#include <limits>

#include "node/io/config/config_options.h"
#include "node/io/config/security_options.h"

namespace sedge::node {
namespace {

bool collide(const HostPort& a, const HostPort& b) {
    return a.port == b.port && a.port != 0 && (a.host == b.host || is_wildcard(a) || is_wildcard(b));
}

}  // namespace

std::optional<ConfigConflict> find_conflict(const NodeConfig& config) {
    const int ports_above = std::numeric_limits<std::uint16_t>::max() - config.listen.port;
    if (config.http && !config.http_listen && ports_above < kHttpPortDistance)
        return ConfigConflict{{"listen"}, "the port leaves no room for HTTP at port + 79; use 65456 or less"};
    if (ports_above < kStreamPortDistance)
        return ConfigConflict{{"listen"},
                              "the port leaves no room for other nodes at port + 1 and + 2; use 65533 or less"};
    if (config.broker.membership.ping_timeout_ms >= config.broker.membership.probe_interval_ms)
        return ConfigConflict{{"probe_timeout", "probe_interval"}, "the first must be less than the second"};
    if (config.broker.max_reply_bytes_per_connection > config.broker.max_reply_bytes)
        return ConfigConflict{{"max_reply_bytes_per_connection", "max_reply_bytes"},
                              "the first must not be more than the second"};
    const auto is_repeated = [&](const HostPort& each) { return std::ranges::count(config.join, each) > 1; };
    if (config.bootstrap_expect != 0 && (config.bootstrap_expect != std::max<std::size_t>(config.join.size(), 1) ||
                                         std::ranges::any_of(config.join, is_repeated)))
        return ConfigConflict{{"bootstrap_expect", "join"},
                              "join must list exactly that many different nodes; give every node the same list"};
    constexpr const char* kOwnPorts = "each needs a port of its own";
    if (collide(config.peer_address(), config.listen)) return ConfigConflict{{"peer_listen", "listen"}, kOwnPorts};
    if (config.http && collide(config.http_address(), config.listen))
        return ConfigConflict{{"http_listen", "listen"}, kOwnPorts};
    if (config.http && collide(config.http_address(), config.peer_address()))
        return ConfigConflict{{"http_listen", "peer_listen"}, kOwnPorts};
    return find_security_conflict(config);
}

}  // namespace sedge::node
