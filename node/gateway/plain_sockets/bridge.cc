#include "node/gateway/plain_sockets/bridge.h"

#include "node/gateway/plain_sockets/input_bridge.h"
#include "node/gateway/plain_sockets/job_bridge.h"
#include "node/gateway/plain_sockets/pub_bridge.h"
#include "node/gateway/plain_sockets/push_bridge.h"

namespace sedge::gateway {

std::unique_ptr<Bridge> make_bridge(const ZmqEntry& entry, std::string_view node_name, std::uint64_t random_id,
                                    RequestChannel& channel, PeerSocket& socket) {
    const std::uint64_t id = random_id == 0 ? 1 : random_id;
    if (entry.is_input()) return std::make_unique<InputBridge>(channel, socket, entry, ProducerId{id});
    if (!entry.has_group()) return std::make_unique<PubBridge>(channel, socket, entry);
    const GroupMembership::Options group{
        group_of(entry, node_name), member_of(entry, node_name), entry.topic, {entry.keys}};
    if (entry.has_workers()) return std::make_unique<JobBridge>(channel, socket, entry, group, id);
    const StartAt start = entry.starts_at_end ? StartAt::end : StartAt::beginning;
    auto bridge = std::make_unique<PushBridge>(channel, socket, group, start, StallTimeouts(), entry.output_memory);
    if (entry.socket == SocketKind::pub) bridge->serve_one_subscriber();
    return bridge;
}

}  // namespace sedge::gateway
