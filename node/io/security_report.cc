#include "node/io/security_report.h"

#include <array>

namespace sedge::node {
namespace {

// In the order of Protection.
constexpr std::array<std::string_view, 3> kProtectionLabels{"plain", "current_key", "previous_key"};

std::string_view key_mismatch_advice(DialRefusal refusal) {
    if (refusal == DialRefusal::peer_has_no_keys)
        return "start every node with --mesh-secret and --admin-key, and add --allow-plain until all have them";
    if (refusal == DialRefusal::peer_needs_keys) return "start this node with the mesh's --mesh-secret and --admin-key";
    return "give every node the same --mesh-secret; during a rotation, add the old one as --previous-mesh-secret";
}

}  // namespace

std::string key_mismatch_text(std::string_view address, DialRefusal refusal) {
    return std::string("the node at ")
        .append(address)
        .append(" ")
        .append(describe(refusal))
        .append(": ")
        .append(key_mismatch_advice(refusal));
}

void add_security_metrics(const std::vector<NamedPort>& ports, std::vector<Metric>& out) {
    for (const NamedPort& port : ports) {
        for (std::size_t reason = 0; reason < kRefusalReasons; ++reason) {
            out.push_back({"sedge_connections_refused_total",
                           "Connections refused in the handshake, or closed because their key was revoked.",
                           true,
                           {{"port", port.name}, {"reason", std::string(to_string(static_cast<Refusal>(reason)))}},
                           static_cast<double>(port.statistics.refused.at(reason))});
        }
    }
    for (const NamedPort& port : ports) {
        for (std::size_t protection = 0; protection < kProtectionLabels.size(); ++protection) {
            out.push_back({"sedge_connections_established",
                           "Incoming connections that have passed the handshake, by what protects them.",
                           false,
                           {{"port", port.name}, {"protection", std::string(kProtectionLabels.at(protection))}},
                           static_cast<double>(port.statistics.established.at(protection))});
        }
    }
}

}  // namespace sedge::node
