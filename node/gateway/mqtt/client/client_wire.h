// The bytes of one connection, in both directions. Between packets it holds no heap memory. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "node/gateway/mqtt/base/engine_context.h"
#include "node/gateway/mqtt/codec/packet_decoder.h"
#include "node/gateway/mqtt/codec/packet_encoder.h"
#include "node/gateway/mqtt/store/session_lease.h"

namespace sedge::gateway::mqtt {

enum class Handling : std::uint8_t {
    done,
    later,  // the packet is presented again at the next resume(), and nothing behind it before
};

class PacketHandler {
  public:
    // False while no packet can be handled.
    virtual bool takes_packets() = 0;
    virtual Handling on_packet(const Packet& packet) = 0;

  protected:
    ~PacketHandler() = default;
};

class ClientWire {
  public:
    // Without a connection, which is 0, the wire is closed from the start.
    ClientWire(EngineContext& context, ConnectionNumber connection);
    ~ClientWire();
    ClientWire(const ClientWire&) = delete;
    ClientWire& operator=(const ClientWire&) = delete;

    ConnectionNumber connection() const { return connection_; }
    Version version() const { return decoder_.version().value_or(Version::v311); }
    // Packets are handled while it is open. That may outlast the socket, if the peer has left packets behind.
    bool is_open() const { return is_open_; }
    bool has_socket() const { return has_socket_; }
    bool is_accepted() const { return is_accepted_; }

    // --- Input ---
    void on_bytes(ByteView bytes, PacketHandler& handler);
    void resume(PacketHandler& handler);
    // Hands over the pings that lie behind a waiting packet. A client would take their delay for a dead line.
    void pass_pings(PacketHandler& handler);
    void on_peer_gone();
    // Frees the input of a closed wire. It must not be called while a packet is handled.
    void drop_input();
    bool has_backlog() const { return !backlog_.empty(); }
    // What the connection holds of its input, with the topics of its aliases.
    std::size_t input_bytes() const { return input_bytes_; }
    void add_alias_bytes(std::size_t added, std::size_t removed);
    bool is_reading() const { return is_reading_; }
    // Since the last bytes arrived, or since the node last started or stopped reading.
    std::uint64_t silent_ms() const { return context_.now_ms() - heard_ms_; }

    // --- Output ---
    void accept(const Connack& connack, std::uint32_t max_packet_bytes);
    std::uint32_t max_packet_bytes() const { return max_packet_bytes_; }
    // Passes packets that are held.
    template <class Body>
    void send(const Body& packet) {
        append(output_, packet);
    }
    // Stays behind packets that are held.
    template <class Body>
    void send_in_order(const Body& packet) {
        append(gates_.empty() ? output_ : held_, packet);
    }
    // Holds what is sent in order from now on, until the lease has stored that version.
    void hold_until(std::uint32_t version);
    void release(const SessionLease& lease);
    void flush();
    void on_sent(std::size_t bytes);
    std::size_t unsent_bytes() const { return unsent_bytes_; }

    // Tells a client why, if its version can: in CONNACK, or in DISCONNECT once it is accepted.
    void close(Reason reason = Reason::success, std::string_view cause = {});
    // The client has sent DISCONNECT.
    void close_as_asked();
    // Why it was closed, for people.
    std::string_view ending() const;
    // Also reports the problem.
    void fail(Reason reason, MqttProblem problem, std::string_view cause);
    void report(MqttProblem problem, std::string_view cause);

  private:
    template <class Body>
    void append(Buffer& out, const Body& packet) {
        if (!has_socket_) return;
        const std::size_t before = out.size();
        encode(out, version(), packet);
        unsent_bytes_ += out.size() - before;
        context_.memory.unsent_bytes += out.size() - before;
    }
    void decode(ByteView input, PacketHandler& handler);
    void account_input();
    void drop_socket();

    EngineContext& context_;
    const ConnectionNumber connection_;
    PacketDecoder decoder_;
    Buffer backlog_;
    Buffer output_;
    Buffer held_;
    std::vector<std::pair<std::uint32_t, std::size_t>> gates_;  // a version, and where its packets begin in held_
    std::uint64_t heard_ms_;
    std::size_t input_bytes_ = 0;
    std::size_t unsent_bytes_ = 0;  // in output_, in held_, and at the socket
    std::uint32_t alias_bytes_ = 0;
    std::uint32_t max_packet_bytes_ = UINT32_MAX;
    std::optional<Reason> ending_;  // nothing: the connection was lost
    bool is_open_;
    bool has_socket_;
    bool is_accepted_ = false;
    bool is_reading_ = true;
    bool may_hold_pings_ = false;  // in backlog_
};

}  // namespace sedge::gateway::mqtt
