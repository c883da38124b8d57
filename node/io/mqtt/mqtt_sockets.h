// All sockets of the MQTT ports: reads and writes them when they are ready, within the limits on handshakes and the
// users' quotas, and closes them in good order. No event costs a pass over all connections. MQTT thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "node/io/mqtt/mqtt_quota.h"
#include "node/io/mqtt/mqtt_stream.h"
#include "node/io/net/ready_set.h"
#include "node/io/net/stream_socket.h"
#include "node/io/os/shared_files.h"

namespace sedge::node {

class MqttSockets {
  public:
    using Number = gateway::mqtt::ConnectionNumber;

    // A handshake of TLS or WebSocket holds up to 100 KB. Further clients wait, and replace one that has stalled.
    static constexpr std::size_t kMaxHandshakes = 256;
    static constexpr std::uint64_t kStalledHandshakeMs = 3'000;
    // After the end of a connection, for the client to read the last packets.
    static constexpr std::uint64_t kLingerMs = 2'000;

    class Owner {
      public:
        virtual void on_opened(Number number) = 0;
        virtual void on_bytes(Number number, ByteView bytes) = 0;
        virtual void on_sent(Number number, std::size_t bytes) = 0;
        // The last call for a connection, unless the owner has closed it.
        virtual void on_closed(Number number) = 0;
        virtual void on_failed_handshake() = 0;
        virtual bool is_input_short() const = 0;
        // Asks for a call of flush().
        virtual void schedule_turn() = 0;

      protected:
        ~Owner() = default;
    };
    // All references must outlive the sockets.
    struct Surroundings {
        NetworkThread& thread;
        NetworkThread& network;
        const CurrentTls& tls;
        MqttReport& report;
        WebSocketPolicy websocket;
        std::size_t max_sockets;
        SharedFiles files{};
    };

    MqttSockets(Owner& owner, Surroundings surroundings);
    // Closes all sockets at once, without telling the owner. The object must then live until its thread has ended.
    void stop();

    // At the limit, the socket replaces the oldest one that has not logged in.
    void accept(StreamSocket socket, bool is_websocket);

    // These do not call the owner, and take effect in flush(). They ignore a connection that has ended.
    void send(Number number, Buffer packets, SharedBytes payload = {});
    void set_reading(Number number, bool is_reading);
    void close(Number number);
    void on_logged_in(Number number, const UserThrottles& throttles);

    // Writes, and does what is due. Returns the milliseconds until the next call at the latest.
    std::uint64_t flush();

    // Null if the connection has ended.
    const MqttStream* find_stream(Number number) const;
    std::size_t size() const { return connections_.size(); }
    std::size_t logged_in() const { return connections_.size() - strangers_.size(); }

  private:
    enum class Stage : std::uint8_t {
        silent,     // before the first byte
        queued,     // waits for a place among the handshakes
        open,       // perhaps in its handshake
        closing,    // the owner has forgotten it; writes the rest
        lingering,  // discards input until the client closes, since closing with unread input would reset it
    };
    struct Connection {
        Connection(int fd, const std::string& address, bool is_websocket) : stream(fd, address, is_websocket) {}
        bool takes_input() const { return wants_input && !(quota && quota->is_holding_input()); }

        MqttStream stream;
        std::unique_ptr<MqttQuota> quota;  // of a user
        ReadySet::Interest watched;
        Stage stage = Stage::silent;
        bool wants_input = true;
        bool is_logged_in = false;
        bool is_input_over = false;  // the owner learns it when it has handled all earlier bytes
        bool is_changed = false;     // it is in changed_
    };

    Connection* find(Number number);
    void mark_changed(Number number, Connection& connection);
    void on_ready(Number number, ReadySet::Interest ready);
    void on_first_byte(Number number, Connection& connection);
    void start_handshakes(std::uint64_t now_ms);
    void read(Number number, Connection& connection);
    void on_input_granted(Number number);
    void write(Number number, Connection& connection);
    void update(Number number, Connection& connection);
    static ReadySet::Interest interest_of(const Connection& connection);
    void drop(Number number);

    Owner& owner_;
    Surroundings around_;
    std::shared_ptr<ReadySet> ready_set_;
    std::unordered_map<Number, Connection> connections_;
    std::set<Number> strangers_;                              // not logged in, or closing; the oldest first
    std::set<Number> queued_;                                 // likewise
    std::map<Number, std::uint64_t> handshakes_;              // when each began
    std::deque<std::pair<std::uint64_t, Number>> deadlines_;  // of those that are closing, in order
    std::vector<Number> changed_;
    Buffer scratch_;
    Number last_number_ = 0;
};

}  // namespace sedge::node
