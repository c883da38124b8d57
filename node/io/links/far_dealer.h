// A DEALER for one connection to a far mesh's client port, behind a gate. It never reconnects. Event loop only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>

#include "node/gateway/links/far_socket.h"
#include "node/io/config/entry_security.h"
#include "node/io/os/poller.h"
#include "node/io/zmq/gated_socket.h"
#include "node/io/zmq/message_packing.h"
#include "node/io/zmq/zmq_message.h"

namespace sedge::node {

class FarDealer : private GatedSocket {
  public:
    // Shared by all of a node's links. The referents must outlive the dealer.
    struct Shared {
        NetworkThread& network;
        zmq::context_t& context;
        Poller& poller;
        ZmqInbound& message;
        std::function<void()> on_news;  // asks for calls of update() and receive()
    };
    enum class State : std::uint8_t {
        handshaking,
        established,
        broken,              // after it was established
        hung_up,             // in the handshake, without a reason
        mechanism_mismatch,  // only one side has keys
        unknown_key,
        connection_quota,
        malformed,  // the peer's handshake, or a message that has too many frames or cannot be unpacked
    };

    // Throws zmq::error_t or std::system_error if the process is out of descriptors.
    FarDealer(const Shared& shared, const std::optional<ClientKeys>& keys);

    // Takes over a connected TCP socket. Call it once.
    void adopt(int fd) { gate().adopt(fd); }
    // Every state after `established` is final.
    State update();
    // Requires the state `established`.
    void send(gateway::EncodedRequest request);
    std::optional<gateway::link::FarResponse> receive();

  private:
    void on_event(const Event& event);

    const Shared& shared_;
    const bool is_encrypted_;
    State state_ = State::handshaking;
    bool has_events_ = false;
    ConnectionNumber connection_ = 0;
    MessageUnpacker unpacker_;
    std::deque<Poller::Watch> watches_;
};

}  // namespace sedge::node
