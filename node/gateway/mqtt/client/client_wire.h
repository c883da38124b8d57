// The bytes of one connection, in both directions. Between packets it holds no heap memory. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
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
    // Without a connection, which is 0, the wire is closed from the start. `lease` is the session's, and names the
    // client in reports once it is set.
    ClientWire(EngineContext& context, ConnectionNumber connection, const std::shared_ptr<SessionLease>& lease);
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
    // Counts that, and decides whether to read on. Call it for a connection that waits for its turn.
    void account_input();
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
    // The same. It shares a large payload with the other connections.
    void send_in_order(const Publish& publish);
    // Holds what is sent in order from now on, until the lease has stored that version.
    void hold_until(std::uint32_t version);
    void release(const SessionLease& lease);
    void flush(SharedBytes payload = {});
    void on_sent(std::size_t bytes);
    std::size_t unsent_bytes() const { return unsent_bytes_; }

    // The client holds memory for a large packet that it does not send, or for packets that it does not read.
    bool has_stalled_input() const;
    bool has_stalled_output() const;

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
    // The packets from `begin` in held_ on wait until the lease has stored `version`.
    struct Gate {
        std::uint32_t version = 0;
        std::size_t begin = 0;
        SharedBytes payload{};  // it ends the packet before them
    };

    template <class Body>
    void append(Buffer& out, const Body& packet) {
        if (!has_socket_) return;
        const std::size_t before = out.size();
        encode(out, version(), packet);
        count_unsent(out.size() - before, 0);
    }
    void count_unsent(std::size_t own_bytes, std::size_t shared_bytes) {
        if (unsent_bytes_ == 0) output_progress_ms_ = context_.now_ms();
        unsent_bytes_ += own_bytes + shared_bytes;
        shared_bytes_ += shared_bytes;
        context_.memory.unsent_bytes += own_bytes;
    }
    bool may_read_large_packet(std::size_t bytes);
    void end_turn();
    void decode(ByteView input, PacketHandler& handler);
    void drop_socket();

    EngineContext& context_;
    const ConnectionNumber connection_;
    const std::shared_ptr<SessionLease>& lease_;
    PacketDecoder decoder_;
    Buffer backlog_;
    Buffer output_;
    Buffer held_;
    std::vector<Gate> gates_;
    std::uint64_t heard_ms_, input_progress_ms_ = 0, output_progress_ms_ = 0;
    std::size_t input_bytes_ = 0;
    std::size_t unsent_bytes_ = 0;  // in output_, in held_, and at the socket
    std::size_t shared_bytes_ = 0;  // about so many of those are in SharedPayloads
    std::uint32_t turn_bytes_ = 0;  // of the packet for which it has a turn
    std::uint32_t alias_bytes_ = 0;
    std::uint32_t max_packet_bytes_ = UINT32_MAX;
    std::optional<Reason> ending_;  // nothing: the connection was lost
    bool is_open_;
    bool has_socket_;
    bool is_accepted_ = false;
    bool is_reading_ = true;
    bool has_passed_ = false;      // the line, for that turn
    bool may_hold_pings_ = false;  // in backlog_
};

}  // namespace sedge::gateway::mqtt
