#include "node/gateway/zmq_plain/bridge.h"

#include "node/gateway/zmq_plain/input_bridge.h"
#include "node/gateway/zmq_plain/pub_bridge.h"
#include "node/gateway/zmq_plain/push_bridge.h"

namespace sedge::gateway {

std::unique_ptr<Bridge> make_bridge(const ZmqEntry& entry, std::string_view node_name, std::uint64_t random_id,
                                    RequestChannel& channel, PeerSocket& socket) {
    if (entry.is_input()) {
        return std::make_unique<InputBridge>(channel, socket, entry.topic, ProducerId{random_id == 0 ? 1 : random_id});
    }
    if (entry.socket == SocketKind::pub)
        return std::make_unique<PubBridge>(channel, socket, entry.topic, RecordFilter{entry.keys});
    return std::make_unique<PushBridge>(
        channel, socket,
        GroupMembership::Options{group_of(entry, node_name), member_of(entry, node_name), entry.topic, {entry.keys}},
        entry.starts_at_end ? StartAt::end : StartAt::beginning);
}

}  // namespace sedge::gateway
