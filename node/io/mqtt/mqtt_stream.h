// The MQTT bytes of one client, over TCP or WebSocket, with or without TLS. No method blocks, and an idle stream holds
// no buffer. MQTT thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/mqtt/codec/websocket_frames.h"
#include "node/io/mqtt/websocket_upgrade.h"
#include "node/io/net/polled_stream.h"

namespace sedge::node {

// What a login needs to know about a connection.
struct MqttPeer {
    std::string host;
    bool is_private = false;       // TLS, or this machine
    bool is_foreign_page = false;  // see WebSocketUpgrade
    std::optional<ClientCertificate> certificate{};
};

class MqttStream {
  public:
    struct Input {
        ByteView bytes{};
        bool has_ended = false;  // after these bytes; the stream may still have a response to write
        std::optional<MqttRefusal> refusal{};
        std::string detail{};
    };

    // Takes ownership of the socket. `address` is as "10.0.0.3:40112".
    MqttStream(int fd, const std::string& address, bool is_websocket);

    PolledStream& socket() { return socket_; }
    const PolledStream& socket() const { return socket_; }
    bool is_websocket() const { return websocket_ != nullptr; }
    // Of TLS or WebSocket; read() advances it.
    bool is_in_handshake() const { return socket_.is_in_handshake() || (websocket_ && !websocket_->is_open); }

    // The bytes lie in `scratch`.
    Input read(MutableBytes scratch, const WebSocketPolicy& policy, const CurrentTls& tls);

    // See MqttEnvironment::send().
    void send(Buffer packets, SharedBytes payload = {});
    // Writes at most so many bytes, and returns their number. If the socket fails, the output counts as written, so
    // that the client's last packets can still be read.
    std::size_t write(std::size_t max_bytes);
    std::size_t unsent_bytes() const { return earlier_bytes_ + output_.size() - written_bytes_; }
    // How many bytes of send() have been written since the last call.
    std::size_t take_sent_bytes();
    // Appends what ends the stream in good order. Nothing may be sent afterwards.
    void send_close();

    std::string address() const { return host_ + ":" + std::to_string(port_); }
    MqttPeer peer() const;

  private:
    struct WebSocket {
        std::unique_ptr<WebSocketUpgrade> upgrade;  // while the request arrives
        gateway::mqtt::WebSocketReader reader;
        gateway::mqtt::CloseCode close_code = gateway::mqtt::CloseCode::normal;
        bool is_open = false;
        bool is_foreign_page = false;
    };

    Input read_upgrade(ByteView bytes, const WebSocketPolicy& policy, const CurrentTls& tls);
    Input read_frames(MutableBytes bytes);
    std::size_t write_some(ByteView bytes);

    PolledStream socket_;
    std::unique_ptr<WebSocket> websocket_;
    std::vector<SharedBytes> earlier_;  // unsent, before output_
    std::size_t earlier_bytes_ = 0;
    Buffer output_;
    std::size_t written_bytes_ = 0;     // of output_
    std::size_t unreported_bytes_ = 0;  // of send()
    std::string host_;                  // without the port, an IPv4 address needs no allocation
    std::uint16_t port_ = 0;
};

}  // namespace sedge::node
