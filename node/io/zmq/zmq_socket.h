// What the sockets to clients and those to other nodes have in common, on libzmq's own interface: cppzmq throws where these tell. Event loop only.
#pragma once

#include <zmq.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/io/zmq/zmq_message.h"
#include "schema/bytes.h"
#include "schema/status.h"

namespace sedge::node {

// What failed, and zmq's reason.
Status zmq_failure(const std::string& what);

void set_option(void* socket, int option, int value);

struct ZmqSocketOptions {
    int linger_ms = 0;
    int send_queue_messages = 0, receive_queue_messages = 0;
    int handshake_timeout_ms = 0;
    int keepalive_idle_s = 0, keepalive_interval_s = 0, keepalive_probes = 0;
    int stuck_ms = 0;  // a connection that takes nothing for so long is cut off
};
void set_options(void* socket, const ZmqSocketOptions& options);

// Readable when the state of the socket has changed, which has_input() then tells: ask it after a wake-up, and before going to sleep.
int descriptor_of(void* socket);
bool has_input(void* socket);

// A socket that tells of `events` of another one; nullptr, with zmq's reason, when it cannot be had.
void* open_monitor(void* context, void* socket, const std::string& endpoint, int events);
struct SocketEvent {
    std::uint16_t kind = 0;  // ZMQ_EVENT_*
    int value = 0;           // the descriptor, where it is about a connection
};
// The next one that a monitor tells of, if there is one now.
std::optional<SocketEvent> next_event(void* monitor);
// Both may be nullptr.
void close_with_monitor(void* socket, void* monitor);

enum class Received : std::uint8_t { nothing, message, too_many_frames };
// Takes the next message of a ROUTER if there is one: its first frame, which says who sent it, and the others. Of one with too many frames
// `message` has the first ones, and the rest is gone.
Received receive_message(void* socket, zmq_msg_t* sender, ZmqInbound& message);

// Sends one message of a header and a body. `receipt` is let go once zmq is done with the frames that are sent without a copy: the body, and
// with `share_header` the header. `flags` as for zmq_msg_send. False if zmq refuses.
bool send_message(void* socket, Buffer header, bool share_header, std::vector<SharedBytes> body, const std::shared_ptr<void>& receipt,
                  int flags);

}  // namespace sedge::node
