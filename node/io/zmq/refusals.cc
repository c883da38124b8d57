#include "node/io/zmq/refusals.h"

#include <utility>

#include "node/io/os/log.h"

namespace sedge::node {
namespace {

struct RefusalText {
    std::string_view name;
    std::string_view hint;
};

// In the order of the enum.
constexpr std::array<RefusalText, kRefusalReasons> kRefusalTexts{{
    {"plain_text", "the peer has no keys: a client needs --mesh-key and --identity, a node --mesh-secret"},
    {"no_keys_here", "the peer uses keys, and this port has none"},
    {"wrong_mesh_key", "the peer has another mesh key than this node"},
    {"unknown_key", "the peer's key is not allowed at this port"},
    {"not_authorized", "the user may not use this socket's topic; see `sedge acl allow`"},
    {"connection_quota", "the user has as many connections to this node as its quota allows"},
    {"revoked", "the connection was closed because its key is no longer allowed"},
    {"unchecked", "libzmq did not ask the ZAP handler; this is a bug"},
    {"malformed", "the peer broke the protocol of the handshake"},
    {"incomplete", "the peer hung up or fell silent during the handshake"},
}};

}  // namespace

std::string_view to_string(Refusal reason) { return kRefusalTexts.at(static_cast<std::size_t>(reason)).name; }

void RefusalLog::add(Refusal reason, Peer latest, std::uint64_t connections) {
    const auto index = static_cast<std::size_t>(reason);
    counts_.at(index) += connections;
    lines_.at(index).connections += connections;
    lines_.at(index).latest = std::move(latest);
}

void RefusalLog::flush(std::uint16_t port, std::uint64_t now_ms) {
    for (std::size_t index = 0; index < kRefusalReasons; ++index) {
        Line& line = lines_.at(index);
        if (line.connections == 0 || now_ms < line.due_ms) continue;
        line.due_ms = now_ms + kLineIntervalMs;
        const RefusalText& text = kRefusalTexts.at(index);
        std::string event = format_event("connection_refused",
                                         {{"reason", text.name}, {"port", port}, {"address", line.latest.address}});
        if (!line.latest.user.empty()) event += format_event("", {{"user", line.latest.user}});
        if (!line.latest.public_key.empty()) event += format_event("", {{"public_key", line.latest.public_key}});
        // A load balancer's TCP check is an incomplete handshake.
        log_event(static_cast<Refusal>(index) == Refusal::incomplete ? LogLevel::debug : LogLevel::warning, event,
                  {{"connections", std::exchange(line.connections, 0)}, {"hint", text.hint}});
    }
}

}  // namespace sedge::node
