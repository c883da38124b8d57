#include "client/net/refusals.h"

#include <algorithm>

#include "schema/limits.h"

namespace sedge {
namespace {

// Long enough to try the addresses that the client has learned from the mesh.
constexpr std::uint64_t kRefusalGraceMs = 250;
// Long enough for a user that was just added at another node to arrive.
constexpr std::uint64_t kUnknownIdentityGraceMs = 1'000;
// An overloaded node may hang up in a handshake too, which looks like a wrong mesh key.
constexpr std::uint64_t kOverloadGraceMs = 3'000;

}  // namespace

std::string explain(Refusal refusal) {
    switch (refusal) {
        case Refusal::none: break;
        case Refusal::node_has_no_keys:
            return "the client has keys, but the node has none; connect without a mesh key and an identity, or start "
                   "the node with --mesh-secret";
        case Refusal::node_needs_keys:
            return "the node accepts only clients with keys; give the mesh key (mesh.key) and an identity "
                   "(NAME.key_secret)";
        case Refusal::wrong_mesh_key:
            return "the node rejected the mesh key; use the mesh.key that belongs to its --mesh-secret, which may have "
                   "been rotated";
        case Refusal::unknown_identity:
            return "the mesh does not know this identity: its key was never added, or was removed or replaced; an "
                   "administrator can check with `sedge user list`, and add it with `sedge user add`";
        case Refusal::too_many_connections:
            return "the user has reached its quota of connections to this node; close one, or raise the quota with "
                   "`sedge user alter NAME --max-connections N`";
    }
    return {};
}

Refusals::Refusals(const std::vector<std::string>& given) {
    for (const std::string& address : given) addresses_[address].is_given = true;
}

void Refusals::on_accepted(const std::string& address) {
    const bool is_full = addresses_.size() > 2 * limits::kMaxNodes;  // nodes have moved to other addresses
    std::erase_if(addresses_, [is_full](const auto& entry) { return is_full && !entry.second.is_given; });
    for (auto& [name, each] : addresses_) each = {.is_given = each.is_given, .has_accepted = each.has_accepted};
    addresses_[address].has_accepted = true;
}

void Refusals::on_failed(std::uint64_t now_ms, const std::string& address, Refusal refusal) {
    Address& failed = addresses_[address];
    if (failed.refusal != refusal) failed.first_refused_ms = now_ms;
    failed.has_failed = true;
    failed.refusal = refusal;
    failed.last_refused_ms = now_ms;
}

Refusals::Addresses::const_iterator Refusals::most_telling() const {
    const auto found = std::ranges::max_element(addresses_, {}, [](const auto& entry) { return entry.second.refusal; });
    return found != addresses_.end() && found->second.refusal != Refusal::none ? found : addresses_.end();
}

Status Refusals::status() const {
    const auto refused = most_telling();
    if (refused == addresses_.end()) return {};
    const Refusal refusal = refused->second.refusal;
    // Users belong to the whole mesh, but keys to each node: a node that accepted the client may only be restarting.
    const auto may_recover = [](const auto& entry) {
        const Address& each = entry.second;
        const bool may_be_overloaded =
            each.refusal == Refusal::wrong_mesh_key && each.last_refused_ms < each.first_refused_ms + kOverloadGraceMs;
        return each.has_accepted && (each.refusal == Refusal::none || may_be_overloaded);
    };
    const bool may_come_back = refusal != Refusal::unknown_identity && std::ranges::any_of(addresses_, may_recover);
    const bool may_pass = may_come_back || refusal == Refusal::too_many_connections;
    const std::string others = may_come_back ? "no node that accepted this client answers, and " : "";
    return {may_pass ? ErrorCode::unreachable : ErrorCode::not_authorized,
            others + refused->first + ": " + explain(refusal),
            refusal == Refusal::too_many_connections ? ErrorReason::connection_limit : ErrorReason::none};
}

bool Refusals::is_final() const {
    if (status().code != ErrorCode::not_authorized) return false;
    const auto is_untried = [](const auto& entry) { return entry.second.is_given && !entry.second.has_failed; };
    if (std::ranges::any_of(addresses_, is_untried)) return false;
    const Address& refused = most_telling()->second;
    const std::uint64_t grace_ms =
        refused.refusal == Refusal::unknown_identity ? kUnknownIdentityGraceMs : kRefusalGraceMs;
    return refused.last_refused_ms >= refused.first_refused_ms + grace_ms;
}

}  // namespace sedge
