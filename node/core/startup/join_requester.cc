#include "node/core/startup/join_requester.h"

#include <algorithm>
#include <map>

#include "node/core/membership/join_message.h"

namespace sedge::node {

// Another process may be running as this node, at its former address or at the one that the peers know. Those
// addresses get a request too.
void JoinRequester::send_to_all(Now now, CheckIn* check_in, bool only_new) {
    std::map<std::string, NodeId> targets;  // by address; 0: the node there is unknown
    for (const Member& each : cluster_.members()) targets[each.facts.peer_address] = each.id;
    for (const std::string& address : options_.join_addresses) targets.emplace(address, NodeId{});
    targets.emplace(other_address_, NodeId{});
    if (check_in != nullptr) targets.emplace(check_in->elsewhere().value_or(""), NodeId{});
    targets.erase("");
    targets.erase(options_.peer_address);
    const bool is_early = check_in != nullptr && now.monotonic_ms < check_in->began_ms() + life_limits::kEveryoneMs;
    for (const auto& [address, node] : targets) {
        const bool is_new = check_in == nullptr || check_in->is_new(address);
        if (!is_new && (only_new || (is_early && check_in->has_all_of(node)))) continue;
        // The first request to a configured address is for all members, because the known ones may all have moved.
        const bool is_configured = std::ranges::count(options_.join_addresses, address) > 0;
        send(address, is_new && is_configured ? NodeId{} : node, check_in);
    }
}

void JoinRequester::send(const std::string& address, NodeId node, const CheckIn* check_in) {
    Buffer payload;
    encode_join_request({cluster_.membership().self()}, payload);
    PeerEnvelope envelope{kPeerVersion,           {},     options_.node_id, options_.start_nonce, node,
                          PeerKind::join_request, payload};
    envelope.disk = check_in != nullptr ? check_in->disk() : disks_.own_mark();
    peers_.send_to_address(NodeId{}, address, envelope);
}

}  // namespace sedge::node
