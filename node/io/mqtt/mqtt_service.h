// Connects the MQTT engine to its sockets, its timer, the logins and the event loop. Only on the MQTT thread, unless a
// method says otherwise.
//
// Events only feed the engine and schedule a turn. One turn then polls the engine for all of them, so the publishes of
// all sockets that were ready together share a batch.
#pragma once

#include <asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/gateway/mqtt/mqtt_broker.h"
#include "node/gateway/session/retry.h"
#include "node/io/mqtt/mqtt_logins.h"
#include "node/io/mqtt/mqtt_server.h"
#include "node/io/mqtt/mqtt_sockets.h"
#include "node/io/net/socket_acceptor.h"
#include "node/io/os/wall_clock.h"

namespace sedge::node {

class MqttService final : private gateway::mqtt::MqttEnvironment, private MqttSockets::Owner {
  public:
    // Any thread.
    MqttService(NetworkThread& thread, const MqttSurroundings& surroundings, std::string node_name,
                std::size_t max_clients);
    ThreadedPort& port() { return port_; }
    const MqttReport& report() const { return report_; }

    void start(std::size_t max_sockets);
    // Takes ownership of the descriptor.
    void listen(int listening_fd, bool is_websocket);
    // Closes all sockets at once. Handlers that run afterwards do nothing.
    void stop();

  private:
    using Number = gateway::mqtt::ConnectionNumber;

    gateway::mqtt::MqttTime now() override;
    void authenticate(Number number, std::optional<std::string_view> user,
                      std::optional<std::string_view> password) override;
    void send(Number number, Buffer packets) override { sockets_->send(number, std::move(packets)); }
    void set_reading(Number number, bool is_reading) override { sockets_->set_reading(number, is_reading); }
    void close(Number number) override;
    void on_problem(gateway::mqtt::MqttProblem problem, Number number, std::string_view detail) override;

    void on_opened(Number number) override { engine_->on_opened(number); }
    void on_bytes(Number number, ByteView bytes) override { engine_->on_bytes(number, bytes); }
    void on_sent(Number number, std::size_t bytes) override;
    void on_closed(Number number) override;
    void schedule_turn() override;

    ThreadedPort::Hooks port_hooks();
    std::string address_of(Number number) const;
    void on_login(Number number, const MqttLogins::Outcome& outcome);
    void turn();
    void wake_at(std::uint64_t time_ms);
    void close_listeners();
    std::uint64_t finish_drain(std::uint64_t now_ms);

    NetworkThread& thread_;
    const MqttSurroundings surroundings_;
    const std::string node_name_;
    const std::size_t max_clients_;
    WallClock clock_{true};
    MqttReport report_;
    ThreadedPort port_;
    MqttLogins logins_;
    gateway::RequestChannel channel_;
    // Made by start(), on the MQTT thread:
    std::unique_ptr<MqttSockets> sockets_;
    std::unique_ptr<gateway::mqtt::MqttBroker> engine_;
    std::unique_ptr<asio::steady_timer> timer_;
    std::vector<std::shared_ptr<SocketAcceptor>> acceptors_;
    std::uint64_t timer_due_ms_ = gateway::kNeverMs;
    std::uint64_t drain_ends_ms_ = gateway::kNeverMs;  // set when the engine has stopped
    bool is_turn_scheduled_ = false;
    bool is_draining_ = false;
    bool is_stopped_ = false;
};

}  // namespace sedge::node
