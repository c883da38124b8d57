// The MQTT ports: connects the MQTT engine to its sockets, its timer, the logins and the event loop. Only on the
// listener's thread, unless a method says otherwise.
//
// Events only feed the engine and schedule a turn. One turn then polls the engine for all of them, so the publishes of
// all sockets that were ready together share a batch.
#pragma once

#include <asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/gateway/mqtt/mqtt_broker.h"
#include "node/gateway/session/retry.h"
#include "node/io/listener/stream_listener.h"
#include "node/io/mqtt/mqtt_claim.h"
#include "node/io/mqtt/mqtt_sockets.h"

namespace sedge::node {

class MqttListener final : public StreamListener, private gateway::mqtt::MqttEnvironment, private MqttSockets::Owner {
  public:
    // The file descriptors for the configured number of connections; 0 without an MQTT port.
    static std::size_t wanted_sockets(const NodeConfig& config);
    // Binds the configured addresses. Clients wait until attach().
    static Result<Handle> open(const ListenerSurroundings& surroundings, std::size_t max_sockets,
                               const SharedFiles& files);

    void add_metrics(std::vector<Metric>& metrics) const override { report_.add_metrics(metrics); }
    void add_limit_uses(std::vector<LimitUse>& uses) const override;
    void add_problems(std::vector<HealthProblem>& problems) const override {
        report_.add_problems(surroundings().node_name, problems);
    }
    std::vector<LossReport> take_losses() override { return report_.take_losses(); }
    void add_labels(std::vector<std::pair<std::string, std::string>>& labels) const override;

  private:
    using Number = gateway::mqtt::ConnectionNumber;

    MqttListener(const ListenerSurroundings& surroundings, std::size_t max_sockets, const SharedFiles& files);
    void on_attached(Broker& broker, const std::string& mesh_id) override;
    void on_accepted(StreamSocket socket, std::string_view socket_name) override;
    void on_response(std::uint64_t client, Send& response) override;
    void on_revoked(Number number) override { disconnect(number, gateway::mqtt::Reason::not_authorized); }
    void on_over_quota(Number number) override { disconnect(number, gateway::mqtt::Reason::quota_exceeded); }
    void on_access_changed() override;
    void on_mesh_changed() override;
    void on_drain() override;
    void on_stop() override;

    gateway::mqtt::MqttTime now() override;
    void authenticate(Number number, std::optional<std::string_view> user,
                      std::optional<std::string_view> password) override;
    void send(Number number, Buffer packets, SharedBytes payload) override {
        sockets_->send(number, std::move(packets), std::move(payload));
    }
    void set_reading(Number number, bool is_reading) override { sockets_->set_reading(number, is_reading); }
    void close(Number number) override;
    void on_problem(gateway::mqtt::MqttProblem problem, Number number, std::string_view detail) override;

    void on_opened(Number number) override { engine_->on_opened(number); }
    void on_bytes(Number number, ByteView bytes) override { engine_->on_bytes(number, bytes); }
    void on_sent(Number number, std::size_t bytes) override;
    void on_closed(Number number) override;
    bool is_input_short() const override { return engine_->is_input_short(); }
    void on_failed_handshake() override { count_failed_handshake(); }
    void schedule_turn() override;

    void start();
    std::string address_of(Number number) const;
    void on_login(Number number, const MqttVerdict& verdict);
    void disconnect(Number number, gateway::mqtt::Reason reason);
    void turn();
    void wake_at(std::uint64_t time_ms);
    std::uint64_t finish_drain(std::uint64_t now_ms);

    const std::size_t max_sockets_;
    const SharedFiles files_;
    const std::size_t max_clients_;
    MqttReport report_;
    gateway::RequestChannel channel_;
    std::set<Number> decided_;  // logins whose verdict is posted
    // Made by start():
    std::unique_ptr<MqttSockets> sockets_;
    std::unique_ptr<gateway::mqtt::MqttBroker> engine_;
    std::unique_ptr<asio::steady_timer> timer_;
    std::uint64_t timer_due_ms_ = gateway::kNeverMs;
    std::uint64_t drain_ends_ms_ = gateway::kNeverMs;  // set when the engine has stopped
    bool is_turn_scheduled_ = false;
    bool is_draining_ = false;
};

}  // namespace sedge::node
